#include "containers/model/schedule/updates.h"

#include <algorithm>
#include <utility>

#include "containers/model/network/allocation.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/rollout/dependents.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

auto instances_of_service(const State& state, const ServiceKey& key) {
  return std::pair(state.instances.lower_bound({key.stack, key.service, 0}),
                   state.instances.upper_bound({key.stack, key.service, ~0ULL}));
}

/// The services that have an open update, an instance to replace or a run to release.
std::set<ServiceKey> services_with_work(const State& state) {
  std::set<ServiceKey> services;
  for (const auto& [key, row] : state.instances) {
    if (row.is_outdated || drains_in_turn(state, key, row))
      services.insert({key.stack, key.service});
  }
  for (const auto& [run, row] : state.leaving) {
    if (row.is_serving) services.insert({run.instance.stack, run.instance.service});
  }
  for (const auto& [name, stack] : state.stacks) {
    for (const auto& [service, update] : stack.updates) {
      if (!has_ended(update.phase)) services.insert({name, service});
    }
  }
  return services;
}

/// One look at the instances of one service.
class ServiceUpdate {
 public:
  ServiceUpdate(const State& state, const ServiceKey& key, core::WallMs at_ms)
      : state_(state),
        key_(key),
        spec_(state.stacks.at(key.stack).spec.services.at(key.service)),
        update_(find_open_update(state.stacks.at(key.stack), key.service)),
        pace_(pace_of(state.stacks.at(key.stack), key.service)),
        at_ms_(at_ms) {}

  void look(RunWatch& watch, core::Index noticed, core::Time now) {
    const std::uint64_t since = core::raw(update_ != nullptr ? update_->since : noticed);
    for (auto [at, end] = instances_of_service(state_, key_); at != end; ++at) {
      const auto& [key, row] = *at;
      if (!lacks_its_node(key, row)) members_.push_back(assess(watch, key, row, since, now));
    }
  }

  /// Whether the instance's present run is up, or there is no such instance.
  bool is_replaced(const InstanceKey& key) const {
    return std::ranges::all_of(members_, [&key](const Member& one) {
      return *one.key != key || is_completed(*one.row) || (one.is_up && is_stable(one.row->seen));
    });
  }

  void plan(std::vector<Command>& commands) const {
    const auto has_failed = [](const Member& one) { return !one.failure.empty(); };
    const auto failed = static_cast<std::uint64_t>(std::ranges::count_if(members_, has_failed));
    const bool is_failing = pace_.policy.on_failure != OnUpdateFailure::proceed &&
                            failed * kWholeRatio > pace_.policy.max_failure_ratio * members_.size();
    if (update_ != nullptr) {
      const UpdatePhase phase = next_phase(is_failing);
      if (phase != update_->phase) {
        const auto first = std::ranges::find_if(members_, has_failed);
        commands.emplace_back(
            SetUpdatePhase{.lead = state_.lead.index,
                           .stack = key_.stack,
                           .service = key_.service,
                           .since = update_->since,
                           .phase = phase,
                           .why = failed == 0 ? "" : text_of(*first->key) + " " + first->failure,
                           .at_ms = at_ms_});
      }
      if (is_rollback(phase) && !is_rollback(update_->phase)) return;
    }
    replace(is_failing, commands);
  }

 private:
  struct Member {
    const InstanceKey* key = nullptr;
    const InstanceRow* row = nullptr;
    bool drains = false;
    bool is_up = false;
    bool is_settled = false;    // It is up, and the delay after it has passed.
    bool is_monitored = false;  // It is new, and has neither passed nor failed.
    bool is_held = false;       // It is outdated, and its replacement would wait for a dependency.
    std::string failure = {};
  };

  /// An instance of a global service cannot come up while its node takes no work.
  bool lacks_its_node(const InstanceKey& key, const InstanceRow& row) const {
    if (!spec_.is_global || row.node != core::NodeId{}) return false;
    const auto node = state_.nodes.find(core::NodeId{static_cast<std::uint32_t>(key.slot)});
    return node == state_.nodes.end() || !takes_work(node->second);
  }

