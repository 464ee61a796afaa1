#include "containers/service/drives/storage_fences.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/state/features.h"

namespace drivers {

using container::FenceTarget;

namespace {

constexpr core::Time kPause = std::chrono::seconds(5);  // After a try that failed.
/// The storage has one minute.
constexpr core::Time kDelegatedFenceTimeout = std::chrono::seconds(65);
/// For a follower to apply the entry that began the fence.
constexpr core::Time kFenceViewTimeout = std::chrono::seconds(2);
constexpr core::Time kFenceViewPause = std::chrono::milliseconds(20);

bool is_wanted_fence(const container::State& state, const FenceTarget& target) {
  const container::NodeRow* node = find_node(state, target.node);
  if (node == nullptr) return false;
  if (!state.cluster.supports(container::feature::kStorageFencing)) {
    return !node->is_reachable && node->flagged == target.version;
  }
  const container::MountRow& mount = mount_of(state, target.node, target.drive);
  return mount.phase == container::MountPhase::fencing && mount.version == target.version;
}

}  // namespace

StorageFences::StorageFences(const ContainerNodePorts& ports, NodeRequests& requests,
                             NodeRequests::View view)
    : ports_(ports), requests_(requests), view_(std::move(view)) {
  requests_.handle(this, &StorageFences::serve);
}

void StorageFences::advance(const container::State& state, container::HandoverPlan& plan) {
  std::erase_if(attempts_, [&](const auto& one) { return !is_wanted_fence(state, one.first); });
  if (!state.cluster.supports(container::feature::kStorageFencing)) {
    return advance_without_mount_rows(state, plan);
  }
  for (const FenceTarget& target : due_fences(state)) {
    const auto obstacle = find_obstacle(state, target);
    if (!obstacle) {
      plan.commands.emplace_back(container::CompleteFence{
          state.lead.index, target.node, target.drive, target.version, ports_.timers.wall_now()});
      continue;
    }
    for (auto& [run, wait] : plan.waits) {
      const container::LeavingRow& row = state.leaving.at(run);
      if (row.node != target.node || !drives_of(row.claims).contains(target.drive)) continue;
      wait = {.safe_in = {}, .why = *obstacle};
    }
  }
}

/// The command log cannot record a fence yet, so each GiveUpRun is withheld until it has one.
void StorageFences::advance_without_mount_rows(const container::State& state,
                                               container::HandoverPlan& plan) {
  std::erase_if(plan.commands, [&](const container::Command& command) {
    const auto& giving_up = std::get<container::GiveUpRun>(command);
    const container::LeavingRow& row = state.leaving.at(giving_up.run);
    for (const std::string& drive : drives_of(row.claims)) {
      if (!has_storage_fence(state, row.node, drive)) continue;
      auto obstacle = find_obstacle(state, {row.node, drive, giving_up.flagged});
      if (obstacle) plan.waits[giving_up.run] = {.safe_in = {}, .why = std::move(*obstacle)};
    }
    return plan.waits.contains(giving_up.run);
  });
}

std::optional<std::string> StorageFences::find_obstacle(const container::State& state,
                                                        const FenceTarget& target) {
  AttemptsPtr& one = attempts_[target];
  if (!one) one = std::make_shared<Attempts>();
  if (one->has_worked) return std::nullopt;
  const std::string& name = find_node(state, target.node)->name;
  const std::string why =
      fmt::format("the storage of drive {} must fence node {} first", target.drive, name);
  const std::vector<core::NodeId> nodes = fencing_nodes(state, target);
  if (nodes.empty()) return why + ", but the leader has no fence_command for that drive";
  if (!one->is_running && one->again <= ports_.timers.now()) {
    one->is_running = true;
    const core::NodeId by = nodes[one->count++ % nodes.size()];
    std::string description =
        fmt::format("{} on drive {} through node {}", name, target.drive, state.nodes.at(by).name);
    ports::spawn(ports_.executor, attempt(one, by, target, std::move(description)));
  }
  return one->problem.empty() ? why : why + ": " + one->problem;
}

ports::Task<void> StorageFences::attempt(AttemptsPtr attempts, core::NodeId by, FenceTarget target,
                                         std::string description) {
  const FenceRequest request{std::move(target)};
  const auto done = co_await requests_.call(by, request, kDelegatedFenceTimeout);
  attempts->is_running = false;
  attempts->has_worked = done.has_value();
  attempts->again = ports_.timers.now() + kPause;
  if (done) {
    log_warning("the storage has fenced node " + description);
    on_fenced();
  } else if (std::exchange(attempts->problem, done.error().context) != done.error().context) {
    log_warning(
        fmt::format("cannot fence node {}, will retry: {}", description, attempts->problem));
  }
}

ports::Task<core::Result<void>> StorageFences::serve(FenceRequest request) {
  const FenceTarget& target = request.target;
  const core::Time until = ports_.timers.now() + kFenceViewTimeout;
  while (view_()->applied < target.version && ports_.timers.now() < until) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kFenceViewPause);
  }
  const container::StatePtr view = view_();
  if (!is_wanted_fence(*view, target)) {
    co_return core::fail(core::Errc::conflict, "the node's command log has no such pending fence");
  }
  if (ports_.storage == nullptr || !ports_.storage->covers(target.drive)) {
    co_return core::fail(core::Errc::unavailable, "the node has no fence_command for the drive");
  }
  const container::NodeRow& row = *find_node(*view, target.node);
  ports::SilentNode node{target.node, row.name, row.facts.address, row.facts.hostname,
                         mount_of(*view, target.node, target.drive).client};
  co_return co_await ports_.storage->shut_out(target.drive, std::move(node));
}

}  // namespace drivers
