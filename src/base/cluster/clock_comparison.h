#pragma once

#include <map>

#include "base/cluster/nodes.h"

namespace cluster {

/// Whether the nodes of a cluster agree what time it is, so that streams may be deleted by it (rule
/// P16). Each node tells the command log now and then (NodeRow::told_ms); what is new there is
/// compared with this node's own time.
///
/// Who is right when they do not agree nobody can say, so it is not asked: a clock that is ahead
/// deletes too early here, and one that is behind wrote uses that look too old to the next owner.
class ClockComparison {
 public:
  /// How far clocks may be apart, the way through the log included.
  static constexpr core::WallMs kApart = 5'000;
  /// How often nodes tell, as long as anything may expire.
  static constexpr core::WallMs kTellAgain = 10'000;

  explicit ClockComparison(core::NodeId self, core::WallMs apart_ms = kApart)
      : self_(self), apart_ms_(apart_ms) {}

  /// Takes in a newer state at once, while what was told is new; `now` is what this node believes.
  /// False: that changes nothing.
  bool look(const Nodes& nodes, core::WallMs now);

  /// This node's own time has jumped, so no node agrees or differs until its next report.
  void forget();

  /// Every other live node has told the same time.
  bool is_agreed() const;

  /// Whether that live node is known to have this node's time, or known to have another.
  bool agrees(core::NodeId node) const { return word_of(node) == Word::same; }
  bool differs(core::NodeId node) const { return word_of(node) == Word::another; }
  bool any_agrees() const;

  /// Whether that life, which is fenced, had the same time as this node until then.
  bool has_agreed(core::Life ended) const;

  /// Whether some other live node told the time `wall` within the last moments.
  static bool is_confirmed(const Nodes& nodes, core::NodeId self, core::WallMs wall);

 private:
  enum class Word { none, same, another };
  struct Heard {
    core::WallMs told_ms = 0;
    Word word = Word::none;
    bool operator==(const Heard&) const = default;
  };
  Word judge(core::WallMs late, Word before, bool is_first) const;
  Word word_of(core::NodeId node) const;

  core::NodeId self_;
  core::WallMs apart_ms_;
  std::map<core::NodeId, Heard> heard_;
  std::map<core::NodeId, core::Epoch> agreed_to_the_end_;
};

}  // namespace cluster
