#include <algorithm>
#include <utility>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/apply/check_stack.h"
#include "containers/model/placement/runs.h"
#include "containers/model/rollout/stop_order.h"
#include "containers/model/state/events.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_users.h"

namespace container {

using cmdlog::Outcome;
using cmdlog::Verdict;

void withdraw_stopped(State& state, const std::string& name) {
  const StackRow& stack = state.stacks.at(name);
  for (auto& [key, row] : stack_instances(state, name)) {
    if (is_stopped(stack, key.service)) withdraw(state, key, row, Exit::at_once);
  }
  for (auto& [run, row] : state.leaving) {
    if (row.is_serving && run.instance.stack == name && is_stopped(stack, run.instance.service)) {
      release(state, run, row);
    }
  }
  if (stack.is_stopped) order_stops(state, name);
}

Outcome apply_one(State& state, const SetStopped& command) {
  if (!state.cluster.supports(feature::kVolumeRows)) return {.verdict = Verdict::invalid};
  const auto found = state.stacks.find(command.stack);
  if (found == state.stacks.end()) return {.verdict = Verdict::not_found};
  StackRow& stack = found->second;
  const bool is_whole = command.service.empty();
  if (!is_whole && !stack.spec.services.contains(command.service)) {
    return {.verdict = Verdict::not_found};
  }
  if (!is_current(state.volumes, command.volumes)) return {.verdict = Verdict::changed_since};
  const bool stops_stack = command.is_stopped && (is_whole || stack.is_stopped);
  Words stopped;
  for (const auto& [name, service] : stack.spec.services) {
    const bool stops = name == command.service ? command.is_stopped : is_stopped(stack, name);
    if (stops && !is_whole && !stops_stack) stopped.push_back(name);
  }
  if (stack.is_stopped == stops_stack && stack.stopped == stopped && command.volumes.empty()) {
    return {.verdict = Verdict::redundant};
  }

  if (!command.is_stopped && !check_start(state, command.stack, command.service)) {
    return {.verdict = Verdict::changed_since};
  }

  change_volumes(state, command.volumes, command.at_ms);
  stack.is_stopped = stops_stack;
  stack.stopped = std::move(stopped);
  withdraw_stopped(state, command.stack);
  settle_homes(state, command.homes);
  note_backup_change(state, command.at_ms);
  if (is_whole) {
    note(state, command.at_ms,
         command.is_stopped ? EventName<1>("stack-stopped") : EventName<1>("stack-started"),
         command.stack);
  } else {
    note(state, command.at_ms,
         command.is_stopped ? EventName<2>("service-stopped") : EventName<2>("service-started"),
         command.stack, command.service);
  }
  return {};
}

}  // namespace container
