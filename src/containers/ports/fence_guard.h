#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace ports {

/// Something outside of the daemon that kills what the daemon runs, once it has not heard from it
/// in time: the daemon may have been killed, stopped, or be stuck (rules Q07, Q22 to Q25, Q35).
///
/// Times are CLOCK_BOOTTIME, so that a suspended machine counts as silent.
/// containers/adapters/guard talks to the process of src/containers/guard; sim/containers/guard.h
/// is its twin over the same decisions.
class FenceGuard {
 public:
  FenceGuard() = default;
  FenceGuard(const FenceGuard&) = delete;
  FenceGuard& operator=(const FenceGuard&) = delete;
  virtual ~FenceGuard() = default;

  /// One start of one container, for which a cgroup of its own is made and watched.
  struct Watched {
    std::string run;            // As in the container's label; a name without slashes.
    std::string cgroup_parent;  // For the engine.
    bool is_populated = false;
    bool is_killed = false;      // It was, after a deadline: it never runs again.
    bool is_recovering = false;  // It is frozen, or may still fail its health check because it was.
  };

  /// Prepares the cgroup and watches it from now on: before the container is created (Q24). Returns
  /// the parent to create it under. Once the deadline has passed it is killed `grace` later: the
  /// time that it had to stop by itself, which the leader counts, too (Q26).
  ///
  /// fenced: the deadline has passed; open it first.
  virtual Task<core::Result<std::string>> watch(std::string run, core::Time grace) = 0;

  /// What ended is watched no more. Only once its container is removed: what the engine starts
  /// later would run unwatched. conflict: something still runs in it.
  virtual Task<core::Result<void>> release(std::string run) = 0;

  /// Kills all that is in it, now. Returns once it is empty; unknown: it is not, after a second.
  virtual Task<core::Result<void>> kill(std::string run) = 0;

  /// All watched runs may go on until `deadline`, and then have their grace. `opens`: the daemon
  /// has just seen a quorum after a fence or a start (Q01); without it a deadline that has passed
  /// stays passed. invalid: `deadline` is over already.
  virtual Task<core::Result<void>> renew(core::Time deadline, bool opens) = 0;

  /// A run whose container is up and that is not populated is not guarded: the engine puts its
  /// containers elsewhere.
  virtual Task<core::Result<std::vector<Watched>>> list() = 0;

  /// Stops the run's processes, and returns once all have stopped. The guard thaws the run at
  /// `until`, and can kill it meanwhile. The run counts as recovering for `recovery` after its
  /// thaw.
  virtual Task<core::Result<void>> freeze(std::string run, core::Time until,
                                          core::Time recovery) = 0;

  /// Lets the run continue. Any error: the run may have continued earlier.
  virtual Task<core::Result<void>> thaw(std::string run) = 0;

  /// Until when runs may go on, as far as is known here; none: no guard answers.
  virtual std::optional<core::Time> deadline() const = 0;

  /// How long the machine keeps running after the guard has died, as of the last list(). 0: the
  /// guard has no watchdog.
  virtual core::Time watchdog_timeout() const = 0;
};

}  // namespace ports
