#include "containers/model/https/address_plan.h"

#include "containers/model/https/proxy_stack.h"
#include "containers/model/network/node_health.h"

namespace container {
namespace {

bool can_hold_address(const State& state, const NetworkHealth& health, core::NodeId id) {
  return !health.is_doubtful(id) && state.nodes.at(id).availability != Availability::drained &&
         serves_https_if_on(state, id);
}

}  // namespace

std::optional<ClaimAddress> plan_address(const State& state, core::NodeId self, bool has_command) {
  const AddressRow& row = state.https.address;
  const bool is_holder = row.holder == self;
  if (!state.cluster.supports(feature::kHttps) || !state.nodes.contains(self) ||
      is_holder == has_command) {
    return std::nullopt;
  }
  if (has_command) {
    const NetworkHealth health(state);
    const bool is_held =
        row.phase != AddressRow::Phase::refused && can_hold_address(state, health, row.holder);
    if (is_held || !can_hold_address(state, health, self)) return std::nullopt;
  }
  return ClaimAddress{
      .life = state.nodes.at(self).life(self), .seen = row.version, .releases = is_holder};
}

}  // namespace container
