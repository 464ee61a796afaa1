#pragma once

#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "containers/model/api/network.h"

namespace app {

// The output of the `network` and `service` commands without --json. Each function takes the
// response of the API.

std::string network_status_text(const api::NetworkStatus& status,
                                const std::vector<api::NetworkCheck>& checks);
std::string networks_text(const Reply<api::NetworkList>& list);
std::string network_text(const Reply<api::Network>& network);
std::string services_text(const Reply<api::ServiceList>& list);
std::string service_text(const Reply<api::Service>& service);

}  // namespace app
