#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

// How streams and Kafka's topics are one (docs/reference/kafka.md): partition 3 of the topic
// `orders` is the stream `orders/3`. Its partitions are as many as there are streams `orders/0`,
// `orders/1` ... without a gap. If there is no `orders/0`, the stream `orders` is the only
// partition of the topic `orders`. So each side sees what the other makes, and no state says it
// twice.

inline constexpr std::size_t kMaxTopicName = 249;
inline constexpr std::int32_t kMaxPartitions = 10'000;
/// The streams below this are the coordinators' of groups
/// (docs/internals/formats/consumer-groups.md), and no topic.
inline constexpr std::string_view kGroupStreams = "__groups";
bool is_group_stream(std::string_view name);

/// 1 to 249 of [a-zA-Z0-9._-], and neither `.` nor `..`: what Kafka allows. Names that this server
/// keeps for itself are none: whoever made a topic of `__groups` would have its settings for
/// groups.
bool is_topic_name(std::string_view name);

/// Returns whether Kafka uses this name for an internal topic, such as `__consumer_offsets`. Such a
/// topic is never auto-created: a tool that probes for it would take the empty topic for Kafka's.
bool is_kafka_internal(std::string_view topic);

/// Whether the stream belongs to the server, or to a topic that is_kafka_internal().
bool is_internal_stream(std::string_view name);

/// The stream that a new partition is.
std::string partition_name(std::string_view topic, std::int32_t index);

struct Partition {
  core::StreamId id{};
  const StreamRow* row = nullptr;  // Into the view.
};

/// All of a topic, by index; none: there is no such topic.
std::vector<Partition> partitions_of(const View& view, std::string_view topic);

/// One of them; `row` is null if there is none.
Partition partition_of(const View& view, std::string_view topic, std::int32_t index);

/// The topic that a stream is a partition of, by its name; none: of no topic.
std::optional<std::string> topic_of(const View& view, const StreamRow& row);

/// What was set of a topic; null: nothing.
const TopicSettings* settings_of(const View& view, std::string_view topic);

/// Every topic, in order.
std::vector<std::string> topics(const View& view);

/// A topic's id, as two halves, is that of its first partition: another one each time that it is
/// made.
using TopicId = std::pair<std::uint64_t, std::uint64_t>;
std::optional<TopicId> id_of_topic(const View& view, std::string_view topic);
std::optional<std::string> topic_with_id(const View& view, TopicId id);

}  // namespace stream
