#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

/// What a node answers to the leader's probe. Sent: fields are only ever appended.
struct ProbeAnswer {
  core::Index applied{};
  std::uint64_t pass_age_ms = 0;  // Since its reconcile loop last ended a pass (rule Q23).
  std::string problem;            // What it finds wrong with itself, in a sentence.
  bool is_fenced = false;
  /// Its machine is about to go off (rule Q39). Left out otherwise: earlier builds do not know it.
  bool is_stopping = false;
  static constexpr std::size_t kFieldsAtFirst = 4;
  bool operator==(const ProbeAnswer&) const = default;
};

/// How long each node has been silent, as one leader sees it: C01 to C05. Begins without memory, so
/// that nobody is silent to a new leader.
///
/// Time counts only as far as the leader was awake to listen: a gap between two looks is two
/// watch intervals at most, however long it was (rule Q06).
class ProbeTracker {
 public:
  struct Probe {
    core::Time left{};     // On the tracker's own clock.
    core::Index needed{};  // Who follows the log has applied this.
  };

  explicit ProbeTracker(core::Time began) : looked_(began) {}

  void look(core::Time now);

  /// A probe leaves now. `committed`: what the leader knows to be so.
  Probe begin_probe(core::NodeId to, core::Index committed);

  /// Its answer. One that shows that the node's loops stand still counts as none.
  void on_answer(core::NodeId from, Probe probe, const ProbeAnswer& answer);
  /// It did not come.
  void on_silence(core::NodeId from, std::string why);

  /// Since the last answered probe left, or the first one if none was (rule Q04).
  core::Time silence(core::NodeId node) const;
  /// Whether two probes in a row are unanswered, the later one for at least a watch interval.
  bool has_missed_two(core::NodeId node) const;
  /// Knowing that entry: what it answered before counts for nothing.
  bool has_answered(core::NodeId node, core::Index known = {}) const;
  /// What its last answer, or its silence, says is wrong; empty: nothing.
  const std::string& problem(core::NodeId node) const;
  /// Its last answer called it so.
  bool is_fenced(core::NodeId node) const;

 private:
  struct Row {
    bool has_answered = false;
    core::Index applied{};    // By its newest answer.
    core::Time answered{};    // When the newest probe left that it answered.
    core::Index committed{};  // When the newest probe left.
    std::string problem;
    bool is_fenced = false;
    std::vector<core::Time> unanswered;  // When the probes after `answered` left; at most a few.
  };

  core::Time looked_;
  core::Time awake_{0};
  std::map<core::NodeId, Row> rows_;
};

/// Whose flag is to change: C02, C04. `lead` and `at_ms` go into the commands.
std::vector<SetReachable> plan_reachability(const State& state, const ProbeTracker& tracker,
                                            core::WallMs at_ms);

}  // namespace container
