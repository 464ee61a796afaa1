#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/core/time.h"
#include "containers/model/state/instance_key.h"

namespace container {

enum class RunState : std::uint8_t {
  pending,    // Nothing is known of it yet.
  preparing,  // Its image is fetched, or what it depends on is awaited.
  starting,   // Its container runs and is not known to be healthy.
  running,
  unhealthy,
  waiting,    // Between two tries: `why` says what failed, and when the next one is.
  stopped,    // By a fence, or with its node's daemon.
  failed,     // For good, as its restart policy says.
  completed,  // It ended with status 0 and is not to be run again (rule Q43).
};

const char* name_of(RunState state);

/// What was last seen of a run on its node.
struct Seen {
  RunState state = RunState::pending;
  std::string container;  // Docker's id.
  std::string why;
  std::int64_t exit_code = 0;
  std::uint32_t restarts = 0;
  core::WallMs at_ms = 0;
  std::uint32_t crashes = 0;  // How often the restart policy has followed an exit in this run.
  std::int64_t crash_exit_code = 0;  // Of the latest of those exits.
  bool was_out_of_memory = false;    // The kernel's OOM killer caused the latest exit.
  bool is_stopped_by_user = false;   // With `stopped`: by `docker stop`, and it stays stopped.
  bool operator==(const Seen&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 6;
};

struct InstanceReport {
  Run run;
  Seen seen;
  bool operator==(const InstanceReport&) const = default;
};

}  // namespace container
