#include "containers/model/state/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/duration.h"

namespace container {
namespace {

constexpr std::uint64_t kLeastGraceMs = 1;
constexpr std::uint64_t kMostGraceMs = 10 * 60'000;
// Beyond it sums of durations could overflow, and nobody means it.
constexpr std::uint64_t kMostTimeoutMs = std::uint64_t{7} * 24 * 3'600'000;

core::Result<void> check_below(const char* name, std::uint64_t ms, const char* other,
                               std::uint64_t other_ms) {
  if (ms < other_ms) return {};
  return core::fail(core::Errc::invalid,
                    fmt::format("failover.{} ({}) must be shorter than failover.{} ({})", name,
                                core::duration_text(ms), other, core::duration_text(other_ms)));
}

}  // namespace

std::vector<std::pair<const char*, std::string>> named_values(const FailoverSettings& settings) {
  return {
      {"node_timeout", core::duration_text(settings.node_timeout_ms)},
      {"fence_timeout", core::duration_text(settings.fence_timeout_ms)},
      {"probe_interval", core::duration_text(settings.probe_interval_ms)},
      {"stop_grace", core::duration_text(settings.stop_grace_ms)},
      {"handover", name_of(settings.handover)},
      {"drive_timeout", core::duration_text(drive_timeout_or_default(settings.drive_timeout_ms))}};
}

std::uint64_t drive_timeout_ms_of(const FailoverSettings& settings) {
  return std::max(drive_timeout_or_default(settings.drive_timeout_ms), settings.fence_timeout_ms);
}

core::Result<void> check(const FailoverSettings& settings) {
  if (settings.probe_interval_ms == 0) {
    return core::fail(core::Errc::invalid, "failover.probe_interval must be greater than 0s");
  }
  TRY_VOID(check_below("probe_interval", settings.probe_interval_ms, "fence_timeout",
                       settings.fence_timeout_ms));
  TRY_VOID(check_below("fence_timeout", settings.fence_timeout_ms, "node_timeout",
                       settings.node_timeout_ms));
  if (settings.node_timeout_ms > kMostTimeoutMs) {
    return core::fail(core::Errc::invalid,
                      fmt::format("failover.node_timeout ({}) must be at most {}",
                                  core::duration_text(settings.node_timeout_ms),
                                  core::duration_text(kMostTimeoutMs)));
  }
  if (settings.drive_timeout_ms > kMostTimeoutMs) {
    return core::fail(core::Errc::invalid,
                      fmt::format("failover.drive_timeout ({}) must be at most {}",
                                  core::duration_text(settings.drive_timeout_ms),
                                  core::duration_text(kMostTimeoutMs)));
  }
  if (settings.stop_grace_ms < kLeastGraceMs || settings.stop_grace_ms > kMostGraceMs) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("failover.stop_grace ({}) must be from {} to {}",
                    core::duration_text(settings.stop_grace_ms), core::duration_text(kLeastGraceMs),
                    core::duration_text(kMostGraceMs)));
  }
  if (settings.handover > Handover::prompt) {
    return core::fail(core::Errc::invalid, "failover.handover must be safe or prompt");
  }
  return {};
}

}  // namespace container
