#include <algorithm>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/ports/concurrency.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/model/groups/classic_record.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

using kafka::ErrorCode;

const char kType[] = "application/octet-stream";
constexpr std::size_t kReadBytes = 4u << 20;
constexpr std::size_t kRewrittenAtOnce = 500;  // Records of one batch.
// Streams go all the time, and few of them with positions.
constexpr core::Time kLeftoversLook = std::chrono::seconds(10);

}  // namespace

std::string GroupCoordinator::stream_name(std::size_t index) {
  return std::string(stream::kGroupStreams) + "/" + std::to_string(index);
}

std::size_t GroupCoordinator::index_of(const std::string& group) {
  return core::crc32c(group) % kStreams;
}

ports::Task<bool> GroupCoordinator::make_streams() {
  if (has_streams_) co_return true;
  for (std::size_t index = 0; index < kStreams; ++index) {
    const std::string name = stream_name(index);
    if (engine_.context().view()->names.find(name) != nullptr) continue;
    const auto made = co_await engine_.create_anywhere(name);
    if (!made && made.error().code != core::Errc::conflict) co_return false;
  }
  has_streams_ = true;
  co_return true;
}

bool GroupCoordinator::is_mine(const Shard& shard) const {
  const stream::ViewPtr view = engine_.context().view();
  const stream::StreamRow* row = view->find(shard.stream);
  return !shard.is_gone && row != nullptr && !row->deleted &&
         row->owner == engine_.context().life && !row->transfer && row->epoch == shard.epoch &&
         view->nodes.abandoned.size() == shard.rewinds;
}

void GroupCoordinator::drop(Shard& shard) {
  shard.is_gone = true;
  for (const auto& [name, entry] : shard.entries) entry->moved.notify_all();
  shard.changed.notify_all();
}

/// elsewhere, unavailable: another node has it, or nobody yet.
ports::Task<core::Result<GroupCoordinator::ShardPtr>> GroupCoordinator::shard(std::size_t index) {
  for (;;) {
    if (is_ending_) co_return core::fail(core::Errc::elsewhere, "this node is shutting down");
    ShardPtr& held = shards_[index];
    if (held && held->is_loaded && !is_mine(*held)) {
      drop(*held);
      held.reset();
    }
    if (held && held->is_loaded) co_return held;
    if (held) {
      const ShardPtr loading = held;
      co_await loading->changed.wait();
      if (loading->is_gone)
        co_return core::fail(core::Errc::unavailable,
                             "the group coordinator could not load its state");
      continue;
    }
    const stream::ViewPtr view = engine_.context().view();
    const stream::StreamRow* row = view->find(stream_name(index));
    if (row == nullptr)
      co_return core::fail(core::Errc::not_found,
                           "the internal stream for this consumer group does not exist yet");
    if (row->owner != engine_.context().life || row->transfer) {
      co_return core::fail(core::Errc::elsewhere, "another node is the coordinator of this group");
    }
    held = std::make_shared<Shard>(row->name, engine_.context().ports.executor);
    const ShardPtr loading = held;
    const auto loaded = co_await load(loading);
    if (!loaded) {
      drop(*loading);
      shards_[index].reset();
      co_return tl::unexpected<core::Error>(loaded.error());
    }
    loading->is_loaded = true;
    loading->changed.notify_all();
  }
}

ports::Task<core::Result<core::Offset>> GroupCoordinator::append(const Shard& shard,
                                                                 std::vector<std::string> values) {
  // The engine would wait for a stream that comes back, and put this behind what others wrote.
  if (shard.is_loaded && !is_mine(shard)) {
    co_return core::fail(core::Errc::unavailable, "the group coordinator moved to another node");
  }
  stream::AppendRequest request;
  request.name = shard.stream;
  request.content_type = kType;
  request.at_ms = wall_now();
  const std::vector<std::string_view> views(values.begin(), values.end());
  request.batch = stream::frame_batch(views, request.at_ms);
  CO_TRY(const stream::AppendReply reply, co_await engine_.append_in_line(std::move(request)));
  if (reply.status != stream::AppendStatus::appended) {
    co_return core::fail(core::Errc::unavailable,
                         "the internal consumer group stream refused the append");
  }
  co_return reply.next_offset - values.size();
}

