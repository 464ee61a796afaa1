#include "containers/model/network/backends.h"

namespace container {

const char* name_of(BackendState state) {
  switch (state) {
    case BackendState::serving: return "serving";
    case BackendState::unhealthy: return "unhealthy";
    case BackendState::suspect: return "suspect";
    case BackendState::fenced: return "fenced";
  }
  return "";
}

std::vector<Backend> backends_of(const State& state, const NetworkHealth& health,
                                 const ServiceKey& service) {
  std::vector<Backend> backends;
  bool has_serving = false;
  const auto end = state.instances.upper_bound({service.stack, service.service, ~std::uint64_t{0}});
  for (auto at = state.instances.lower_bound({service.stack, service.service, 0}); at != end;
       ++at) {
    const InstanceRow& row = at->second;
    if (row.addresses.empty()) continue;
    Backend& backend = backends.emplace_back(Backend{.key = &at->first, .row = &row});
    if (health.is_fenced(row.node)) {
      backend.state = BackendState::fenced;
    } else if (row.seen.state == RunState::running) {
      backend.state = health.is_doubtful(row.node) ? BackendState::suspect : BackendState::serving;
    }
    has_serving = has_serving || backend.state == BackendState::serving;
  }
  // Containers outlive their daemon, so a doubtful backend is better than none.
  for (Backend& backend : backends) {
    if (!has_serving && backend.state == BackendState::suspect)
      backend.state = BackendState::serving;
  }
  return backends;
}

std::vector<Ipv4> serving_addresses(const std::vector<Backend>& backends,
                                    const std::string& network) {
  std::vector<Ipv4> addresses;
  for (const Backend& backend : backends) {
    const auto address = backend.row->addresses.find(network);
    if (backend.state != BackendState::serving || address == backend.row->addresses.end()) continue;
    addresses.push_back(address->second);
  }
  return addresses;
}

}  // namespace container
