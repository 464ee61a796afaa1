#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "streams/protocol/kafka/admin/limits.h"
#include "streams/protocol/kafka/metadata.h"

namespace kafka {

// DescribeTopicPartitions.

/// The first partition of a page.
struct TopicCursor {
  std::string topic;
  std::int32_t partition = 0;
  bool operator==(const TopicCursor&) const = default;
};

struct TopicPageRequest {
  std::vector<std::string> topics;  // Empty: all topics.
  std::int32_t partition_limit = kMaxPagePartitions;
  std::optional<TopicCursor> cursor;
  /// Set by the server: whether the client may see a topic.
  std::function<bool(const std::string&)> is_visible = [](const std::string&) { return true; };
};
core::Result<TopicPageRequest> read_topic_page(std::string_view body, const RequestHeader& header);

struct TopicPage {
  std::vector<MetadataAnswer::Topic> topics;
  std::optional<TopicCursor> next;  // Empty on the last page.
  /// By topic name, how often the in-sync replicas list the leader, if more than once.
  std::map<std::string, std::size_t> in_sync_counts{};
};
void write_topic_page(Writer& out, const TopicPage& page);

}  // namespace kafka
