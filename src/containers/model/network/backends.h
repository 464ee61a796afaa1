#pragma once

#include <cstdint>
#include <vector>

#include "containers/model/network/node_health.h"
#include "containers/model/state/state.h"

namespace container {

/// Whether an instance gets new connections through its service's virtual IPs and ingress ports.
enum class BackendState : std::uint8_t {
  serving,
  unhealthy,  // Its container is not running, or has not passed its health check.
  suspect,    // Its node is doubtful (NetworkHealth), and the service has other backends.
  starting,   // Its container is not stable yet, and the service has a stable backend.
  fenced,     // The traffic of its node is dropped.
};

const char* name_of(BackendState state);

/// A placed or still serving run with addresses on the cluster network. Points into the State.
struct Backend {
  const InstanceKey* key = nullptr;
  std::uint64_t epoch = 0;
  core::NodeId node{};
  const Addresses* addresses = nullptr;
  const InstanceRow* row = nullptr;  // Null: the run is leaving.
  BackendState state = BackendState::unhealthy;
  bool is_last_resort = false;  // It is unhealthy but running, and no backend is serving.

  bool gets_traffic() const { return state == BackendState::serving || is_last_resort; }
};

/// The backends of a service, ordered by slot; leaving runs come last.
std::vector<Backend> backends_of(const State& state, const NetworkHealth& health,
                                 const ServiceKey& service);

/// The addresses in one network of the backends that get traffic.
std::vector<Ipv4> serving_addresses(const std::vector<Backend>& backends,
                                    const std::string& network);

}  // namespace container
