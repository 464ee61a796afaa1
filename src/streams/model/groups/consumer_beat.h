#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/time.h"
#include "streams/model/groups/group.h"
#include "streams/model/groups/share.h"
#include "streams/model/groups/wanted_topics.h"

namespace stream {

/// The one thing that members of a ConsumerGroup say. What is left out is as it was.
struct ConsumerBeat {
  static constexpr std::int32_t kJoins = 0;
  static constexpr std::int32_t kLeaves = -1;
  static constexpr std::int32_t kPauses = -2;  // A static member, whose next process will come.

  std::string member;
  std::int32_t epoch = kJoins;  // One of these, or what it was told.
  std::optional<std::string> instance{};
  std::string client_id{};
  std::string client_host{};
  std::optional<core::Time> rebalance_timeout{};
  std::optional<std::vector<std::string>> topics{};
  std::optional<TopicPattern> pattern{};
  std::optional<std::string> assignor{};
  std::optional<GroupParts> owned{};  // Partitions that it has not given up.

  /// As who does not know whether its last word was heard.
  bool says_all() const { return rebalance_timeout && (topics || pattern) && owned; }
};

// How partitions are shared out: share_evenly(), unless most members want share_in_ranges().
inline constexpr std::string_view kEvenAssignor = "uniform";
inline constexpr std::string_view kRangeAssignor = "range";

struct ConsumerVerdict {
  GroupError error = GroupError::none;
  std::string why{};
  std::int32_t epoch = 0;
  std::optional<GroupParts> assigned{};  // None: what it was told before.
  bool is_settled = true;                // It has its target.
};

/// Whether the beat makes sense by itself.
ConsumerVerdict check_beat(const ConsumerBeat& beat);

}  // namespace stream
