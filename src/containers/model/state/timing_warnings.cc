#include "containers/model/state/timing_warnings.h"

#include <fmt/format.h>

#include "base/core/encoding/duration.h"
#include "containers/model/health/problem_kinds.h"

namespace container {
namespace {

std::string outlasts(const FailoverSettings& settings, const std::string& whose,
                     std::uint64_t grace_ms) {
  return fmt::format(
      "failover.fence_timeout ({}) plus {} ({}) is not shorter than failover.node_timeout ({}), so "
      "a container may still be stopping on a disconnected node when its instance is placed "
      "elsewhere{}",
      core::duration_text(settings.fence_timeout_ms), whose, core::duration_text(grace_ms),
      core::duration_text(settings.node_timeout_ms),
      settings.handover == Handover::safe
          ? ". A service that writes to a replicated drive waits for the old container to stop"
          : "");
}

}  // namespace

cluster::Problems timing_problems(const FailoverSettings& settings,
                                  const std::map<std::string, StackRow>& stacks) {
  cluster::Problems found;
  const auto is_long = [&](std::uint64_t grace_ms) {
    return settings.fence_timeout_ms + grace_ms >= settings.node_timeout_ms;
  };
  if (is_long(settings.stop_grace_ms)) {
    add(found, problem::kTiming, "",
        outlasts(settings, "failover.stop_grace", settings.stop_grace_ms));
  }
  for (const auto& [stack, row] : stacks) {
    for (const auto& [name, service] : row.spec.services) {
      if (service.stop_grace_ms.value_or(0) <= settings.stop_grace_ms) continue;
      if (!is_long(*service.stop_grace_ms)) continue;
      add(found, problem::kTiming, fmt::format("{}.{}", stack, name),
          outlasts(settings, fmt::format("the stop_grace_period of {}.{}", stack, name),
                   *service.stop_grace_ms));
    }
  }
  if (settings.handover == Handover::prompt) {
    add(found, problem::kTiming, "failover.handover",
        "failover.handover is prompt, so two copies of a service may write to the same replicated "
        "drive for a while when a node is disconnected")
        .remedy = "run `clouduler settings set failover.handover=safe`";
  }
  return found;
}

}  // namespace container
