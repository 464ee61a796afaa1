#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"

namespace container {

/// A container of this cluster as a node's engine shows it, and what the guard knows of it.
struct Found {
  enum class State : std::uint8_t {
    created,
    running,  // Or stopped in a way that it may go on from: all that is not over.
    ended,
  };
  enum class Health : std::uint8_t { none, starting, healthy, unhealthy };
  std::string id;
  Run run;  // Of nobody, if its labels make no sense.
  std::string start;
  State state = State::running;
  Health health = Health::none;
  std::int64_t exit_code = 0;
  /// It did not end by itself: this node stopped it, or the machine or its engine went down. No
  /// exit that a restart policy knows (rule Q43).
  bool was_stopped = false;
  /// The guard has killed it and nothing of it is left: whatever the engine says, it never runs
  /// again.
  bool is_dead = false;
  Words networks;              // Of its stack.
  core::Time ran_for{};        // At least.
  std::uint32_t restarts = 0;  // RunLabels::restarts.
  /// It was killed just now, and not by this node. The engine may be going down as well: whether it
  /// ended by itself is known in a moment.
  bool is_uncertain = false;
  bool has_instance_volume = false;
  std::string network_owner = {};  // RunLabels::network_owner.
  /// Its cgroup had a process and now has none. Docker lists an exited container as running until
  /// it has cleaned up, which takes seconds on a busy machine.
  bool has_no_process = false;
  bool has_compose_grace = false;  // RunLabels::has_compose_grace.
  std::uint32_t reruns = 0;        // How often this process has started it again after it exited.
  /// With `was_stopped`: another client of the engine requested the stop.
  bool is_stopped_by_user = false;
  bool is_paused = false;     // By `docker pause`. Its state is `running`.
  bool is_unguarded = false;  // The guard does not know it, for example after a reboot.
  bool was_out_of_memory = false;
  bool operator==(const Found&) const = default;

  bool may_run() const { return state == State::running && !is_dead; }
};

}  // namespace container
