#include "streams/adapters/rados/librados.h"

#include <fmt/format.h>

#include <string>

#include "base/adapters/process/shared_library.h"
#include "streams/ports/access_refusal.h"

namespace adapters {
namespace {

std::unexpected<core::Error> librados_missing(const std::string& why) {
  auto error = core::fail(core::Errc::invalid, "cannot load Ceph's client library: " + why,
                          "install the package librados2");
  return std::unexpected(ports::as_access_refusal(error.error()));
}

core::Result<Librados> bind_librados() {
  const auto library = SharedLibrary::load(kLibrados);
  if (!library) return librados_missing(library.error().context);
  std::string missing;
  const auto bind = [&]<class Function>(Function*& function, const char* name) {
    function = reinterpret_cast<Function*>(library->find(name));
    if (function == nullptr) missing = name;
  };
  Librados rados{};
  bind(rados.create, "rados_create");
  bind(rados.conf_read_file, "rados_conf_read_file");
  bind(rados.conf_set, "rados_conf_set");
  bind(rados.connect, "rados_connect");
  bind(rados.shutdown, "rados_shutdown");
  bind(rados.ioctx_create, "rados_ioctx_create");
  bind(rados.ioctx_destroy, "rados_ioctx_destroy");
  bind(rados.read, "rados_read");
  bind(rados.stat, "rados_stat");
  bind(rados.nobjects_list_open, "rados_nobjects_list_open");
  bind(rados.nobjects_list_next, "rados_nobjects_list_next");
  bind(rados.nobjects_list_close, "rados_nobjects_list_close");
  bind(rados.create_write_op, "rados_create_write_op");
  bind(rados.release_write_op, "rados_release_write_op");
  bind(rados.write_op_create, "rados_write_op_create");
  bind(rados.write_op_cmpxattr, "rados_write_op_cmpxattr");
  bind(rados.write_op_setxattr, "rados_write_op_setxattr");
  bind(rados.write_op_write, "rados_write_op_write");
  bind(rados.write_op_truncate, "rados_write_op_truncate");
  bind(rados.write_op_remove, "rados_write_op_remove");
  bind(rados.write_op_operate, "rados_write_op_operate");
  if (missing.empty()) return rados;
  return librados_missing(fmt::format("{} lacks {}", library->path(), missing));
}

}  // namespace

const core::Result<Librados>& load_librados() {
  static const core::Result<Librados> loaded = bind_librados();
  return loaded;
}

}  // namespace adapters
