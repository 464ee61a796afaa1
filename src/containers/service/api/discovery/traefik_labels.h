#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/service/api/json/view_json.h"

namespace drivers::discovery {

// Limits of one service's `traefik.*` labels. Traefik reads the document as YAML, which limits a
// key to 1,024 characters after escaping. The others only bound the work for each request.
inline constexpr std::size_t kMaxTraefikLabelNameBytes = 500;
inline constexpr std::size_t kMaxTraefikLabelParts = 20;
inline constexpr std::size_t kMaxTraefikLabelBytes = 128 << 10;  // All names and values.

/// What the `traefik.*` entries of a service's `labels` and `deploy.labels` contain.
struct TraefikLabels {
  bool is_enabled = false;
  bool is_swarm_style = false;  // `traefik.enable` is in `deploy.labels`.
  bool uses_virtual_ip = false;
  std::string network;
  /// The dynamic configuration with Traefik's spelling and types. A load balancer still has the
  /// labels' `server` instead of `servers`. If there is an `error`, only the names of the routers,
  /// services and middlewares are meaningful.
  ApiJson config = ApiJson::object();
  std::string error;                 // Describes the first invalid label.
  std::vector<std::string> ignored;  // Labels that have no effect, also in Traefik's own providers.
};

/// `is_enabled`: the labels count whatever `traefik.enable` is.
TraefikLabels read_traefik_labels(const container::ServiceSpec& service, bool is_enabled = false);

}  // namespace drivers::discovery
