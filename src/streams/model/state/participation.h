#pragma once

#include "streams/model/state/view.h"

namespace stream {

// Which streams have a part in whose transaction. Every change of a TransactionRow's `streams` goes
// through here, so that View::participations and View::endings agree with the rows.

/// The stream is not among them yet.
void join_transaction(View& state, std::uint64_t producer, core::StreamId stream);

/// The stream's part is over: it has its marker, or is deleted. With the last one a transaction
/// that is decided is over. False: it had none.
bool leave_transaction(View& state, std::uint64_t producer, core::StreamId stream);

/// The same for all transactions that it has a part in.
void leave_transactions(View& state, core::StreamId stream);

/// The producer's transaction ends so. Over at once if no stream has a part in it.
void decide_transaction(View& state, std::uint64_t producer, bool commits);

/// Aborts the undecided transactions in which the stream takes part, and fences their producers.
void abort_transactions_in(View& view, core::StreamId id);

/// Whether records of the stream may be of a transaction that is not over.
bool is_in_transaction(const View& view, core::StreamId stream);

}  // namespace stream
