#pragma once

#include <string>

#include "base/cli/client/admin_call.h"

namespace app {

// The output of the `network` and `service` commands without --json. Each function takes the
// response of the API.

std::string network_status_text(const ApiJson& status);
std::string networks_text(const ApiJson& response);
std::string network_text(const ApiJson& network);
std::string services_text(const ApiJson& response);
std::string service_text(const ApiJson& service);

}  // namespace app