/// Its own record first: with it the stream is this life's, and what is read then is all there is.
ports::Task<core::Result<void>> GroupCoordinator::load(ShardPtr shard) {
  shard->rewinds = engine_.context().view()->nodes.abandoned.size();
  const auto opening =
      stream::opening_of(*engine_.context().view(), engine_.context().life.node, shard->rewinds);
  std::vector<std::string> values{stream::encode_group_record(opening)};
  CO_TRY_VOID(co_await append(*shard, std::move(values)));
  const stream::ViewPtr view = engine_.context().view();
  const stream::StreamRow* row = view->find(shard->stream);
  if (row == nullptr)
    co_return core::fail(core::Errc::not_found, "the internal consumer group stream was deleted");
  shard->epoch = row->epoch;
  stream::GroupReplay replay(*view, *row, shard->ledger, wall_now());
  stream::ReadRequest request;
  request.name = shard->stream;
  request.from = stream::ReadStart::offset;
  request.offset = row->start;
  request.max_bytes = kReadBytes;
  for (;;) {
    request.at_ms = wall_now();
    const auto read = co_await engine_.read(request);
    if (!read || read->status != stream::ReadStatus::ok) {
      CO_TRY(request.offset, skip_unreadable(*shard, request.offset, read));
      continue;
    }
    CO_TRY_VOID(take_in(*shard, replay, *read));
    if (read->next >= read->facts.tail) break;
    request.offset = read->next;
  }
  if (!is_mine(*shard))
    co_return core::fail(core::Errc::elsewhere, "the group coordinator moved to another node");
  shard->has_corrections = replay.has_corrections();
  restore_entries(*shard);
  co_return core::Result<void>{};
}

core::Result<void> GroupCoordinator::take_in(Shard& shard, stream::GroupReplay& replay,
                                             const stream::ReadReply& read) {
  for (const stream::BatchSlice& slice : read.slices) {
    std::string_view rest = slice.batches.view();
    while (!rest.empty()) {
      TRY(const stream::BatchHeader header, stream::peek_batch(rest));
      stream::RecordReader reader(header, rest.substr(0, header.size));
      for (stream::Record record; reader.next(record);) {
        if (record.offset < slice.first || record.offset >= slice.end) continue;
        TRY(auto decoded, stream::decode_group_record(record.value.value_or("")));
        if (const auto* opening = std::get_if<stream::StoredOpening>(&decoded)) {
          shard.lost.abandoned_ms = std::max(shard.lost.abandoned_ms, opening->abandoned_ms);
        }
        replay.apply(std::move(decoded), header.epoch);
        shard.records += 1;
      }
      rest.remove_prefix(header.size);
    }
  }
  return {};
}

void GroupCoordinator::restore_entries(Shard& shard) {
  for (const auto& [name, stored] : shard.ledger.groups()) {
    const auto entry = std::make_shared<Entry>(name, engine_.context().ports.executor);
    entry->used_ms = stored.used_ms;
    if (stored.classic) {
      entry->group = stream::group_of(*stored.classic, now());
      entry->stored_generation = stored.classic->generation;
    } else if (stored.consumers) {
      entry->become_consumers(&stored, times_of(name).session, now());
      entry->consumers->look_at_topics(finder());
    }
    shard.entries.emplace(name, entry);
  }
}

bool GroupCoordinator::is_listed(const Shard& shard, const Entry& entry) {
  const auto found = shard.entries.find(entry.group.name());
  return found != shard.entries.end() && found->second.get() == &entry;
}

/// Makes a record durable and applies it to the ledger. Records are stored in the order of the
/// calls. unavailable: the stream is not this node's any more.
ports::Task<core::Result<void>> GroupCoordinator::store(ShardPtr shard,
                                                        stream::GroupRecord record) {
  AppendLine::Place place(shard->line, shard->stream);
  co_await place.turn();
  while (shard->is_rewriting && !shard->is_gone) co_await shard->changed.wait();
  place.leave();
  if (shard->is_gone)
    co_return core::fail(core::Errc::unavailable, "the group coordinator moved to another node");
  shard->in_flight += 1;
  std::vector<std::string> values{stream::encode_group_record(record)};
  const auto stored = co_await append(*shard, std::move(values));
  if (stored) shard->ledger.apply(record);
  shard->in_flight -= 1;
  shard->records += 1;
  shard->changed.notify_all();
  // It may be in the stream and will not be in memory: only loading says what counts.
  if (!stored && stored.error().code == core::Errc::unknown) drop(*shard);
  if (!stored) co_return tl::unexpected<core::Error>(stored.error());
  if (!is_mine(*shard))
    co_return core::fail(core::Errc::unavailable, "the group coordinator moved to another node");
  co_return core::Result<void>{};
}

