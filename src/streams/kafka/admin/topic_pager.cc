#include "streams/kafka/admin/topic_pager.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/number.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/sasl.h"

namespace drivers {
namespace {

// Bounds the size of a response. Kafka clusters rarely have more than five replicas.
constexpr std::size_t kMaxInSyncCount = 16;

/// kafka-topics reports a partition whose in-sync list is not longer than min.insync.replicas. The
/// setting has no effect here, but it must read back unchanged, so the list repeats the leader.
std::size_t in_sync_count(const stream::TopicSettings* settings) {
  if (settings == nullptr) return 1;
  const auto found = settings->find("min.insync.replicas");
  if (found == settings->end()) return 1;
  const std::size_t minimum = core::parse_number<std::size_t>(found->second).value_or(1);
  return minimum > 1 ? std::min(minimum + 1, kMaxInSyncCount) : 1;
}

}  // namespace

bool has_valid_cursor(const kafka::TopicPageRequest& request) {
  if (!request.cursor) return true;
  const std::vector<std::string>& topics = request.topics;
  return request.cursor->partition >= 0 &&
         (topics.empty() ||
          std::find(topics.begin(), topics.end(), request.cursor->topic) != topics.end());
}

TopicPager::TopicPager(const stream::View& view, const kafka::TopicPageRequest& request)
    : view_(view),
      is_visible_(request.is_visible),
      start_(request.cursor.value_or(kafka::TopicCursor{})),
      remaining_(static_cast<std::size_t>(
          std::clamp(request.partition_limit, 1, kafka::kMaxPagePartitions))) {}

std::size_t TopicPager::add(const std::string& topic) {
  // As in Kafka, a page has only the denied topics that precede its end.
  if (topic < start_.topic || page_.next) return 0;
  if (!is_visible_(topic)) {
    denied_.push_back(topic);
    return 0;
  }
  if (remaining_ > 0) return describe(topic);
  page_.next = kafka::TopicCursor{topic, 0};
  return 0;
}

std::size_t TopicPager::describe(const std::string& topic) {
  kafka::MetadataAnswer::Topic& described = page_.topics.emplace_back();
  described.name = topic;
  const auto id = stream::id_of_topic(view_, topic);
  if (!id) {
    described.error = stream::is_topic_name(topic) ? kafka::ErrorCode::unknown_topic_or_partition
                                                   : kafka::ErrorCode::invalid_topic;
    return 1;
  }
  described.id = {id->first, id->second};
  if (const std::size_t count = in_sync_count(stream::settings_of(view_, topic)); count > 1) {
    page_.in_sync_counts[topic] = count;
  }
  const std::vector<stream::Partition> partitions = stream::partitions_of(view_, topic);
  std::size_t index = topic == start_.topic ? static_cast<std::size_t>(start_.partition) : 0;
  for (; index < partitions.size() && remaining_ > 0; ++index, --remaining_) {
    const kafka::Leader leader = reported_leader(view_, *partitions[index].row);
    described.partitions.push_back({.index = static_cast<std::int32_t>(index),
                                    .leader = leader.id,
                                    .leader_epoch = leader.epoch});
  }
  if (index < partitions.size()) {
    page_.next = kafka::TopicCursor{topic, static_cast<std::int32_t>(index)};
  }
  return partitions.size();
}

kafka::TopicPage TopicPager::take() {
  for (std::string& topic : denied_) {
    kafka::MetadataAnswer::Topic& described = page_.topics.emplace_back();
    described.name = std::move(topic);
    described.error = kafka::kTopicDenied;
  }
  return std::move(page_);
}

}  // namespace drivers
