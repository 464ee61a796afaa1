#pragma once

#include <map>
#include <string>

#include "base/core/random.h"
#include "streams/cli/verify/kafka/topic_client.h"
#include "streams/cli/verify/kafka/topic_run.h"

namespace app::verify {

/// A producer that writes to partitions by lot, one request after the other. Those with even
/// numbers are idempotent; the others write in transactions, of which they abort a quarter.
class TopicWriter {
 public:
  TopicWriter(TopicRun& run, TopicClient client, std::uint32_t number);

  const std::string& name() const { return name_; }

  /// Until writing ends. Errors are TopicClient's.
  ports::Task<core::Result<void>> write();

 private:
  ports::Task<core::Result<void>> begin_epoch();
  ports::Task<core::Result<void>> write_transaction(std::string transaction);
  ports::Task<core::Result<void>> write_batch(std::int32_t partition, std::string transaction);
  std::string frame(const std::vector<TopicRecord>& records, std::int32_t sequence) const;
  std::int32_t draw_partition();
  bool has_transactions() const { return !producer_.transactional_id.empty(); }

  TopicRun& run_;
  TopicClient client_;
  const std::string name_;
  core::Random random_;
  kafka::TransactionalProducer producer_;
  std::map<std::int32_t, std::int32_t> sequences_;  // The next one of each partition.
  std::uint64_t records_ = 0;
};

}  // namespace app::verify
