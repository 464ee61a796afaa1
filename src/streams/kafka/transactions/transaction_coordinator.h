#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_options.h"
#include "streams/kafka/transactions/transaction_rules.h"
#include "streams/protocol/kafka/transactions/producer_id.h"
#include "streams/protocol/kafka/transactions/transaction_admin.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace drivers {

/// Transactions of Kafka's producers. All there is to know of them is in the command log, so every
/// node answers for each of them, and none has to go on where another one ended
/// (docs/internals/kafka.md). The markers are written by the owners of the streams:
/// TransactionKeeper.
///
/// Lives on the logic thread; outlives its callers.
class TransactionCoordinator {
 public:
  TransactionCoordinator(Engine& engine, GroupCoordinator& groups,
                         core::Time max_timeout = kDefaultMaxTransactionTimeout)
      : engine_(engine), groups_(groups), max_timeout_(max_timeout) {}

  /// Who is to be asked: each name has its node, as long as the nodes stay the same.
  ports::Task<std::vector<kafka::Coordinator>> find(kafka::FindCoordinatorRequest request);

  ports::Task<kafka::ProducerIdAnswer> begin(kafka::ProducerIdRequest request);
  ports::Task<std::vector<kafka::OffsetCommitAnswer::Topic>> join(
      kafka::AddPartitionsRequest request);
  ports::Task<kafka::ErrorCode> join_offsets(kafka::AddOffsetsRequest request);
  ports::Task<kafka::ErrorCode> end(kafka::EndTransactionRequest request);

  ports::Task<std::vector<kafka::DescribedTransaction>> describe(kafka::TransactionNames request);
  ports::Task<kafka::ListedTransactions> list(kafka::ListTransactionsRequest request);

 private:
  ports::Task<kafka::ErrorCode> once_durable();
  ports::Task<kafka::ProducerIdAnswer> once_durable(kafka::ProducerIdAnswer answer);
  stream::ViewPtr view() const { return engine_.view(); }
  bool is_served() const;
  kafka::ErrorCode check(const kafka::ProducerIdRequest& request) const;
  stream::Command next_step(const stream::View& view, const kafka::ProducerIdRequest& request);
  ports::Task<kafka::ErrorCode> join_streams(kafka::TransactionalProducer producer,
                                             std::vector<core::StreamId> streams);
  /// Returns when the view is newer than `seen`. False: it is too late.
  ports::Task<bool> wait_for_news(core::Index seen, core::Time deadline);

  Engine& engine_;
  GroupCoordinator& groups_;
  const core::Time max_timeout_;
};

}  // namespace drivers
