#pragma once

#include <string>

#include "base/cli/client/admin_call.h"

namespace app {

/// The response of `GET /v1/storage`, for people.
std::string storage_status_text(const ApiJson& status);

/// The nodes' problems and the unfinished work in that response, one line each.
std::string storage_work_text(const ApiJson& status);

}  // namespace app
