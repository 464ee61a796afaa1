#include <algorithm>

#include "streams/kafka/kafka_service.h"
#include "streams/protocol/kafka/admin/log_dir_moves.h"

// How much there is of each partition that this node leads.

namespace drivers {
namespace {

std::int64_t stored_bytes(const stream::StreamRow& row) {
  std::uint64_t bytes = 0;
  for (const stream::Extent& extent : row.extents) bytes += extent.bytes;
  return static_cast<std::int64_t>(bytes);
}

}  // namespace

ports::Task<kafka::LogDirs> KafkaService::log_dirs(kafka::LogDirsRequest request) {
  const stream::ViewPtr now = view();
  const auto self = static_cast<std::int32_t>(raw(engine_.context().life.node));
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
      if (!is_wanted || leader_of(*now, *partition.row).id != self) continue;
      told.partitions.push_back({index, stored_bytes(*partition.row)});
    }
    if (!told.partitions.empty()) answer.topics.push_back(std::move(told));
  }
  co_return answer;
}

}  // namespace drivers
