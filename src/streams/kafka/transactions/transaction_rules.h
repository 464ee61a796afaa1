#pragma once

#include <cstdint>

#include "streams/model/state/view.h"
#include "streams/protocol/kafka/errors.h"
#include "streams/protocol/kafka/transactions/transactions.h"

namespace drivers {

// What a producer with a transactional id may do, by what the command log knows: Kafka's rules for
// version 1 of its transactions. Nothing here changes anything.

/// What is done about a request.
enum class TransactionAction : std::uint8_t {
  answer,   // Nothing: `error` is the answer.
  propose,  // Ask the log for it.
  wait,     // The last transaction is not over yet, and will be soon.
  abort,    // End the transaction that is open under that name, and then wait.
};

struct TransactionVerdict {
  TransactionAction action = TransactionAction::answer;
  kafka::ErrorCode error = kafka::ErrorCode::none;
  bool operator==(const TransactionVerdict&) const = default;
};

/// The row of that name, and the producer's id; null: there is none.
const stream::TransactionRow* find_producer(const stream::View& view, const std::string& name,
                                            std::uint64_t& id);

/// A producer wants an id, or the next epoch of the one it has. answer, without an error: it got it
/// before, and asks again.
TransactionVerdict judge_beginning(const stream::View& view,
                                   const kafka::TransactionalProducer& producer);

/// A producer wants to write to these streams, in ascending order.
TransactionVerdict judge_joining(const stream::View& view,
                                 const kafka::TransactionalProducer& producer,
                                 const std::vector<core::StreamId>& streams);

/// A producer says how its transaction ends.
TransactionVerdict judge_ending(const stream::View& view,
                                const kafka::TransactionalProducer& producer, bool commits);

/// Kafka's name of a state.
const char* name_of(stream::TransactionState state);

}  // namespace drivers
