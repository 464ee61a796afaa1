#include "streams/adapters/rados/rados_connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "streams/ports/access_refusal.h"

namespace adapters {

using core::Errc;

namespace {

/// Ceph's default limit for an object.
constexpr std::uint64_t kMaxRadosObjectBytes = 128u << 20;

std::string errno_text(int result) {
  return std::generic_category().message(-result);
}

std::unexpected<core::Error> rados_refusal(Errc code, std::string problem, std::string remedy) {
  return std::unexpected(
      ports::as_access_refusal(core::fail(code, std::move(problem), std::move(remedy)).error()));
}

std::unexpected<core::Error> connect_failure(const RadosUrl& url, int result) {
  const std::string problem = fmt::format("cannot connect to Ceph as client.{}", url.user);
  if (result == -ETIMEDOUT) {  // librados also waits in vain if it has found no key.
    return core::fail(Errc::unavailable, problem + ": no monitor responds, or the key is missing",
                      fmt::format("check the monitors, and `mon_host`, `key` or `keyring` in {}; "
                                  "the default keyring is /etc/ceph/ceph.client.{}.keyring",
                                  url.config, url.user));
  }
  return rados_refusal(
      Errc::unavailable, fmt::format("{}: {}", problem, errno_text(result)),
      fmt::format("check `mon_host` and the user's `key` or `keyring` in {}", url.config));
}

}  // namespace

core::Result<void> RadosConnection::configure(const RadosUrl& url, std::chrono::seconds timeout) {
  // librados would otherwise log to stderr, for example about keyrings that it does not need.
  for (const char* option : {"log_to_stderr", "err_to_stderr"}) {
    (void)rados_.conf_set(cluster_, option, "false");
  }
  if (const int read = rados_.conf_read_file(cluster_, url.config.c_str()); read < 0) {
    return rados_refusal(
        Errc::invalid,
        fmt::format("cannot read Ceph's configuration {}: {}", url.config, errno_text(read)),
        "correct the file, or name another one with ?conf=PATH");
  }
  const std::string seconds = std::to_string(timeout.count());
  for (const char* option :
       {"client_mount_timeout", "rados_mon_op_timeout", "rados_osd_op_timeout"}) {
    if (const int set = rados_.conf_set(cluster_, option, seconds.c_str()); set < 0) {
      return core::fail(Errc::invalid,
                        fmt::format("librados rejects the option {}: {}", option, errno_text(set)));
    }
  }
  return {};
}

core::Result<std::shared_ptr<RadosConnection>> RadosConnection::open(const RadosUrl& url,
                                                                     std::chrono::seconds timeout) {
  const core::Result<Librados>& rados = load_librados();
  if (!rados) return std::unexpected(rados.error());
  auto opened = std::make_shared<RadosConnection>(*rados);
  if (const int created = rados->create(&opened->cluster_, url.user.c_str()); created < 0) {
    return connect_failure(url, created);
  }
  TRY_VOID(opened->configure(url, timeout));
  if (const int connected = rados->connect(opened->cluster_); connected < 0) {
    return connect_failure(url, connected);
  }
  const int found = rados->ioctx_create(opened->cluster_, url.pool.c_str(), &opened->pool_);
  if (found >= 0) return opened;
  if (found != -ENOENT) return connect_failure(url, found);
  return core::fail(Errc::invalid, fmt::format("Ceph has no pool {}", url.pool),
                    "correct the name, or create the pool");
}

RadosConnection::~RadosConnection() {
  if (pool_ != nullptr) rados_.ioctx_destroy(pool_);
  if (cluster_ != nullptr) rados_.shutdown(cluster_);
}

int RadosConnection::change(const std::string& name, const Steps& steps) const {
  Librados::Write write = rados_.create_write_op();
  steps(rados_, write);
  const int result =
      rados_.write_op_operate(write, pool_, name.c_str(), nullptr, Librados::kTryIfFull);
  rados_.release_write_op(write);
  return result;
}

int RadosConnection::read(const std::string& name, std::uint64_t position, std::uint64_t length,
                          core::Bytes& bytes) const {
  // RADOS reads the whole object if the length is 0.
  const std::size_t room = std::clamp<std::uint64_t>(length, 1, kMaxRadosObjectBytes);
  const std::shared_ptr<char[]> buffer = std::make_shared_for_overwrite<char[]>(room);
  const int result = rados_.read(pool_, name.c_str(), buffer.get(), room, position);
  if (result < 0) return result;
  const std::size_t size = std::min<std::uint64_t>(static_cast<std::uint64_t>(result), length);
  bytes = core::Bytes(buffer, std::string_view(buffer.get(), size));
  return result;
}

int RadosConnection::size_of(const std::string& name, std::uint64_t& size) const {
  std::time_t modified = 0;
  return rados_.stat(pool_, name.c_str(), &size, &modified);
}

int RadosConnection::list(const std::string& prefix, std::vector<std::string>& names) const {
  Librados::Listing listing = nullptr;
  int result = rados_.nobjects_list_open(pool_, &listing);
  if (result < 0) return result;
  const char* name = nullptr;
  while ((result = rados_.nobjects_list_next(listing, &name, nullptr, nullptr)) >= 0) {
    if (std::string_view(name).starts_with(prefix)) names.emplace_back(name);
  }
  rados_.nobjects_list_close(listing);
  return result == -ENOENT ? 0 : result;
}

}  // namespace adapters
