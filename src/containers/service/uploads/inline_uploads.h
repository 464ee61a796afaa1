#pragma once

#include <functional>
#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/stack_inputs.h"

namespace drivers {

using ReadUpload = std::function<ports::Task<core::Result<std::string>>(container::UploadRef)>;

/// Returns the service with the contents of its mounts instead of references.
ports::Task<core::Result<container::ServiceSpec>> inline_mounts(container::ServiceSpec service,
                                                                ReadUpload read);

/// Returns the inputs as a cluster without an upload store has them. Encrypts private files on
/// `worker`, because that would delay raft's heartbeats on the caller's thread.
ports::Task<core::Result<container::StackInputs>> inline_inputs(
    std::string stack, container::StackInputs inputs, ReadUpload read, container::SecretBox secrets,
    ports::asio::any_io_executor worker);

}  // namespace drivers
