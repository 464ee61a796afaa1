#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"

namespace container {

/// What an instance with a writable replicated drive waits for before it starts elsewhere.
enum class Handover : std::uint8_t {
  safe,    // Until the old copy cannot be running any more (rule Q26).
  prompt,  // For nothing: two copies may write for a while. Warned of as long as it is set.
};

const char* name_of(Handover handover);
std::optional<Handover> parse_handover(std::string_view text);

/// `failover.*`, for the whole cluster, in force at once (C13, C17).
struct FailoverSettings {
  std::uint64_t node_timeout_ms = 30'000;   // Unreachable for so long: its work goes elsewhere.
  std::uint64_t fence_timeout_ms = 15'000;  // Without a quorum for so long: a node stops its own.
  std::uint64_t probe_interval_ms = 5'000;
  std::uint64_t stop_grace_ms = 30'000;  // For services that have no stop_grace_period (C15).
  Handover handover = Handover::safe;
  /// How long writers keep running while their drive stalls on all nodes. 0: the default.
  std::uint64_t drive_timeout_ms = 0;
  bool is_stop_grace_set = false;  // Tells an explicit `stop_grace_ms` of 30 s from the default.
  bool operator==(const FailoverSettings&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

/// The value of `failover.stop_grace` that gives each stack its own default again.
inline constexpr const char* kDefaultGraceText = "default";

/// Whether `stop_grace_ms` was chosen by an operator, and so replaces the default of every stack.
inline bool has_explicit_grace(const FailoverSettings& settings) {
  return settings.is_stop_grace_set || settings.stop_grace_ms != FailoverSettings().stop_grace_ms;
}

/// The grace period of a service that sets none. `stack_ms` is its stack's default, or 0.
inline std::uint64_t default_grace_ms(const FailoverSettings& settings, std::uint64_t stack_ms) {
  return stack_ms == 0 || has_explicit_grace(settings) ? settings.stop_grace_ms : stack_ms;
}

/// Twice the longest stall of a Ceph with default settings that loses a host.
inline constexpr std::uint64_t kDefaultDriveTimeoutMs = 300'000;

constexpr std::uint64_t drive_timeout_or_default(std::uint64_t stored_ms) {
  return stored_ms == 0 ? kDefaultDriveTimeoutMs : stored_ms;
}

/// The drive timeout in effect, which is never shorter than the fence timeout.
std::uint64_t drive_timeout_ms_of(const FailoverSettings& settings);

/// As people write them: `node_timeout` `30s`, in the order in which they are listed.
std::vector<std::pair<const char*, std::string>> named_values(const FailoverSettings& settings);

/// invalid: names the value and the rule that it breaks (C14).
core::Result<void> check(const FailoverSettings& settings);

}  // namespace container
