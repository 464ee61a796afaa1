#pragma once

#include <cstdint>
#include <string>

#include "containers/model/state/state.h"

namespace container {

// The rules of rolling updates that apply and the leader share.

/// Lets requests that were balanced to a container just before its removal reach the application.
inline constexpr std::uint64_t kDefaultStopDelayMs = 1'000;

/// As in the API: `updating`, `rolled_back`, `automatic_rollback`.
const char* name_of(UpdatePhase phase);
const char* name_of(DeployCause::Kind kind);

bool is_rollback(UpdatePhase phase);
bool has_ended(UpdatePhase phase);

/// Null if the version is not among the stack's earlier ones.
const StackVersion* find_version(const StackRow& stack, core::Index version);

/// Null if the service has no update in progress.
const UpdateRow* find_open_update(const StackRow& stack, const std::string& service);

/// The pace that applies to the service now: that of its rollback, if one is in progress.
UpdatePace pace_of(const StackRow& stack, const std::string& service);

/// The pace of a rollback from the definition `failed` to the definition `restored`.
UpdatePace rollback_pace(const ServiceSpec& failed, const ServiceSpec& restored);

/// Why two containers of one instance cannot run at the same time, such as "it writes to /data";
/// empty if they can.
std::string stop_first_reason(const ServiceSpec& service);

/// Whether the instance's run may keep serving until its replacement is up. `wanted` and `pace`
/// describe the replacement.
bool starts_first(const State& state, const InstanceKey& key, const InstanceRow& row,
                  const ServiceSpec& wanted, const UpdatePace& pace);

/// The spec `earlier` for a rollback from `current`, whose choice of the compose defaults it keeps.
StackSpec restored_spec(StackSpec earlier, const StackSpec& current);

/// The record of an update that the entry being applied begins. `previous`: the version that it
/// replaces; 0 for a restart.
UpdateRow begin_update(const State& state, const StackRow& stack, const std::string& service,
                       core::Index previous, core::WallMs at_ms);

/// Whether the networks, configs and secrets that the service uses are the same in both stacks.
bool has_same_parts(const StackSpec& left, const StackSpec& right, const ServiceSpec& spec);

/// Whether containers of `service` in `before` are the same as those in `after`.
bool has_same_containers(const StackSpec& before, const StackSpec& after,
                         const std::string& service);

}  // namespace container
