#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <vector>

#include "containers/service/api/discovery/catalog.h"
#include "containers/service/api/json/view_json.h"

namespace drivers::discovery {

/// Bounds the response: each Traefik service lists every instance.
inline constexpr std::size_t kMaxTraefikServices = 64;

/// The place of a definition in Traefik's configuration, such as http, routers, shop.
struct TraefikName {
  std::string protocol;
  std::string kind;
  std::string name;
  auto operator<=>(const TraefikName&) const = default;
};

/// A router, service, middleware or TLS store.
struct TraefikDefinition {
  TraefikName name;
  container::ServiceKey source;
  ApiJson body;  // null: the source's labels have the name, but are invalid.
};

/// What one compose service defines, completed with its default service and its servers as
/// Traefik's Docker and Swarm providers do. Reports problems to the catalog.
///
/// If one label is invalid, all bodies are null. Dropping only that label could, for example, turn
/// an allow list into one that admits every client.
std::vector<TraefikDefinition> traefik_definitions(Catalog& catalog, const Service& service);

}  // namespace drivers::discovery
