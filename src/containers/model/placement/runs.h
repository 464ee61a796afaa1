#pragma once

#include "containers/model/state/state.h"

namespace container {

// How runs begin and end. Every change of who has an instance, or of what is leaving, goes through
// here, so that State::writers and State::removed agree with the rows.

/// The instance is the node's from now on, at a new epoch.
void place(State& state, const InstanceKey& key, InstanceRow& row, core::NodeId node);

/// How a withdrawn run ends. Below kOperations all runs stop at once.
enum class Exit : std::uint8_t {
  at_once,
  after_balancing,  // If other backends serve, it first leaves load balancing.
  when_replaced,    // It serves until release(). Requires starts_first().
};

/// The instance waits from now on. Its run, if it had one, leaves. As of the stack that it was
/// placed with: before that changes. An instance that runs once is never placed again.
void withdraw(State& state, const InstanceKey& key, InstanceRow& row,
              Exit exit = Exit::after_balancing);

/// Lets a run that was withdrawn with Exit::when_replaced stop.
void release(State& state, const Run& run, LeavingRow& row);

/// The instance's container no longer matches its service, which is `wanted` from now on. If a
/// rolling update can avoid downtime, the run continues until the leader replaces it (Updates).
/// It also continues if `awaits_dependencies`. Otherwise it is withdrawn.
void renew(State& state, const InstanceKey& key, InstanceRow& row, const ServiceSpec& wanted,
           const UpdatePace& pace, bool awaits_dependencies = false);

/// Pins instances to the nodes that have their host paths, and withdraws them from other nodes.
void settle_homes(State& state, const std::map<InstanceKey, core::NodeId>& homes);

/// Gives the stack's placed runs the claims that their groups and volumes now require. A run that
/// cannot have them on its node is withdrawn.
void refresh_claims(State& state, const std::string& stack);

/// Lets other runs write to what a leaving run writes to. The run keeps its addresses.
void drop_claims(State& state, std::map<Run, LeavingRow>::iterator leaving);

/// Like drop_claims(), for one drive.
void drop_claims_on(State& state, std::map<Run, LeavingRow>::iterator leaving,
                    const std::string& drive);

/// A leaving run holds nobody up any more.
void forget(State& state, std::map<Run, LeavingRow>::iterator leaving);

/// Makes the stack's instances the ones that its spec asks for: those that are missing wait for a
/// node, the highest of those that are too many are withdrawn. A global service has one for each
/// node that its constraints allow.
void settle_slots(State& state, const std::string& stack);

/// The same for all stacks whose global services may have to follow a change of the nodes.
void settle_global_slots(State& state);

}  // namespace container
