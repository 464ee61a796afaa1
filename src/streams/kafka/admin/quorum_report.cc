#include "streams/kafka/admin/quorum_report.h"

#include <algorithm>
#include <utility>

#include "streams/kafka/partition_leaders.h"

namespace drivers {
namespace {

kafka::Quorum::Partition command_log_partition(const stream::View& view, core::Life self,
                                               core::WallMs now_ms) {
  kafka::Quorum::Partition log;
  log.leader = static_cast<std::int32_t>(raw(self.node));
  log.leader_epoch = static_cast<std::int32_t>(raw(self.epoch));
  log.high_watermark = static_cast<std::int64_t>(raw(view.applied));
  for (const auto& [id, row] : view.nodes.rows) {
    if (id == self.node) {
      log.voters.push_back({log.leader, log.high_watermark, now_ms});
    } else if (!row.fenced) {
      // The node had applied at least this entry when it sent its last heartbeat.
      const auto applied = static_cast<std::int64_t>(raw(std::min(row.used, view.applied)));
      log.voters.push_back({static_cast<std::int32_t>(raw(id)), applied});
    }
  }
  return log;
}

}  // namespace

kafka::Quorum report_quorum(const stream::View& view, core::Life self, core::WallMs now_ms,
                            const kafka::QuorumRequest& request) {
  const kafka::TopicPartitions metadata_log{"__cluster_metadata", {0}};
  kafka::Quorum quorum;
  if (request.topics.size() == 1 && request.topics.front() == metadata_log) {
    quorum.topics.push_back({metadata_log.name, {command_log_partition(view, self, now_ms)}});
    quorum.nodes = kafka_brokers(view);
    return quorum;
  }
  for (const kafka::TopicPartitions& wanted : request.topics) {
    kafka::Quorum::Topic topic{wanted.name, {}};
    for (const std::int32_t index : wanted.partitions) {
      topic.partitions.push_back({index, kafka::ErrorCode::unknown_topic_or_partition});
    }
    quorum.topics.push_back(std::move(topic));
  }
  return quorum;
}

}  // namespace drivers
