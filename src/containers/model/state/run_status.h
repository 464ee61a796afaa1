#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/core/time.h"
#include "containers/model/state/seen.h"

namespace container {

// Conclusions drawn from a node's report of a run. They use only fields that every format level
// has, so they also work in a cluster of mixed releases.

/// A container is stable once its node has seen it run for this long.
inline constexpr core::Time kStablePeriod = std::chrono::seconds(5);

/// Seen::why of a running container that is not stable yet.
inline constexpr const char* kNotStableYet = "it has just started";

/// The limit of start_failures(). Later failures do not add entries to the command log.
inline constexpr std::uint32_t kMaxStartFailures = 16;

/// Whether the node reports a running container, whatever its health.
inline bool has_running_container(const Seen& seen) {
  return seen.state == RunState::starting || seen.state == RunState::running ||
         seen.state == RunState::unhealthy;
}

/// Whether the node has confirmed that the container ran for kStablePeriod. Nodes of earlier
/// releases report every running container as stable.
inline bool is_stable(const Seen& seen) {
  return seen.state == RunState::running && seen.why.empty();
}

/// How many times in a row the node failed to pull the image or to create or start the container.
/// A report without a container carries this count in Seen::restarts.
inline std::uint32_t start_failures(const Seen& seen) {
  return seen.state == RunState::waiting && seen.container.empty() ? seen.restarts : 0;
}

/// The exit code of a one-off run that has no result of its own, as with `docker run`.
inline constexpr std::int64_t kLostRunExitCode = 125;

/// The final report of such a run.
inline Seen lost_run(Seen seen, const std::string& reason) {
  seen.state = RunState::failed;
  seen.exit_code = kLostRunExitCode;
  seen.why = "the command has no exit status and is not run again: " + reason;
  return seen;
}

}  // namespace container
