#include "containers/model/health/failure.h"

#include <fmt/format.h>

#include <chrono>

namespace container {

std::optional<Failure> find_failure(const Symptoms& symptoms) {
  // With the nodes' back-off, five attempts that fail at once take three seconds.
  constexpr std::uint64_t kFailedStarts = 5;
  // Long enough for a node's daemon or Docker to restart.
  constexpr core::Time kUnplacedTime = std::chrono::seconds(15);

  if (symptoms.is_unhealthy) return Failure{"unhealthy", "fails its health check"};
  if (symptoms.has_exited) {
    return Failure{"exited", fmt::format("exited with code {}", symptoms.exit_code)};
  }
  if (symptoms.is_in_crash_loop) {
    return Failure{"crash_loop", fmt::format("keeps restarting; it last exited with code {}",
                                             symptoms.exit_code)};
  }
  if (symptoms.start_failures >= kFailedStarts) {
    return Failure{"cannot_start", "cannot be started: " + symptoms.why};
  }
  if (symptoms.unplaced_for < kUnplacedTime) return std::nullopt;
  return Failure{"unplaced",
                 symptoms.why.empty() ? "fits on no node" : "cannot be placed: " + symptoms.why};
}

}  // namespace container
