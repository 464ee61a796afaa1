#include "containers/service/membership_changes.h"

#include <fmt/format.h>

namespace drivers {

ports::Task<core::Result<core::NodeId>> add_member(ContainerService& node,
                                                   container::AddNode command) {
  CO_TRY(const cmdlog::Outcome outcome, co_await node.propose(command));
  using cmdlog::Verdict;
  if (outcome.verdict == Verdict::not_found) {
    co_return core::fail(core::Errc::not_found,
                         "the join token has expired, was revoked or was already used; create a "
                         "new one with `clouduler node token`");
  }
  if (outcome.verdict == Verdict::exists) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("the cluster already has a node named '{}'", command.name));
  }
  if (!outcome.holds()) {
    co_return core::fail(
        core::Errc::invalid,
        fmt::format("the cluster rejected the request to add node '{}'", command.name));
  }
  co_return core::NodeId{static_cast<std::uint32_t>(outcome.value)};
}

core::Result<void> check_may_rotate_keys(const ContainerService& node) {
  const container::StatePtr view = node.view();
  const auto self = view->nodes.find(node.status().self);
  if (self == view->nodes.end() || self->second.role != container::NodeRole::voter) {
    return core::fail(core::Errc::conflict,
                      "cannot rotate keys on a learner, which may not hold the cluster's CA "
                      "key; send the request to a voter");
  }
  return {};
}

ports::Task<core::Result<void>> start_key_rotation(ContainerService& node,
                                                   container::RotateKeys command) {
  CO_TRY(const cmdlog::Outcome outcome, co_await node.propose(command));
  if (outcome.holds()) co_return core::Result<void>{};
  co_return core::fail(core::Errc::conflict,
                       "an earlier key rotation is still in progress and must finish first; GET "
                       "/v1/cluster lists the nodes that it is waiting for");
}

}  // namespace drivers
