#pragma once

#include <cstdint>

#include "streams/engine/engine.h"
#include "streams/protocol/kafka/transactions/producer_id.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"

namespace drivers {

/// Assigns IDs to idempotent producers, and describes the producers of partitions.
class ProducerService {
 public:
  explicit ProducerService(Engine& engine) : engine_(engine) {}

  /// Returns an unused ID for a producer that has no transactional ID.
  ports::Task<kafka::ProducerIdAnswer> producer_id();
  /// Reserves IDs unless some are left, so that producers can start in a command log outage.
  ports::Task<core::Result<void>> reserve_producer_ids();
  ports::Task<kafka::DescribedProducers> describe_producers(
      kafka::DescribeProducersRequest request);

 private:
  ports::Task<kafka::DescribedProducers::Partition> describe_partition(std::string topic,
                                                                       std::int32_t index);

  Engine& engine_;
  std::uint64_t next_producer_ = 0;  // The reserved IDs are [next_producer_, last_producer_).
  std::uint64_t last_producer_ = 0;
};

}  // namespace drivers