  Member assess(RunWatch& watch, const InstanceKey& key, const InstanceRow& row,
                std::uint64_t since, core::Time now) const {
    Member member{.key = &key, .row = &row, .drains = drains_in_turn(state_, key, row)};
    if (row.is_outdated || member.drains) {  // It has shown before that it stays up.
      member.is_up = member.is_settled = is_running(state_, row);
      member.is_held = member.is_up && !find_update_hold(state_, key, row).empty();
      if (member.is_held) member.failure = find_dependency_failure(state_, key, since);
      return member;
    }
    const bool is_new = row.epoch > since || (row.node == core::NodeId{} && row.epoch != 0);
    // The leader's own timer covers nodes of earlier releases, which report stability at once.
    const core::Time monitor =
        std::max(kStablePeriod, core::from_ms(is_new ? pace_.policy.monitor_ms : 0));
    const core::Time delay = core::from_ms(is_new ? pace_.policy.delay_ms : 0);
    RunWatch::Finding finding = watch.look(state_, key, monitor, now);
    member.is_up = is_completed(row) || finding.up_for >= monitor;
    member.is_settled = is_completed(row) || finding.up_for >= monitor + delay;
    if (is_new) member.failure = std::move(finding.failure);
    const bool is_unstarted = is_new && !finding.has_passed && row.seen.container.empty();
    if (is_unstarted && member.failure.empty()) {
      member.failure = find_dependency_failure(state_, key, since);
    }
    member.is_monitored = is_new && !finding.has_passed && member.failure.empty();
    return member;
  }

  UpdatePhase next_phase(bool is_failing) const {
    const bool is_back = is_rollback(update_->phase);
    if (is_failing && is_back) return UpdatePhase::rollback_paused;
    if (is_failing) {
      const bool rolls_back = pace_.policy.on_failure == OnUpdateFailure::roll_back &&
                              update_->previous != core::Index{};
      return rolls_back ? UpdatePhase::rolling_back : UpdatePhase::paused;
    }
    const bool is_open = std::ranges::any_of(members_, [this](const Member& one) {
      return one.row->is_outdated || one.is_monitored || awaits_follow(state_, *one.key);
    });
    if (is_back) return is_open ? UpdatePhase::rolling_back : UpdatePhase::rolled_back;
    return is_open ? UpdatePhase::updating : UpdatePhase::completed;
  }

  void replace(bool is_failing, std::vector<Command>& commands) const {
    // Failures that the policy tolerates do not hold up the update.
    auto down = std::ranges::count_if(members_, [is_failing](const Member& one) {
      return !one.is_settled && (is_failing || one.failure.empty());
    });
    bool may_drain = std::ranges::all_of(members_, [](const Member& one) {
      return one.is_settled || one.row->node == core::NodeId{} ||
             one.row->seen.state == RunState::failed;
    });
    for (const Member& one : members_) {
      const bool has_turn = !is_failing && (pace_.at_once == 0 || down < pace_.at_once);
      // One that serves nobody is replaced whatever the others do, and is counted already.
      const bool is_due = one.row->is_outdated && !one.is_held && (!one.is_up || has_turn);
      if (!is_due && !(may_drain && one.drains)) continue;
      if (one.is_up) ++down;
      may_drain = false;
      commands.emplace_back(WithdrawInstance{
          .lead = state_.lead.index,
          .instance = *one.key,
          .epoch = one.row->epoch,
          .at_ms = at_ms_,
          .keeps_serving = starts_first(state_, *one.key, *one.row, spec_, pace_)});
    }
  }

  const State& state_;
  const ServiceKey key_;
  const ServiceSpec& spec_;
  const UpdateRow* const update_;
  const UpdatePace pace_;
  const core::WallMs at_ms_;
  std::vector<Member> members_;
};

