#include "streams/model/plan/transaction_plan.h"

#include <algorithm>
#include <utility>

#include "streams/model/record/record_batch.h"
#include "streams/model/topic.h"

namespace stream {
namespace {

Marker marker_of(std::uint64_t producer, const TransactionRow& row) {
  return {static_cast<std::int64_t>(producer), static_cast<std::int16_t>(row.epoch),
          row.state == TransactionState::committing};
}

}  // namespace

Standing standing_of(const View& view, core::StreamId stream, std::string_view batch) {
  if (!is_transactional(batch)) return Standing::none;
  const auto header = peek_batch(batch);
  if (!header) return Standing::outsider;
  const auto producer = static_cast<std::uint64_t>(header->producer);
  const TransactionRow* row = view.transactions.find(producer);
  if (row == nullptr) return Standing::outsider;
  if (header->producer_epoch < static_cast<std::int64_t>(row->epoch)) return Standing::fenced;
  const bool has_part = row->state == TransactionState::ongoing &&
                        header->producer_epoch == static_cast<std::int64_t>(row->epoch) &&
                        view.participations.contains(Participation{stream, producer});
  return has_part ? Standing::none : Standing::outsider;
}

std::vector<MarkerDebt> plan_markers(const View& view, core::Life life, MarkerKind kind,
                                     std::size_t most) {
  std::vector<MarkerDebt> debts;
  for (const auto& [id, nothing] : view.endings) {
    const TransactionRow& row = *view.transactions.find(id);
    for (const core::StreamId stream : row.streams) {
      const StreamRow& owned = *view.find(stream);
      // One that is handed over gets it from its next owner.
      if (owned.owner != life || owned.transfer) continue;
      if (is_group_stream(owned.name) != (kind == MarkerKind::groups)) continue;
      if (debts.size() == most) return debts;
      debts.push_back({stream, row.number, marker_of(id, row)});
    }
  }
  return debts;
}

bool is_owed(const View& view, core::StreamId stream, const Marker& marker) {
  const auto producer = static_cast<std::uint64_t>(marker.producer);
  const TransactionRow* row = view.transactions.find(producer);
  return row != nullptr && row->is_ending() && marker_of(producer, *row) == marker &&
         view.participations.contains(Participation{stream, producer});
}

std::vector<EndTransaction> TransactionClock::look(const View& view, core::Life life,
                                                   core::Time now, std::uint64_t& from,
                                                   std::size_t most) {
  std::vector<EndTransaction> late;
  auto seen = seen_.lower_bound(from);
  auto at = view.transactions.from(from);
  for (std::size_t looks = 0; at != std::default_sentinel && looks < most; ++at, ++looks) {
    const auto [id, row] = *at;
    while (seen != seen_.end() && seen->first < id) seen = seen_.erase(seen);  // It is forgotten.
    const bool is_seen = seen != seen_.end() && seen->first == id;
    if (row.state != TransactionState::ongoing) {
      if (is_seen) seen = seen_.erase(seen);
      continue;
    }
    if (!is_seen) seen = seen_.emplace_hint(seen, id, Seen{row.number, now});
    if (seen->second.number != row.number) seen->second = Seen{row.number, now};
    const core::Time since = (seen++)->second.since;
    if (now - since < std::chrono::milliseconds(row.timeout_ms)) continue;
    late.push_back({.life = life,
                    .producer = id,
                    .epoch = row.epoch,
                    .number = row.number,
                    .commits = false,
                    .fences = true});
  }
  from = at == std::default_sentinel ? kNoMoreProducers : (*at).key;
  seen_.erase(seen, from == kNoMoreProducers ? seen_.end() : seen_.lower_bound(from));
  return late;
}

std::vector<std::uint64_t> idle_producers(const View& view, core::WallMs used_ms,
                                          std::uint64_t from, std::size_t most) {
  std::vector<std::uint64_t> found;
  auto at = view.transactions.from(from);
  for (std::size_t looks = 0; at != std::default_sentinel && looks < most; ++at, ++looks) {
    const auto [id, row] = *at;
    const bool is_over = row.state != TransactionState::ongoing && !row.is_ending();
    if (is_over && row.used_ms <= used_ms) found.push_back(id);
  }
  return found;
}

}  // namespace stream
