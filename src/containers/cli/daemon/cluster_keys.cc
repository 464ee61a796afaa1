#include "containers/cli/daemon/cluster_keys.h"

#include <algorithm>

#include "base/adapters/tls/keys.h"
#include "containers/cli/recovery.h"
#include "containers/service/membership_changes.h"

namespace app {

using container::RotationStep;

container::SecretBox ClusterKeys::secrets() const {
  return container::SecretBox([this] {
    const std::lock_guard lock(mutex_);
    return sealing_key_;
  });
}

ports::Task<core::Result<void>> ClusterKeys::rotate(drivers::ContainerService& node) {
  CO_TRY_VOID(drivers::check_may_rotate_keys(node));
  const core::WallMs now = timers_.wall_now();
  drawn_ = {adapters::make_authority(node.view()->cluster.identity, now), adapters::make_secret()};
  const container::RotateKeys command{drawn_->authority.certificate, now};
  co_return co_await drivers::start_key_rotation(node, command);
}

std::optional<adapters::KeyChange> ClusterKeys::change_due(const container::State& state) const {
  using Step = adapters::KeyChange::Step;
  adapters::KeyChange change{.authority = state.rotation.authority};
  switch (state.rotation.step) {
    case RotationStep::none: return std::nullopt;
    case RotationStep::trust: change.step = Step::trust; break;
    case RotationStep::use: change.step = Step::use; break;
    case RotationStep::retire: change.step = Step::retire; break;
  }
  if (drawn_ && drawn_->authority.certificate == change.authority) change.drawn = drawn_;
  return change;
}

ports::Task<void> ClusterKeys::report(drivers::ContainerService& node,
                                      adapters::NodeIdentity identity) {
  {
    const std::lock_guard lock(mutex_);
    sealing_key_ = identity.sealing_key;
  }
  const container::StatePtr view = node.view();
  const std::optional<adapters::KeyChange> change = change_due(*view);
  if (!change || !has_made(identity, *change)) co_return;
  const std::vector<core::NodeId> awaited = awaited_by_rotation(*view);
  if (!awaited.empty() && std::count(awaited.begin(), awaited.end(), identity.node) == 0) co_return;
  // A learner cannot seal them, and a cluster without a recovery key need not.
  const auto sealed = seal_keys(identity, view->recovery.public_key);
  const container::Command command =
      container::ReportRotation{.node = identity.node,
                                .authority = change->authority,
                                .step = view->rotation.step,
                                .recovery = sealed.value_or(container::RecoveryKey()),
                                .at_ms = timers_.wall_now()};
  (void)co_await node.propose(command);  // Else at the next look.
}

}  // namespace app
