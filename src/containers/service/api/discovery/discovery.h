#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/network.h"
#include "containers/model/state/state.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// Service discovery for other programs: docs/reference/service-discovery.md. `network` is the
// cluster network on which the caller reaches services that do not name one; empty: none is given.
// not_found: there is no such network. All strings in the results are valid UTF-8.

/// The dynamic configuration for Traefik's HTTP provider, from the services' `traefik.*` labels.
core::Result<ApiJson> traefik_config(const container::State& state, std::string_view network);

/// The target groups for Prometheus's HTTP service discovery.
core::Result<std::vector<api::TargetGroup>> prometheus_targets(const container::State& state,
                                                               std::string_view network);

/// The problems with the discovery labels of all stacks. Each warning names its service.
std::vector<std::string> discovery_warnings(const container::State& state);

/// The problems that the discovery labels of `stack` have once it is deployed with `spec`, whose
/// networks choose_network() has already chosen. `state` may be from before or after that deploy.
std::vector<std::string> discovery_warnings(const container::State& state, const std::string& stack,
                                            const container::StackSpec& spec);

/// Fails with `invalid` if a service of `spec` has a domain and a label that the cluster's proxy
/// refuses, because the service would get no requests.
core::Result<void> check_proxy_labels(const container::State& state, const std::string& stack,
                                      const container::StackSpec& spec);

}  // namespace drivers
