#include "streams/model/state/participation.h"

#include <algorithm>
#include <vector>

namespace stream {
namespace {

void end_if_over(View& state, std::uint64_t producer) {
  TransactionRow& row = state.transactions.mutate(producer);
  if (!row.is_ending() || !row.streams.empty()) return;
  const bool commits = row.state == TransactionState::committing;
  row.state = commits ? TransactionState::committed : TransactionState::aborted;
  state.endings.erase(producer);
}

}  // namespace

void join_transaction(View& state, std::uint64_t producer, core::StreamId stream) {
  std::vector<core::StreamId>& streams = state.transactions.mutate(producer).streams;
  streams.insert(std::lower_bound(streams.begin(), streams.end(), stream), stream);
  state.participations.put(Participation{stream, producer}, Nothing{});
}

bool leave_transaction(View& state, std::uint64_t producer, core::StreamId stream) {
  if (!state.participations.erase(Participation{stream, producer})) return false;
  std::erase(state.transactions.mutate(producer).streams, stream);
  end_if_over(state, producer);
  return true;
}

void leave_transactions(View& state, core::StreamId stream) {
  for (;;) {
    const auto first = state.participations.from(Participation{.stream = stream});
    if (first == std::default_sentinel || (*first).key.stream != stream) return;
    const std::uint64_t producer = (*first).key.producer;
    leave_transaction(state, producer, stream);
  }
}

void decide_transaction(View& state, std::uint64_t producer, bool commits) {
  state.transactions.mutate(producer).state =
      commits ? TransactionState::committing : TransactionState::aborting;
  state.endings.put(producer, Nothing{});
  end_if_over(state, producer);
}

void abort_transactions_in(View& view, core::StreamId id) {
  auto at = view.participations.from(Participation{.stream = id});
  for (; at != std::default_sentinel && (*at).key.stream == id; ++at) {
    const std::uint64_t producer = (*at).key.producer;
    if (view.transactions.find(producer)->state != TransactionState::ongoing) continue;
    TransactionRow& row = view.transactions.mutate(producer);
    row.epoch += 1;
    row.before.reset();
    decide_transaction(view, producer, false);
  }
}

bool is_in_transaction(const View& view, core::StreamId stream) {
  const auto first = view.participations.from(Participation{.stream = stream});
  return first != std::default_sentinel && (*first).key.stream == stream;
}

}  // namespace stream
