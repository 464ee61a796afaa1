#include "containers/model/network/backends.h"

#include <algorithm>

#include "containers/model/state/run_status.h"

namespace container {
namespace {

BackendState backend_state(const NetworkHealth& health, core::NodeId node, bool runs,
                           bool is_proven) {
  if (health.is_fenced(node)) return BackendState::fenced;
  if (!runs) return BackendState::unhealthy;
  if (health.is_doubtful(node)) return BackendState::suspect;
  return is_proven ? BackendState::serving : BackendState::starting;
}

/// Lets the backends in `state` serve if no other backend does.
void fall_back_to(BackendState state, std::vector<Backend>& backends) {
  if (std::ranges::count(backends, BackendState::serving, &Backend::state) > 0) return;
  for (Backend& backend : backends) {
    if (backend.state == state) backend.state = BackendState::serving;
  }
}

/// A health check may need the service's own name, and a broken check should not close a port.
void fall_back_to_running(const NetworkHealth& health, std::vector<Backend>& backends) {
  for (const bool takes_doubtful : {false, true}) {
    if (std::ranges::any_of(backends, &Backend::gets_traffic)) return;
    for (Backend& backend : backends) {
      if (backend.state != BackendState::unhealthy) continue;
      const RunState seen = backend.row->seen.state;
      backend.is_last_resort = (seen == RunState::starting || seen == RunState::unhealthy) &&
                               (takes_doubtful || !health.is_doubtful(backend.node));
    }
  }
}

}  // namespace

const char* name_of(BackendState state) {
  switch (state) {
    case BackendState::serving: return "serving";
    case BackendState::unhealthy: return "unhealthy";
    case BackendState::suspect: return "suspect";
    case BackendState::starting: return "starting";
    case BackendState::fenced: return "fenced";
  }
  return "";
}

std::vector<Backend> backends_of(const State& state, const NetworkHealth& health,
                                 const ServiceKey& service) {
  std::vector<Backend> backends;
  const InstanceKey first{service.stack, service.service, 0};
  const InstanceKey last{service.stack, service.service, ~std::uint64_t{0}};
  const auto end = state.instances.upper_bound(last);
  for (auto at = state.instances.lower_bound(first); at != end; ++at) {
    const auto& [key, row] = *at;
    if (row.addresses.empty()) continue;
    const bool runs = row.seen.state == RunState::running;
    backends.push_back({&key, row.epoch, row.node, &row.addresses, &row,
                        backend_state(health, row.node, runs, is_stable(row.seen))});
  }
  const auto leaving_end = state.leaving.upper_bound({last, ~std::uint64_t{0}});
  for (auto at = state.leaving.lower_bound({first, 0}); at != leaving_end; ++at) {
    const auto& [run, row] = *at;
    if (!row.is_serving || row.addresses.empty()) continue;
    backends.push_back({&run.instance, run.epoch, row.node, &row.addresses, nullptr,
                        backend_state(health, row.node, true, true)});
  }
  // A container that has just started may not listen yet, or may be about to exit.
  fall_back_to(BackendState::starting, backends);
  // Containers outlive their daemon, so a doubtful backend is better than none.
  fall_back_to(BackendState::suspect, backends);
  const auto stack = state.stacks.find(service.stack);
  if (stack != state.stacks.end() && stack->second.spec.behavior().has_compose_traffic) {
    fall_back_to_running(health, backends);
  }
  return backends;
}

std::vector<Ipv4> serving_addresses(const std::vector<Backend>& backends,
                                    const std::string& network) {
  std::vector<Ipv4> addresses;
  for (const Backend& backend : backends) {
    const auto address = backend.addresses->find(network);
    if (!backend.gets_traffic() || address == backend.addresses->end()) continue;
    addresses.push_back(address->second);
  }
  return addresses;
}

}  // namespace container
