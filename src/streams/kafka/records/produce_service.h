#pragma once

#include <memory>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/kafka/kafka_options.h"
#include "streams/kafka/records/request_waits.h"
#include "streams/kafka/topics/batch_preparer.h"

namespace drivers {

/// Appends produced batches to their partitions.
class ProduceService {
 public:
  ProduceService(Engine& engine, RequestWaits& waits, const KafkaOptions& options)
      : engine_(engine),
        waits_(waits),
        max_batch_(options.max_batch),
        preparer_(engine.executor(), options.workers) {}

  /// Appends the batches concurrently, and returns when each is durable or has failed.
  ports::Task<kafka::ProduceAnswer> produce(std::vector<ProducedBatch> batches);

 private:
  struct Producing;
  ports::Task<void> produce_one(ProducedBatch batch, std::size_t index,
                                std::shared_ptr<Producing> all);
  ports::Task<kafka::ProduceAnswer::Partition> append(ProducedBatch batch);

  Engine& engine_;
  RequestWaits& waits_;
  const std::size_t max_batch_;
  BatchPreparer preparer_;
};

}  // namespace drivers
