#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "containers/model/notifications/notification_state.h"

namespace container {

/// How long a problem must last to be announced.
constexpr core::Time kProblemHold = std::chrono::seconds(5);
/// How long a critical problem or an end then waits for other changes. This covers the services
/// that fail with a node, and leaves time to deliver the message within 30 s.
constexpr core::Time kNotificationWindow = std::chrono::seconds(18);
/// The same for the lower severities. It outlasts the default node timeout, because a node that
/// stops responding is a warning until then.
constexpr core::Time kMinorNotificationWindow = std::chrono::seconds(40);
/// How long a problem must be absent to end, by the number of its recent ends.
constexpr std::array<core::Time, 3> kProblemEndDelays{
    std::chrono::seconds(30), std::chrono::minutes(5), std::chrono::minutes(30)};
/// The ends of a problem are forgotten after it has been absent for this long.
constexpr core::Time kFlapMemory = std::chrono::hours(1);
/// So that one kind, such as failed services, cannot use up kMaxOpenProblems.
constexpr std::size_t kMaxOpenProblemsOfKind = 200;

/// Gives each problem that the cluster has recorded the recorded start time.
void use_recorded_starts(const Notifications& state, cluster::Problems& problems);

/// Decides when problems begin and end. Every node has one, so that a new leader continues without
/// a delay. Times are monotonic.
class ProblemWatch {
 public:
  /// Call it about once a second, but only while the node has a quorum. A longer pause counts as
  /// missing evidence, and restarts the delays of all ends.
  void observe(const Notifications& state, const cluster::Problems& present, core::Time now);

  /// The changes that are due as of the last observation. The caller sets `lead` and `at_ms`.
  std::optional<RecordProblems> plan(const Notifications& state) const;

 private:
  struct Track {
    cluster::Problem problem;
    core::Time last_seen{};
    std::optional<core::Time> since = {};  // Of its presence with this severity; none: absent.
    /// When it had lasted long enough to be announced, and its state then. A critical problem is
    /// announced even if it disappears during the window.
    std::optional<core::Time> ready = {};
    cluster::Problem ready_problem = {};
    bool is_open = false;
    std::size_t ends = 0;
  };

  void plan_beginnings(const Notifications& state, RecordProblems& command) const;
  void plan_ends(const Notifications& state, RecordProblems& command) const;

  std::map<std::string, Track> tracks_;
  std::optional<core::Time> observed_;
  core::Time evidence_since_{};
};

}  // namespace container