/// Whether the run is the one that its service gives up to get an address in a full network. A run
/// whose replacement is placed frees its address without an outage, so the others wait for it.
bool yields_to_own_service(const State& state, const Run& run, const std::string& network) {
  const InstanceKey& key = run.instance;
  const Run* first = nullptr;
  const auto end = state.leaving.upper_bound({{key.stack, key.service, ~0ULL}, ~0ULL});
  for (auto at = state.leaving.lower_bound({{key.stack, key.service, 0}, 0}); at != end; ++at) {
    if (!at->second.is_serving || !at->second.addresses.contains(network)) continue;
    const auto next = state.instances.find(at->first.instance);
    if (next == state.instances.end() || next->second.node != core::NodeId{}) return false;
    if (first == nullptr) first = &at->first;
  }
  return first != nullptr && *first == run;
}

/// Whether an instance of the run's stack can get an address only from a serving run such as this
/// one. That instance may be the run's replacement, or a dependency of it.
bool holds_needed_address(const State& state, const Run& run, const LeavingRow& row) {
  for (const auto& [key, instance] : stack_instances(state, run.instance.stack)) {
    const bool waits = instance.node == core::NodeId{} && !is_completed(instance);
    if (!waits || !find_hold(state, key).empty()) continue;
    const std::string network = find_full_network(state, key);
    const bool is_own = key.service == run.instance.service;
    if (is_own && !yields_to_own_service(state, run, network)) continue;
    const auto frees_one = [&](const auto& other) {
      return !other.second.is_serving && other.second.addresses.contains(network);
    };
    if (row.addresses.contains(network) && std::ranges::none_of(state.leaving, frees_one)) {
      return true;
    }
  }
  return false;
}

/// Whether a serving run must stop although its replacement is not up.
bool cannot_wait(const State& state, const Run& run, const LeavingRow& row) {
  const auto instance = state.instances.find(run.instance);
  const NodeRow& node = *find_node(state, row.node);
  if (instance == state.instances.end() || !node.is_reachable) return true;
  const bool is_stranded =
      node.availability == Availability::drained && instance->second.node == core::NodeId{};
  return is_stranded || holds_needed_address(state, run, row) ||
         !stop_first_reason(*find_spec(state, run.instance)).empty();
}

/// `update` is null if the service no longer exists.
void release_runs(const State& state, const ServiceKey& key, const ServiceUpdate* update,
                  std::vector<Command>& commands) {
  const auto end = state.leaving.upper_bound({{key.stack, key.service, ~0ULL}, ~0ULL});
  for (auto at = state.leaving.lower_bound({{key.stack, key.service, 0}, 0}); at != end; ++at) {
    const auto& [run, row] = *at;
    if (!row.is_serving) continue;
    if (update == nullptr || cannot_wait(state, run, row) || update->is_replaced(run.instance)) {
      commands.emplace_back(ReleaseRun{.lead = state.lead.index, .run = run});
    }
  }
}

}  // namespace

bool drains_in_turn(const State& state, const InstanceKey& key, const InstanceRow& row) {
  if (!is_running(state, row) || state.nodes.at(row.node).availability != Availability::drained) {
    return false;
  }
  const StackRow& stack = state.stacks.at(key.stack);
  const ServiceSpec& spec = stack.spec.services.at(key.service);
  return !spec.is_global && beside(state, key).size() == 1 &&
         (spec.replicas > 1 || starts_first(state, key, row, spec, pace_of(stack, key.service)));
}

bool needs_updates(const State& state) {
  return !services_with_work(state).empty();
}

std::vector<Command> Updates::plan(const State& state, core::Time now, core::WallMs at_ms) {
  std::vector<Command> commands;
  std::map<ServiceKey, core::Index> noticed;
  for (const ServiceKey& key : services_with_work(state)) {
    if (find_spec(state, {key.stack, key.service, 1}) == nullptr) {
      release_runs(state, key, nullptr, commands);
      continue;
    }
    noticed[key] = noticed_.try_emplace(key, state.applied).first->second;
    ServiceUpdate update(state, key, at_ms);
    update.look(watch_, noticed[key], now);
    release_runs(state, key, &update, commands);
    update.plan(commands);
  }
  noticed_ = std::move(noticed);
  watch_.forget_others();
  return commands;
}

}  // namespace container
