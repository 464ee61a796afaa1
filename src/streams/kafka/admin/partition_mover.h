#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/protocol/kafka/admin/log_dir_moves.h"
#include "streams/protocol/kafka/admin/reassignments.h"

namespace drivers {

/// Serves reassignments and leader elections (see transfer_plan.h).
/// Every call first reads the command log to its end, so all nodes give the same response. Runs on
/// the logic thread.
class PartitionMover {
 public:
  explicit PartitionMover(const LocalNode& local) : local_(local) {}

  /// Returns when the transfers have started.
  ports::Task<kafka::PartitionResults> reassign(kafka::ReassignRequest request);
  ports::Task<kafka::PartitionResults> elect(kafka::ElectRequest request);

  /// Changes nothing, because a node has one log directory.
  ports::Task<kafka::PartitionResults> confirm_log_dirs(std::vector<kafka::LogDirMove> moves);

  /// Lists the pending transfers of partitions, including those that Kafka clients did not start.
  ports::Task<kafka::Reassignments> list(kafka::ListReassignmentsRequest request);

 private:
  class Batch;
  struct Refusal {
    kafka::ErrorCode error;
    std::string message;
  };

  ports::Task<std::optional<Refusal>> sync();
  ports::Task<std::optional<Refusal>> admit_change(std::size_t partitions);
  ports::Task<std::vector<kafka::TopicPartitions>> all_partitions(stream::ViewPtr view);
  ports::Task<std::vector<kafka::Reassignments::Topic>> list_all();

  const LocalNode& local_;
};

}  // namespace drivers
