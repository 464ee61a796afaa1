#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/engine/context.h"
#include "streams/kafka/kafka_judge.h"
#include "streams/protocol/kafka/admin/log_dir_moves.h"
#include "streams/protocol/kafka/admin/reassignments.h"

namespace drivers {

/// Serves reassignments and leader elections (see transfer_plan.h), and checks their permissions.
/// Every call first reads the command log to its end, so all nodes give the same response. Runs on
/// the logic thread. A sender must outlive its call.
class PartitionMover {
 public:
  explicit PartitionMover(EngineContext& context) : context_(context) {}

  /// Returns when the transfers have started.
  ports::Task<kafka::PartitionResults> reassign(const KafkaSender* sender,
                                                kafka::ReassignRequest request);
  ports::Task<kafka::PartitionResults> elect(const KafkaSender* sender,
                                             kafka::ElectRequest request);

  /// Changes nothing, because a node has one log directory.
  ports::Task<kafka::PartitionResults> confirm_log_dirs(const KafkaSender* sender,
                                                        std::vector<kafka::LogDirMove> moves);

  /// Lists the pending transfers of partitions, including those that Kafka clients did not start.
  ports::Task<kafka::Reassignments> list(const KafkaSender* sender,
                                         kafka::ListReassignmentsRequest request);

 private:
  class Batch;
  struct Refusal {
    kafka::ErrorCode error;
    std::string message;
  };

  ports::Task<std::optional<Refusal>> sync();
  ports::Task<std::optional<Refusal>> admit_change(const KafkaSender* sender,
                                                   std::size_t partitions);
  ports::Task<std::vector<kafka::TopicPartitions>> all_partitions(stream::ViewPtr view);
  ports::Task<std::vector<kafka::Reassignments::Topic>> list_all(const KafkaSender* sender);

  EngineContext& context_;
};

}  // namespace drivers
