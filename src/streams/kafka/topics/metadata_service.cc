#include "streams/kafka/topics/metadata_service.h"

#include <algorithm>
#include <utility>

#include "base/core/identity.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/topic.h"
#include "streams/protocol/kafka/admin/log_dir_moves.h"

namespace drivers {

using kafka::ErrorCode;
using kafka::MetadataAnswer;
using kafka::TopicOutcome;

namespace {

std::int64_t stored_bytes(const stream::StreamRow& row) {
  std::uint64_t bytes = 0;
  for (const stream::Extent& extent : row.extents) bytes += extent.bytes;
  return static_cast<std::int64_t>(bytes);
}

/// Returns `self` if it is among `brokers`, else the first broker; -1 if there is none.
std::int32_t nearest_of(const std::vector<kafka::Broker>& brokers, core::NodeId self) {
  const auto id = static_cast<std::int32_t>(raw(self));
  const bool is_listed = std::any_of(brokers.begin(), brokers.end(),
                                     [id](const kafka::Broker& one) { return one.id == id; });
  if (is_listed) return id;
  return brokers.empty() ? -1 : brokers.front().id;
}

}  // namespace

MetadataAnswer::Topic MetadataService::describe(const stream::View& view,
                                                const std::string& topic) const {
  MetadataAnswer::Topic told;
  told.name = topic;
  if (const auto id = stream::id_of_topic(view, topic)) told.id = {id->first, id->second};
  for (const stream::Partition& partition : stream::partitions_of(view, topic)) {
    const kafka::Leader leader = reported_leader(view, *partition.row);
    MetadataAnswer::Partition one;
    one.index = static_cast<std::int32_t>(told.partitions.size());
    one.leader = leader.id;
    one.leader_epoch = leader.epoch;
    if (one.leader < 0) one.error = ErrorCode::leader_not_available;
    told.partitions.push_back(one);
  }
  if (told.partitions.empty()) told.error = ErrorCode::unknown_topic_or_partition;
  return told;
}

MetadataAnswer MetadataService::head(const stream::View& view) const {
  MetadataAnswer answer;
  answer.brokers = kafka_brokers(view);
  answer.cluster_id = core::text_of(view.nodes.cluster.identity);
  // Any node does what a controller does; the one that is asked, so that nobody has to go
  // elsewhere.
  answer.controller = nearest_of(answer.brokers, engine_.life().node);
  return answer;
}

ports::Task<MetadataAnswer::Topic> MetadataService::describe_or_create(std::string topic,
                                                                       bool may_create) {
  MetadataAnswer::Topic told = describe(*engine_.view(), topic);
  if (told.error == ErrorCode::none) co_return told;
  if (!stream::is_topic_name(topic)) {
    told.error = ErrorCode::invalid_topic;
    co_return told;
  }
  if (!may_create || !options_.creates_topics || stream::is_kafka_internal(topic)) co_return told;
  TopicOutcome outcome;
  stream::TopicSettings none;
  co_await topics_.make_partitions(topic, 0, options_.default_partitions, std::move(none), outcome);
  told = describe(*engine_.view(), topic);
  const bool may_retry = outcome.error == ErrorCode::request_timed_out ||
                         outcome.error == ErrorCode::not_leader_or_follower;
  if (told.error != ErrorCode::none && may_retry) {
    told.error = ErrorCode::leader_not_available;  // Not now: ask again.
  }
  co_return told;
}

ports::Task<MetadataAnswer> MetadataService::metadata(kafka::MetadataRequest request) {
  MetadataAnswer answer;
  const stream::ViewPtr before = engine_.view();
  if (!request.topics) {
    for (const std::string& topic : stream::topics(*before)) {
      answer.topics.push_back(describe(*before, topic));
    }
  } else {
    for (const auto& wanted : *request.topics) {
      std::optional<std::string> name = wanted.name;
      if (!name) name = stream::topic_with_id(*engine_.view(), {wanted.id.high, wanted.id.low});
      if (!name) {
        MetadataAnswer::Topic unknown;
        unknown.error = ErrorCode::unknown_topic_id;
        unknown.id = wanted.id;
        answer.topics.push_back(std::move(unknown));
        continue;
      }
      const bool may_create = request.may_create && wanted.may_create;
      answer.topics.push_back(co_await describe_or_create(*name, may_create));
    }
  }
  // Creating a topic takes time. Leaders and brokers must come from one view, or a leader could be
  // a node that was fenced meanwhile.
  const stream::ViewPtr now = engine_.view();
  for (MetadataAnswer::Topic& topic : answer.topics) {
    if (now != before && topic.error == ErrorCode::none) topic = describe(*now, *topic.name);
  }
  MetadataAnswer whole = head(*now);
  whole.topics = std::move(answer.topics);
  co_return whole;
}

ports::Task<MetadataAnswer> MetadataService::describe_cluster(kafka::DescribeClusterRequest) {
  co_return head(*engine_.view());
}

ports::Task<kafka::LogDirs> MetadataService::log_dirs(kafka::LogDirsRequest request) {
  const stream::ViewPtr now = engine_.view();
  const auto self = static_cast<std::int32_t>(raw(engine_.life().node));
  if (!request.topics) {
    request.topics.emplace();
    for (const std::string& topic : stream::topics(*now)) request.topics->push_back({topic, {}});
  }
  kafka::LogDirs answer{std::string(kafka::kLogDirectory), {}};
  for (const kafka::TopicPartitions& wanted : *request.topics) {
    kafka::LogDirs::Topic told{wanted.name, {}};
    std::int32_t index = -1;
    for (const stream::Partition& partition : stream::partitions_of(*now, wanted.name)) {
      ++index;
      const bool is_wanted =
          wanted.partitions.empty() ||
          std::count(wanted.partitions.begin(), wanted.partitions.end(), index) > 0;
      if (!is_wanted || serving_leader(*now, *partition.row).id != self) continue;
      told.partitions.push_back({index, stored_bytes(*partition.row)});
    }
    if (!told.partitions.empty()) answer.topics.push_back(std::move(told));
  }
  co_return answer;
}

}  // namespace drivers
