#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "streams/model/topic.h"

namespace stream {

// How the partitions of topics are shared out among the members of a group. docs/internals/kafka.md

/// A partition of a topic.
using GroupPart = std::pair<TopicId, std::int32_t>;
using GroupParts = std::set<GroupPart>;

/// How many partitions each topic has.
using TopicSizes = std::map<TopicId, std::int32_t>;

/// A member who gets a share.
struct Claimant {
  std::string name;          // The order of names is that of shares.
  std::set<TopicId> topics;  // That it wants to have something of.
  GroupParts has{};          // Until then.
};

/// The same number of partitions to each, as far as their wishes allow that, and with as few moves
/// as that takes. One share for each claimant.
std::vector<GroupParts> share_evenly(const std::vector<Claimant>& claimants,
                                     const TopicSizes& sizes);

/// Of each topic a run of partitions to each who wants it: who have the same wishes get the same
/// numbers of topics of the same size.
std::vector<GroupParts> share_in_ranges(const std::vector<Claimant>& claimants,
                                        const TopicSizes& sizes);

}  // namespace stream
