#include "streams/kafka/groups/group_janitor.h"

#include <utility>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/node/topics/marker_keeper.h"

namespace drivers {

namespace {

constexpr core::Time kJanitorInterval = std::chrono::milliseconds(200);
// Streams are deleted often, and few of them have committed offsets.
constexpr core::Time kLeftoversLook = std::chrono::seconds(10);
// The cost of looking up a partition by its name, in steps of a Slice.
constexpr std::size_t kStepsPerPosition = 2;

}  // namespace

ports::Task<void> GroupJanitor::run() {
  MarkerKeeper keeper(engine_, stream::MarkerKind::groups,
                      [this](stream::MarkerDebt debt) { return commits_.end_transaction(debt); });
  co_await ports::first_of(run_groups(), keeper.run());
}

void GroupJanitor::end() {
  ending_.notify_all();
  shards_.end();
}

ports::Task<void> GroupJanitor::run_groups() {
  ports::Timers& timers = engine_.timers();
  while (!shards_.is_ending()) {
    const core::Time wake = timers.now() + kJanitorInterval;
    co_await ports::first_of(ending_.wait(), timers.sleep_until(wake));
    for (std::size_t index = 0; index < kGroupShards && !shards_.is_ending(); ++index) {
      const GroupShardPtr held = shards_.keep_if_current(index);
      if (held) co_await look_after(held);
    }
  }
}

/// Expires sessions, stores the groups that became empty, and removes expired groups.
ports::Task<void> GroupJanitor::look_after(GroupShardPtr shard) {
  const std::map<std::string, GroupEntryPtr> entries = shard->entries;
  for (const auto& [name, entry] : entries) {
    if (shard->is_gone) co_return;
    if (!shard->contains(*entry)) continue;
    if (entry->consumers) {
      co_await consumers_.look_after(shard, entry);
    } else if (entry->group.tick(shards_.now())) {
      entry->moved.notify_all();
    }
    const bool is_empty =
        !entry->has_members() && entry->group.state() == stream::GroupState::empty;
    if (!is_empty) entry->used_ms = shards_.wall_now();
    if (entry->has_become_empty() && !entry->is_storing) {
      (void)co_await shards_.store_if_emptied(shard, entry);
    }
    if (!shard->lost.unreadable.empty()) continue;  // The group may have been used since.
    const core::PlausibleTime now = engine_.now();
    entry->used_ms = now.corrected(entry->used_ms);
    const auto kept_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(options_.offsets_kept);
    const bool is_old = entry->is_deserted() && now.has_aged(entry->used_ms, kept_ms.count() + 1) &&
                        !shard->ledger.offsets(name).has_transactions();
    if (is_old && shard->contains(*entry)) (void)co_await shards_.remove_group(shard, name);
  }
  // A removal or a snapshot would supersede the records that a repair brings back.
  if (!shard->lost.unreadable.empty()) co_return;
  const stream::ViewPtr view = engine_.view();
  const std::uint64_t removals = raw(view->next_stream) - view->streams.size();
  if (shard->removals != removals && shards_.now() >= shard->leftovers_look && !shard->is_gone) {
    shard->removals = removals;
    shard->leftovers_look = shards_.now() + kLeftoversLook;
    co_await forget_leftovers(shard);
  }
  const bool is_long =
      shard->records > options_.snapshot_records && shard->records > 4 * shard->entries.size();
  const bool is_due = is_long || shard->has_corrections;
  if (is_due && !shard->is_rewriting && !shard->is_gone) co_await shards_.rewrite(shard);
}

/// Deletes the offsets of deleted partitions, and an empty group with its last offset. The node
/// that deletes a topic does not know its groups, and could crash before it notified them.
ports::Task<void> GroupJanitor::forget_leftovers(GroupShardPtr shard) {
  const std::map<std::string, GroupEntryPtr> entries = shard->entries;
  Slice slice(engine_.executor());
  for (const auto& [name, entry] : entries) {
    if (!shard->contains(*entry)) continue;
    stream::StoredCommit leftovers{name, {}, entry->used_ms};
    const stream::ViewPtr view = engine_.view();
    const auto& committed = shard->ledger.offsets(name).committed();
    for (const auto& [place, offset] : committed) {
      if (committed_partition(*view, offset).row != nullptr) continue;
      stream::StoredOffset gone = offset;
      gone.offset = stream::StoredOffset::kNone;
      gone.metadata.clear();
      leftovers.offsets.push_back(std::move(gone));
    }
    const std::size_t steps = 1 + committed.size() * kStepsPerPosition;
    if (!leftovers.offsets.empty()) {
      stream::GroupRecord record = std::move(leftovers);
      if (!co_await shards_.store(shard, std::move(record))) co_return;  // In a later round.
      const stream::GroupOffsets& rest = shard->ledger.offsets(name);
      const bool is_over =
          rest.committed().empty() && !rest.has_transactions() && entry->is_deserted();
      if (is_over && shard->contains(*entry)) co_await shards_.remove_group(shard, name);
    }
    if (slice.is_full(steps)) co_await slice.pause();
    if (shard->is_gone) co_return;
  }
}

}  // namespace drivers
