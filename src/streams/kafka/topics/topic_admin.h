#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/kafka/configs/config_admin.h"
#include "streams/protocol/kafka/topics.h"

namespace drivers {

/// Creates, grows, trims and deletes topics.
class TopicAdmin {
 public:
  TopicAdmin(Engine& engine, ConfigAdmin& configs, std::int32_t default_partitions)
      : engine_(engine), configs_(configs), default_partitions_(default_partitions) {}

  ports::Task<std::vector<kafka::TopicOutcome>> create_topics(kafka::CreateTopicsRequest request);
  ports::Task<std::vector<kafka::TopicOutcome>> delete_topics(kafka::DeleteTopicsRequest request);
  ports::Task<std::vector<kafka::TopicOutcome>> create_partitions(
      kafka::CreatePartitionsRequest request);
  ports::Task<kafka::DeleteRecordsAnswer> delete_records(kafka::DeleteRecordsRequest request);

  /// Creates the partitions [from, upto) without validation. Reports a failure in `outcome`.
  ports::Task<void> make_partitions(std::string topic, std::int32_t from, std::int32_t upto,
                                    stream::TopicSettings settings, kafka::TopicOutcome& outcome);

 private:
  ports::Task<kafka::DeleteRecordsAnswer::Partition> trim_partition(
      std::string topic, kafka::DeleteRecordsRequest::Partition wanted);
  ports::Task<void> create_one(kafka::CreateTopicsRequest::Topic topic, bool validate_only,
                               kafka::TopicOutcome& outcome);
  std::string obstacle(const std::string& topic, std::int32_t from, std::int32_t upto) const;

  Engine& engine_;
  ConfigAdmin& configs_;
  const std::int32_t default_partitions_;
};

}  // namespace drivers
