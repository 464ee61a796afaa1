#include "containers/service/uploads/inline_uploads.h"

#include <fmt/format.h>

#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/uploads/upload_refs.h"

namespace drivers {
namespace {

ports::Task<container::StackFile> inline_file(std::string stack, std::string name,
                                              container::StackFile file, std::string content,
                                              container::SecretBox secrets) {
  inline_upload(stack, name, file, std::move(content), secrets);
  co_return file;
}

}  // namespace

ports::Task<core::Result<container::ServiceSpec>> inline_mounts(container::ServiceSpec service,
                                                                ReadUpload read) {
  for (container::Mount& mount : service.mounts) {
    if (mount.stored.empty()) continue;
    auto content = co_await read(mount.stored);
    if (!content) {
      co_return core::fail(content.error(), fmt::format("cannot read the uploaded files for {}: {}",
                                                        mount.target, content.error().context));
    }
    CO_TRY_VOID(inline_upload(mount, std::move(*content)));
  }
  co_return service;
}

ports::Task<core::Result<container::StackInputs>> inline_inputs(
    std::string stack, container::StackInputs inputs, ReadUpload read, container::SecretBox secrets,
    ports::asio::any_io_executor worker) {
  for (auto& entry : inputs.files) {
    if (entry.second.stored.empty()) continue;
    auto content = co_await read(entry.second.stored);
    if (!content) {
      co_return core::fail(content.error(),
                           fmt::format("cannot read the upload '{}' of stack {}: {}",
                                       container::compose::read_upload_name(entry.first).path,
                                       stack, content.error().context));
    }
    auto inlining = inline_file(stack, entry.first, entry.second, std::move(*content), secrets);
    entry.second = co_await ports::run_on(worker, std::move(inlining));
  }
  co_return inputs;
}

}  // namespace drivers
