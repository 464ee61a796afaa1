#include <fmt/format.h>

#include <algorithm>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/homes.h"
#include "containers/model/placement/runs.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/events.h"
#include "containers/model/state/format.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

using Instances = std::map<InstanceKey, InstanceRow>;

// Below it, what an outdated run completes counts for the version that replaces it.
constexpr std::uint32_t kLevelOfOutdatedEnds = 3;

Instances::iterator first_of(State& state, const std::string& stack) {
  return state.instances.lower_bound({stack, "", 0});
}

/// Whether both have something of that key, and it is the same.
template <class Part>
bool same_part(const std::map<std::string, Part>& left, const std::map<std::string, Part>& right,
               const std::string& key) {
  const auto one = left.find(key);
  const auto other = right.find(key);
  return one != left.end() && other != right.end() && one->second == other->second;
}

/// Whether what a service uses of its stack is the same in both.
bool same_parts(const StackSpec& left, const StackSpec& right, const ServiceSpec& spec) {
  const auto same_network = [&](const NetworkUse& use) {
    return same_part(left.networks, right.networks, use.network);
  };
  const auto same_file = [&](const FileUse& use) {
    return use.is_secret ? same_part(left.secrets, right.secrets, use.source)
                         : same_part(left.configs, right.configs, use.source);
  };
  return std::all_of(spec.networks.begin(), spec.networks.end(), same_network) &&
         std::all_of(spec.files.begin(), spec.files.end(), same_file);
}

/// Whether the containers of a service stay as they are when its stack changes.
bool stays(const StackRow& before, const DeployStack& command, const std::string& service) {
  const auto found = before.spec.services.find(service);
  const auto has = command.spec.services.find(service);
  if (found == before.spec.services.end() || has == command.spec.services.end()) return false;
  ServiceSpec had = found->second;
  const Words& kept = command.kept_environments;
  if (command.seen == before.version &&
      std::find(kept.begin(), kept.end(), service) != kept.end()) {
    had.environment = has->second.environment;
    had.sealed_environment = has->second.sealed_environment;
  }
  return makes_same_containers(had, has->second) &&
         same_parts(before.spec, command.spec, has->second);
}

/// Renews what runs otherwise than the command asks for. What stays, and what it completed, is
/// taken over to the version that this entry makes.
void carry_over(State& state, const DeployStack& command) {
  const std::string& stack = command.name;
  const StackSpec& after = command.spec;
  const StackRow& row = state.stacks.at(stack);
  const core::Index version = next(state.applied);
  for (auto at = first_of(state, stack); at != state.instances.end(); ++at) {
    auto& [key, instance] = *at;
    if (key.stack != stack) break;
    const bool is_same = stays(row, command, key.service);
    if (is_same && is_completed(instance)) instance.completed = version;
    instance.version = version;
    if (instance.node == core::NodeId{}) continue;
    const auto wanted = after.services.find(key.service);
    const bool may_stay =
        wanted != after.services.end() &&
        satisfies(instance.node, state.nodes.at(instance.node), wanted->second.constraints);
    const bool is_wanted = wanted != after.services.end();
    // From level 3 on others go on meanwhile here, too: no node may suit them as they are to be.
    const bool may_wait = is_wanted && state.cluster.format_level >= kFormatOfKeptHomes;
    if (!may_stay && !may_wait) {
      withdraw(state, key, instance);
    } else if (!may_stay || !is_same) {
      renew(state, key, instance, wanted->second);
    }
  }
}

/// Those that keep nothing on their node any more may go anywhere. Since level 3 their homes are
/// remembered: who takes a volume out of a compose file may put it in again.
void forget_homes(State& state, const std::string& stack) {
  if (state.cluster.format_level >= kFormatOfKeptHomes) return;
  std::erase_if(state.homes, [&](const auto& home) {
    const ServiceSpec* spec = home.first.stack == stack ? find_spec(state, home.first) : nullptr;
    return spec != nullptr && !is_tied(*spec);
  });
}

}  // namespace

