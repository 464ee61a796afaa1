#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/model/topic.h"

namespace stream {

// What the members of a group want to consume, and what there is of it.

/// All topics whose whole name matches an expression of RE2.
struct TopicPattern {
  std::string text{};  // Empty: none.
  /// Nobody finds by a pattern what it may not read: names begin with one of these.
  std::vector<std::string> prefixes{""};
  auto operator<=>(const TopicPattern&) const = default;
};

/// invalid: it is no such expression, and why.
core::Result<void> check_pattern(const std::string& text);

struct TopicWishes {
  std::set<std::string> names{};
  std::set<TopicPattern> patterns{};
};

struct TopicShape {
  TopicId id{};
  std::int32_t partitions = 0;
  bool operator==(const TopicShape&) const = default;
};

struct FoundTopics {
  std::map<std::string, TopicShape> shapes{};  // Of those that are there.
  std::map<TopicPattern, std::vector<std::string>> matches{};
  bool operator==(const FoundTopics&) const = default;
};

FoundTopics find_topics(const View& view, const TopicWishes& wishes);

}  // namespace stream
