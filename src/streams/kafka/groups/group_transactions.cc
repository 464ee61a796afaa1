#include <algorithm>
#include <utility>

#include "streams/kafka/groups/group_commits.h"
#include "streams/model/state/participation.h"
#include "streams/model/topic.h"

// Positions that are part of a producer's transaction: the group's internal stream has a part in
// it, as partitions have, and what ends it is a record of its own.

namespace drivers {

using kafka::ErrorCode;

/// Whether the producer may commit positions here, by what this node knows.
ErrorCode GroupCommits::standing_of(const GroupShard& shard,
                                    const kafka::TransactionalProducer& who) const {
  const stream::ViewPtr view = engine_.view();
  const core::StreamId* stream = view->names.find(shard.stream);
  const auto producer = static_cast<std::uint64_t>(who.id);
  const stream::TransactionRow* row = view->transactions.find(producer);
  if (row == nullptr || row->name != who.transactional_id || stream == nullptr) {
    return ErrorCode::invalid_producer_id_mapping;
  }
  if (static_cast<std::int64_t>(row->epoch) != who.epoch) return ErrorCode::invalid_producer_epoch;
  const bool has_part = row->state == stream::TransactionState::ongoing &&
                        view->participations.contains(stream::Participation{*stream, producer});
  return has_part ? ErrorCode::none : ErrorCode::invalid_txn_state;
}

ports::Task<kafka::OffsetCommitAnswer> GroupCommits::commit_in_transaction(
    kafka::TransactionOffsetsRequest request) {
  const kafka::OffsetCommitRequest& commit = request.commit;
  FoundGroup found = co_await shards_.look_up(commit.group, true);
  ErrorCode error = found.error;
  if (error == ErrorCode::none && standing_of(*found.shard, request.producer) != ErrorCode::none) {
    // Another node may have heard of the transaction a moment ago.
    const auto heard = co_await engine_.proposer().sync();
    found =
        co_await shards_.look_up(commit.group, true);  // The group may have been deleted meanwhile.
    error = heard ? found.error : ErrorCode::coordinator_not_available;
  }
  // From here to the log nothing may come between: the end of the transaction is behind it there,
  // and so is a generation that gives the partition to another member. Older clients do not say
  // which member of the group they are.
  const bool says_who = commit.generation >= 0 || !commit.member.empty() || commit.instance;
  if (error == ErrorCode::none && found.shard->evicted.contains(commit.member)) {
    error = ErrorCode::unknown_member_id;
  }
  if (error == ErrorCode::none && says_who) {
    error =
        found.entry->consumers
            ? error_of(check_commit(*found.entry->consumers, commit))
            : error_of(found.entry->group.check(commit.member, commit.instance, commit.generation));
    // Producers know no other word for it.
    if (error == ErrorCode::stale_member_epoch) error = ErrorCode::illegal_generation;
  }
  if (error == ErrorCode::none) error = standing_of(*found.shard, request.producer);
  stream::StoredPending record{static_cast<std::uint64_t>(request.producer.id),
                               {commit.group, {}, shards_.wall_now()}};
  kafka::OffsetCommitAnswer answer = answer_to(commit, error, record.commit.offsets);
  if (error != ErrorCode::none || record.commit.offsets.empty()) co_return answer;
  found.shard->pending_in_flight += 1;
  stream::GroupRecord whole = std::move(record);
  const auto done = co_await store_offsets(found, std::move(whole));
  found.shard->pending_in_flight -= 1;
  if (!done) fail_all(answer, ErrorCode::not_coordinator);
  found.shard->changed.notify_all();
  co_return answer;
}

ports::Task<core::Result<void>> GroupCommits::end_transaction(stream::MarkerDebt debt) {
  const stream::ViewPtr view = engine_.view();
  const stream::StreamRow* row = view->find(debt.stream);
  if (row == nullptr)
    co_return core::fail(core::Errc::not_found, "the internal consumer group stream was deleted");
  const std::string name = row->name;
  std::size_t index = 0;
  while (index < kGroupShards && GroupShards::stream_name(index) != name) ++index;
  if (index == kGroupShards) co_return core::Result<void>{};  // Of no group that anybody can have.
  CO_TRY(const GroupShardPtr held, co_await shards_.shard(index));
  while ((held->pending_in_flight > 0 || held->is_rewriting) && !held->is_gone) {
    co_await held->changed.wait();
  }
  // Then the stream may have positions that are not in memory.
  if (!shards_.is_mine(*held))
    co_return core::fail(core::Errc::unavailable, "the group coordinator moved to another node");
  if (!is_owed(*engine_.view(), debt.stream, debt.marker)) co_return core::Result<void>{};
  const auto producer = static_cast<std::uint64_t>(debt.marker.producer);
  // A repair may bring back staged offsets, which then need their outcome.
  const bool may_have_offsets =
      held->ledger.has_transaction(producer) || !held->lost.unreadable.empty();
  if (!may_have_offsets) co_return core::Result<void>{};
  stream::GroupRecord record = stream::StoredOutcome{producer, debt.marker.commits};
  co_return co_await shards_.store(held, std::move(record));
}

}  // namespace drivers