Outcome apply_one(State& state, const DeployStack& command) {
  const auto found = state.stacks.find(command.name);
  const bool is_there = found != state.stacks.end();
  if (is_there && found->second.spec == command.spec && found->second.source == command.source &&
      found->second.variables == command.variables && found->second.inputs == command.inputs) {
    return {.verdict = Verdict::redundant, .value = core::raw(found->second.version)};
  }
  if (is_there && command.is_new) return {.verdict = Verdict::changed_since};
  if (!check(state, command.name, command.spec)) return {.verdict = Verdict::invalid};

  if (state.cluster.format_level >= kFormatOfInheritedHomes) {
    state.homes.merge(inherited_homes(state, command.name, command.spec));
  }
  state.network = *networks_after_deploy(state, command.name, command.spec);
  if (is_there) carry_over(state, command);
  const core::Index version = next(state.applied);
  state.stacks.insert_or_assign(command.name, StackRow{.version = version,
                                                       .spec = command.spec,
                                                       .source = command.source,
                                                       .variables = command.variables,
                                                       .deployed_ms = command.at_ms,
                                                       .inputs = command.inputs});
  settle_slots(state, command.name);
  forget_homes(state, command.name);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "stack-deployed", fmt::format("stack {} was deployed", command.name));
  return {.verdict = Verdict::applied, .value = core::raw(version)};
}

Outcome apply_one(State& state, const RemoveStack& command) {
  if (!state.stacks.contains(command.name)) return {.verdict = Verdict::not_found};

  for (auto at = first_of(state, command.name);
       at != state.instances.end() && at->first.stack == command.name;) {
    withdraw(state, at->first, at->second);
    at = state.instances.erase(at);
  }
  state.network = *networks_after_deploy(state, command.name, StackSpec());
  state.stacks.erase(command.name);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "stack-removed", fmt::format("stack {} was removed", command.name));
  return {};
}

Outcome apply_one(State& state, const MoveInstance& command) {
  const auto found = state.instances.find(command.instance);
  const auto to = state.nodes.find(command.to);
  if (found == state.instances.end() || to == state.nodes.end()) {
    return {.verdict = Verdict::not_found};
  }
  const StackSpec& stack = state.stacks.at(command.instance.stack).spec;
  if (stack.services.at(command.instance.service).is_global) return {.verdict = Verdict::invalid};
  if (found->second.epoch != command.epoch || is_completed(found->second) ||
      !takes_work(to->second)) {
    return {.verdict = Verdict::changed_since};
  }
  const core::NodeId goes_to =
      found->second.node == core::NodeId{} ? found->second.wanted : found->second.node;
  if (goes_to == command.to) return {.verdict = Verdict::redundant};

  std::vector<Instances::iterator> group;
  for (const InstanceKey& key : beside(stack, command.instance)) {
    const auto member = state.instances.find(key);
    const ServiceSpec& spec = stack.services.at(key.service);
    const auto home = state.homes.find(key);
    const bool leaves_data =
        home != state.homes.end() && home->second != command.to && is_tied(spec);
    if (find_missing_drive(to->second, spec) != nullptr ||
        (leaves_data && !command.leaves_volumes)) {
      return {.verdict = Verdict::changed_since};
    }
    if (!is_completed(member->second)) group.push_back(member);
  }
  for (const auto& member : group) {
    if (member->second.node == command.to) continue;
    withdraw(state, member->first, member->second);
    member->second.wanted = command.to;
    if (command.leaves_volumes) state.homes.erase(member->first);
  }
  note(state, command.at_ms, "instance-moved",
       fmt::format("an operator requested a move of {} to node {}", text_of(command.instance),
                   to->second.name));
  return {};
}

Outcome apply_one(State& state, const ReportInstances& command) {
  bool changes = false;
  for (const auto& [run, seen] : command.reports) {
    const auto found = state.instances.find(run.instance);
    if (found == state.instances.end() || seen.state > RunState::completed) continue;
    InstanceRow& row = found->second;
    const bool is_its = row.node == command.life.node && row.epoch == run.epoch;
    if (!is_its || row.seen == seen) continue;
    const bool has_ended = seen.state == RunState::failed || seen.state == RunState::completed;
    if (has_ended && row.seen.state != seen.state) {
      const bool has_failed = seen.state == RunState::failed;
      note(state, seen.at_ms, has_failed ? "instance-failed" : "instance-completed",
           fmt::format("{} {} with exit code {}", text_of(run.instance), name_of(seen.state),
                       seen.exit_code));
    }
    const bool is_of_before = row.is_outdated && state.cluster.format_level >= kLevelOfOutdatedEnds;
    if (seen.state == RunState::completed && !is_of_before) row.completed = row.version;
    row.seen = seen;
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace container