/// Writes a snapshot of the ledger and trims the records before it, so that loading stays short.
/// Nothing else is stored meanwhile.
ports::Task<void> GroupCoordinator::rewrite(ShardPtr shard) {
  shard->is_rewriting = true;
  while (shard->in_flight > 0 && !shard->is_gone) co_await shard->changed.wait();
  std::vector<std::vector<std::string>> batches = shard->ledger.snapshot(kRewrittenAtOnce);
  if (batches.empty()) batches.emplace_back();
  auto opening =
      stream::opening_of(*engine_.context().view(), engine_.context().life.node, shard->rewinds);
  opening.abandoned_ms = shard->lost.abandoned_ms;
  batches.front().insert(batches.front().begin(), stream::encode_group_record(opening));
  std::optional<core::Offset> first;
  core::Result<void> written;
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < batches.size() && written && !shard->is_gone; ++i) {
    count += batches[i].size();
    const auto offset = co_await append(*shard, std::move(batches[i]));
    if (!offset) {
      written = tl::unexpected<core::Error>(offset.error());
    } else if (!first) {
      first = *offset;
    }
  }
  shard->is_rewriting = false;
  shard->changed.notify_all();
  if (!written || !first || shard->is_gone) co_return;
  shard->records = count;
  shard->has_corrections = false;
  (void)co_await engine_.trim(shard->stream, *first);
}

ports::Task<GroupCoordinator::Found> GroupCoordinator::look_up(std::string group, bool may_create) {
  Found found;
  if (group.empty()) {
    found.error = ErrorCode::invalid_group_id;
    co_return found;
  }
  const auto held = co_await shard(index_of(group));
  if (!held) {
    const bool moved = held.error().code == core::Errc::elsewhere;
    found.error = moved ? ErrorCode::not_coordinator : ErrorCode::coordinator_not_available;
    co_return found;
  }
  found.shard = *held;
  EntryPtr& entry = found.shard->entries[group];
  if (!entry && may_create) {
    entry = std::make_shared<Entry>(group, engine_.context().ports.executor);
    entry->used_ms = wall_now();
  }
  found.entry = entry;
  if (!entry) found.shard->entries.erase(group);
  co_return found;
}

/// Ends sessions, stores what became empty, forgets what is old.
ports::Task<void> GroupCoordinator::look_after(ShardPtr shard) {
  const std::map<std::string, EntryPtr> entries = shard->entries;
  for (const auto& [name, entry] : entries) {
    if (shard->is_gone) co_return;
    if (!is_listed(*shard, *entry)) continue;
    if (entry->consumers) {
      co_await look_after_consumers(shard, entry);
    } else if (entry->group.tick(now())) {
      entry->moved.notify_all();
    }
    const bool is_empty =
        !entry->has_members() && entry->group.state() == stream::GroupState::empty;
    if (!is_empty) entry->used_ms = wall_now();
    const bool is_new = !entry->consumers && entry->group.generation() != entry->stored_generation;
    if (is_empty && is_new && !entry->is_storing) {
      entry->is_storing = true;
      const std::int32_t generation = entry->group.generation();
      const auto done = co_await store(shard, stream::record_of(entry->group, wall_now()));
      entry->is_storing = false;
      if (done) entry->stored_generation = generation;
    }
    if (!shard->lost.unreadable.empty()) continue;  // The group may have been used since.
    const auto age_ms = wall_now() - entry->used_ms;
    const auto kept_ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(options_.offsets_kept);
    const bool is_old = is_deserted(*entry) && age_ms > kept_ms.count() &&
                        !shard->ledger.offsets(name).has_transactions();
    if (is_old && is_listed(*shard, *entry)) (void)co_await remove_group(shard, name);
  }
  // A removal or a snapshot would supersede the records that a repair brings back.
  if (!shard->lost.unreadable.empty()) co_return;
  const stream::ViewPtr view = engine_.context().view();
  const std::uint64_t removals = raw(view->next_stream) - view->streams.size();
  if (shard->removals != removals && now() >= shard->leftovers_look && !shard->is_gone) {
    shard->removals = removals;
    shard->leftovers_look = now() + kLeftoversLook;
    co_await forget_leftovers(shard);
  }
  const bool is_long =
      shard->records > options_.snapshot_records && shard->records > 4 * shard->entries.size();
  const bool is_due = is_long || shard->has_corrections;
  if (is_due && !shard->is_rewriting && !shard->is_gone) co_await rewrite(shard);
}

ports::Task<void> GroupCoordinator::run_groups() {
  constexpr core::Time kInterval = std::chrono::milliseconds(200);
  ports::Timers& timers = engine_.context().ports.timers;
  while (!is_ending_) {
    const core::Time wake = timers.now() + kInterval;
    co_await ports::first_of(ending_.wait(), timers.sleep_until(wake));
    for (std::size_t index = 0; index < kStreams && !is_ending_; ++index) {
      const ShardPtr held = shards_[index];
      if (!held || !held->is_loaded) continue;
      if (!is_mine(*held) || needs_reload(*held)) {
        drop(*held);
        shards_[index].reset();
        continue;
      }
      co_await look_after(held);
    }
  }
}

void GroupCoordinator::end() {
  is_ending_ = true;
  ending_.notify_all();
  for (const ShardPtr& held : shards_) {
    if (held) drop(*held);
  }
}

}  // namespace drivers
