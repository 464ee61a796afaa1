#pragma once

#include <string>

#include "containers/service/api/discovery/catalog.h"
#include "containers/service/api/discovery/traefik_labels.h"

namespace drivers::discovery {

// The proxy's own definitions. No label can define a name with two dots.
inline constexpr const char* kDenyMiddleware = "clouduler.deny.all";
inline constexpr const char* kEmptyService = "clouduler.no.servers";
inline constexpr const char* kUnverifiedTransport = "clouduler.unverified.tls";

/// The router that matches the domain. The routers of its services are that router's children.
inline std::string domain_router(const std::string& domain) {
  return "domain." + domain;
}

/// The definitions of a service for the cluster's own proxy, from its domains and its labels.
/// Its routers get only requests for its own domains. An option with which the proxy would read a
/// file, or connect to its host's loopback address or to another stack's container, is an error.
TraefikLabels proxy_labels(Catalog& catalog, const Service& service);

}  // namespace drivers::discovery
