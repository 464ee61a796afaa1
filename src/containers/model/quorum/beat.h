#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/state/instance_key.h"

namespace container {

// What the leader and each node send each other all the time, so that both know when a majority was
// last sure of itself. Fields are only ever appended (base/core/encoding/codec.h).

/// What the leader knows of a node by its probes, for the other nodes to show.
struct ProbeNews {
  core::NodeId node{};
  std::uint64_t answered_ago_ms = 0;
  std::string problem;
  bool is_fenced = false;
  bool is_unheard = false;  // By this leader: the time is since that began to probe.
  static constexpr std::size_t kFieldsAtFirst = 4;
  bool operator==(const ProbeNews&) const = default;
};

/// When the leader will count a run as stopped that holds somebody up (rule Q26).
struct HandoverNews {
  Run run;
  std::uint64_t safe_in_ms = 0;
  std::string why;
  bool operator==(const HandoverNews&) const = default;
};

/// What only the leader knows, and all nodes show.
struct News {
  std::vector<ProbeNews> probes;
  std::vector<HandoverNews> handovers;
};

/// From the leader to each node.
struct Beat {
  std::uint64_t term = 0;
  std::uint64_t number = 0;  // Rises with each; of this term.
  std::uint64_t echo = 0;    // The node's counter that came last; 0: none that counts.
  /// Since a majority of voters was sure that this node leads; none: it is not, or the leader does
  /// not know yet what was committed before it (rules Q01, Q03).
  std::optional<std::uint64_t> majority_age_us;
  core::Index committed{};                   // Read after `echo` came.
  std::vector<ProbeNews> news;               // Now and then,
  std::vector<HandoverNews> handovers = {};  // and with them.
  static constexpr std::size_t kFieldsAtFirst = 6;
  bool operator==(const Beat&) const = default;
};

/// What a node answers at once, if it follows that leader in that term.
struct BeatAnswer {
  std::uint64_t term = 0;
  std::uint64_t number = 0;   // The beat's.
  std::uint64_t counter = 0;  // Its own, a new one for each answer; begins anywhere.
  bool operator==(const BeatAnswer&) const = default;
};

using BeatMessage = std::variant<Beat, BeatAnswer>;

}  // namespace container
