#pragma once

#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/storage.h"

namespace app {

/// `GET /v1/storage`. The result has a `status` if it is `configured`. A malformed response is a
/// `conflict`, so that a wait for the storage ends instead of retrying for hours.
ports::Task<core::Result<Reply<api::Storage>>> get_storage(AdminClient& client);

std::string storage_status_text(const api::Storage& storage);

/// The nodes' problems and the unfinished work, one line each.
std::string storage_work_text(const api::StorageStatus& status);

}  // namespace app
