#include "streams/kafka/transactions/transaction_rules.h"

#include <algorithm>

namespace drivers {

using kafka::ErrorCode;
using stream::TransactionRow;
using stream::TransactionState;

namespace {

TransactionVerdict refuse(ErrorCode error) {
  return {.action = TransactionAction::answer, .error = error};
}

/// Whether it is the producer that has that name now: none, or why not.
ErrorCode check_producer(const TransactionRow* row, std::uint64_t id,
                         const kafka::TransactionalProducer& producer) {
  if (row == nullptr || static_cast<std::int64_t>(id) != producer.id) {
    return ErrorCode::invalid_producer_id_mapping;
  }
  const bool is_it = static_cast<std::int64_t>(row->epoch) == producer.epoch;
  return is_it ? ErrorCode::none : ErrorCode::producer_fenced;
}

}  // namespace

const TransactionRow* find_producer(const stream::View& view, const std::string& name,
                                    std::uint64_t& id) {
  const std::uint64_t* known = view.producers.find(name);
  if (known == nullptr) return nullptr;
  id = *known;
  return view.transactions.find(id);
}

TransactionVerdict judge_beginning(const stream::View& view,
                                   const kafka::TransactionalProducer& producer) {
  std::uint64_t id = 0;
  const TransactionRow* row = find_producer(view, producer.transactional_id, id);
  if (row == nullptr) return {.action = TransactionAction::propose};
  const bool says_who = producer.id >= 0;
  if (says_who && check_producer(row, id, producer) != ErrorCode::none) {
    const bool is_repeat = static_cast<std::int64_t>(id) == producer.id && row->before &&
                           static_cast<std::int64_t>(*row->before) == producer.epoch;
    return refuse(is_repeat ? ErrorCode::none : ErrorCode::producer_fenced);
  }
  if (row->is_ending()) return {.action = TransactionAction::wait};
  const bool is_open = row->state == TransactionState::ongoing;
  return {.action = is_open ? TransactionAction::abort : TransactionAction::propose};
}

TransactionVerdict judge_joining(const stream::View& view,
                                 const kafka::TransactionalProducer& producer,
                                 const std::vector<core::StreamId>& streams) {
  std::uint64_t id = 0;
  const TransactionRow* row = find_producer(view, producer.transactional_id, id);
  const ErrorCode error = check_producer(row, id, producer);
  if (error != ErrorCode::none) return refuse(error);
  if (row->is_ending()) return {.action = TransactionAction::wait};
  const bool is_known =
      row->state == TransactionState::ongoing &&
      std::includes(row->streams.begin(), row->streams.end(), streams.begin(), streams.end());
  return {.action = is_known ? TransactionAction::answer : TransactionAction::propose};
}

TransactionVerdict judge_ending(const stream::View& view,
                                const kafka::TransactionalProducer& producer, bool commits) {
  std::uint64_t id = 0;
  const TransactionRow* row = find_producer(view, producer.transactional_id, id);
  const ErrorCode error = check_producer(row, id, producer);
  if (error != ErrorCode::none) return refuse(error);
  switch (row->state) {
    case TransactionState::none: return refuse(ErrorCode::invalid_txn_state);
    case TransactionState::ongoing: return {.action = TransactionAction::propose};
    // It is decided for good, so who asks again may go on, as who asked first.
    case TransactionState::committing:
    case TransactionState::committed:
      return refuse(commits ? ErrorCode::none : ErrorCode::invalid_txn_state);
    case TransactionState::aborting:
    case TransactionState::aborted:
      return refuse(commits ? ErrorCode::invalid_txn_state : ErrorCode::none);
  }
  return refuse(ErrorCode::invalid_txn_state);
}

const char* name_of(TransactionState state) {
  switch (state) {
    case TransactionState::none: return "Empty";
    case TransactionState::ongoing: return "Ongoing";
    case TransactionState::committing: return "PrepareCommit";
    case TransactionState::aborting: return "PrepareAbort";
    case TransactionState::committed: return "CompleteCommit";
    case TransactionState::aborted: return "CompleteAbort";
  }
  return "Empty";
}

}  // namespace drivers
