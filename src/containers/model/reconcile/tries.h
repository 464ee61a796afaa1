#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/model/reconcile/found.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/state.h"

namespace container {

/// What a node remembers of its runs from pass to pass, for restart policies and their back-off.
/// Dies with the process: whatever has to outlive it is in the log.
class Tries {
 public:
  struct Row {
    bool has_image = false;
    bool has_started = false;  // Once, by this process or one before.
    std::string start;         // Of the newest container that was seen.
    std::uint32_t reruns = 0;  // Found::reruns of that container.
    std::string broken;        // A start whose container lacks what it was made with.
    std::optional<core::Time> up_since;
    std::optional<core::Time> ended;     // When that was first seen.
    std::uint32_t restarts = 0;          // In a row, none of which was up for the policy's window.
    std::uint32_t failures = 0;          // Of this node to start it at all, in a row.
    core::Time not_before{};             // Of the next try.
    std::string why;                     // What the last failure was.
    bool is_stable = false;              // A list has shown it running after kStablePeriod.
    std::optional<core::Time> check_at;  // When a list can next change is_stable or restarts.
    std::string failed_start;            // The newest container when a step last failed.
    bool is_transient = false;           // The last failure may pass without an operator's help.
    /// For a one-off run: whether the command may have run in each container that this process has
    /// created, by container ID.
    std::map<std::string, bool> may_have_run;
    std::uint32_t crashes = 0;  // As in Seen, with the two fields about the latest one.
    std::int64_t crash_exit_code = 0;
    bool was_out_of_memory = false;
    bool was_stopped = false;  // The newest container did not end by itself.
    bool operator==(const Row&) const = default;

    /// Whether it is certain that neither this container of a one-off run nor a later one has
    /// started.
    bool is_unstarted(const std::string& id) const;
  };

  /// Takes in what the engine shows; forgets runs that this node does not have any more.
  void observe(const State& state, core::NodeId self, const std::vector<Found>& found,
               core::Time now);

  void on_image(const Run& run);
  /// A step towards a container that runs did not work.
  void on_failure(const Run& run, const core::Error& why, core::Time now);
  /// Call it before the request to start a container is sent.
  void on_start(const Run& run, const std::string& id);
  /// Call it after on_failure() if the failed step was the start of that container.
  void on_start_failure(const Run& run, const std::string& id, const core::Error& why);

  const Row& of(const Run& run) const;

  /// When the containers must be listed again to confirm that one is still running. None once all
  /// are stable.
  std::optional<core::Time> next_check() const;

 private:
  void observe(const Found& found, const RestartPolicy& policy, core::Time now);

  std::map<Run, Row> rows_;
};

/// How long a container must be up to count as started.
core::Time restart_window(const RestartPolicy& policy);

}  // namespace container
