#include "streams/kafka/groups/group_shards.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/ports/side_by_side.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/groups/classic_record.h"
#include "streams/model/plan/time_plan.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

using kafka::ErrorCode;

const char kType[] = "application/octet-stream";
constexpr std::size_t kReadBytes = 4u << 20;
constexpr std::size_t kRewrittenAtOnce = 500;  // Records of one batch.

}  // namespace

std::string GroupShards::stream_name(std::size_t index) {
  return std::string(stream::kGroupStreams) + "/" + std::to_string(index);
}

std::size_t GroupShards::index_of(const std::string& group) {
  return core::crc32c(group) % kGroupShards;
}

ports::Task<bool> GroupShards::make_streams() {
  if (has_streams_) co_return true;
  std::vector<std::string> missing;
  for (std::size_t index = 0; index < kGroupShards; ++index) {
    if (!engine_.view()->names.contains(stream_name(index))) missing.push_back(stream_name(index));
  }
  if (!missing.empty()) {
    stream::TopicSettings none;
    const auto made = co_await engine_.admin().create_streams(std::move(missing), std::move(none));
    if (!made) co_return false;
  }
  has_streams_ = true;
  co_return true;
}

bool GroupShards::is_mine(const GroupShard& shard) const {
  const stream::ViewPtr view = engine_.view();
  const stream::StreamRow* row = view->find(shard.stream);
  return !shard.is_gone && row != nullptr && !row->deleted && row->owner == engine_.life() &&
         !row->transfer && row->epoch == shard.epoch &&
         view->nodes.abandoned.size() == shard.rewinds;
}

/// elsewhere, unavailable: another node has it, or nobody yet.
ports::Task<core::Result<GroupShardPtr>> GroupShards::shard(std::size_t index) {
  for (;;) {
    if (is_ending_) co_return core::fail(core::Errc::elsewhere, "this node is shutting down");
    GroupShardPtr& held = shards_[index];
    if (held && held->is_loaded && !is_mine(*held)) {
      held->drop();
      held.reset();
    }
    if (held && held->is_loaded) co_return held;
    if (held) {
      const GroupShardPtr loading = held;
      co_await loading->changed.wait();
      if (loading->is_gone)
        co_return core::fail(core::Errc::unavailable,
                             "the group coordinator could not load its state");
      continue;
    }
    const stream::ViewPtr view = engine_.view();
    const stream::StreamRow* row = view->find(stream_name(index));
    if (row == nullptr)
      co_return core::fail(core::Errc::not_found,
                           "the internal stream for this consumer group does not exist yet");
    if (row->owner != engine_.life() || row->transfer) {
      co_return core::fail(core::Errc::elsewhere, "another node is the coordinator of this group");
    }
    held = std::make_shared<GroupShard>(row->name, engine_.executor());
    const GroupShardPtr loading = held;
    const auto loaded = co_await load(loading);
    if (!loaded) {
      loading->drop();
      shards_[index].reset();
      co_return std::unexpected<core::Error>(loaded.error());
    }
    loading->is_loaded = true;
    loading->changed.notify_all();
  }
}

ports::Task<core::Result<core::Offset>> GroupShards::append(const GroupShard& shard,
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
ports::Task<core::Result<void>> GroupShards::load(GroupShardPtr shard) {
  shard->rewinds = engine_.view()->nodes.abandoned.size();
  const auto opening = stream::opening_of(*engine_.view(), engine_.life().node, shard->rewinds);
  std::vector<std::string> values{stream::encode_group_record(opening)};
  CO_TRY_VOID(co_await append(*shard, std::move(values)));
  const stream::ViewPtr view = engine_.view();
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

core::Result<void> GroupShards::take_in(GroupShard& shard, stream::GroupReplay& replay,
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

void GroupShards::restore_entries(GroupShard& shard) {
  for (const auto& [name, stored] : shard.ledger.groups()) {
    const auto entry = std::make_shared<GroupEntry>(name, engine_.executor());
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

/// Makes a record durable and applies it to the ledger. Records are stored in the order of the
/// calls. unavailable: the stream is not this node's any more.
ports::Task<core::Result<void>> GroupShards::store(GroupShardPtr shard,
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
  if (!stored && stored.error().code == core::Errc::unknown) shard->drop();
  if (!stored) co_return std::unexpected<core::Error>(stored.error());
  if (!is_mine(*shard))
    co_return core::fail(core::Errc::unavailable, "the group coordinator moved to another node");
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> GroupShards::store_if_emptied(GroupShardPtr shard,
                                                              GroupEntryPtr entry) {
  while (entry->has_become_empty() && entry->is_storing) co_await entry->moved.wait();
  // A record of a deleted group would recreate it.
  if (!entry->has_become_empty() || !shard->contains(*entry)) co_return core::Result<void>{};
  entry->is_storing = true;
  const std::int32_t generation = entry->group.generation();
  const auto done = co_await store(shard, stream::record_of(entry->group, wall_now()));
  entry->is_storing = false;
  if (done) entry->stored_generation = generation;
  entry->moved.notify_all();
  co_return done;
}

/// Writes a snapshot of the ledger and trims the records before it, so that loading stays short.
/// Nothing else is stored meanwhile.
ports::Task<void> GroupShards::rewrite(GroupShardPtr shard) {
  shard->is_rewriting = true;
  while (shard->in_flight > 0 && !shard->is_gone) co_await shard->changed.wait();
  std::vector<std::vector<std::string>> batches = shard->ledger.snapshot(kRewrittenAtOnce);
  if (batches.empty()) batches.emplace_back();
  auto opening = stream::opening_of(*engine_.view(), engine_.life().node, shard->rewinds);
  opening.abandoned_ms = shard->lost.abandoned_ms;
  batches.front().insert(batches.front().begin(), stream::encode_group_record(opening));
  std::optional<core::Offset> first;
  core::Result<void> written;
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < batches.size() && written && !shard->is_gone; ++i) {
    count += batches[i].size();
    const auto offset = co_await append(*shard, std::move(batches[i]));
    if (!offset) {
      written = std::unexpected<core::Error>(offset.error());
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

ports::Task<FoundGroup> GroupShards::look_up(std::string group, bool may_create) {
  FoundGroup found;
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
  GroupEntryPtr& entry = found.shard->entries[group];
  if (!entry && may_create) {
    entry = std::make_shared<GroupEntry>(group, engine_.executor());
    entry->used_ms = wall_now();
  }
  found.entry = entry;
  if (!entry) found.shard->entries.erase(group);
  co_return found;
}

void GroupShards::end() {
  is_ending_ = true;
  for (const GroupShardPtr& held : shards_) {
    if (held) held->drop();
  }
}

ports::Task<core::Result<std::vector<GroupShardPtr>>> GroupShards::own_shards() {
  std::vector<GroupShardPtr> own;
  std::function<ports::Task<core::Result<GroupShardPtr>>(std::size_t)> load_one =
      [this](std::size_t index) { return shard(index); };
  auto loaded = co_await ports::side_by_side(kGroupShards, kGroupShards, std::move(load_one));
  for (core::Result<GroupShardPtr>& held : loaded) {
    if (held) {
      own.push_back(std::move(*held));
      continue;
    }
    const core::Errc code = held.error().code;
    const bool is_others = code == core::Errc::elsewhere || code == core::Errc::not_found;
    if (!is_others) co_return core::fail(core::Errc::unavailable, held.error().context);
  }
  co_return own;
}

ports::Task<core::Result<void>> GroupShards::remove_group(GroupShardPtr shard, std::string name) {
  const auto removed = shard->entries.extract(name);
  shard->lost_groups.erase(name);
  stream::GroupRecord removal = stream::StoredRemoval{name};
  const auto done = co_await store(shard, std::move(removal));
  if (!done && !removed.empty()) shard->entries.try_emplace(name, removed.mapped());
  co_return done;
}

stream::ConsumerGroup::FindTopics GroupShards::finder() const {
  return [this](const stream::TopicWishes& wishes) {
    return stream::find_topics(*engine_.view(), wishes);
  };
}

stream::ConsumerTimes GroupShards::times_of(const std::string& group) const {
  const stream::ViewPtr view = engine_.view();
  return stream::consumer_times(view->group_configs.find(group), limits_);
}

ports::Task<std::optional<core::StreamId>> GroupShards::stream_of(std::string group) {
  if (group.empty()) co_return std::nullopt;
  const bool has_streams = co_await make_streams();
  if (!has_streams) co_return std::nullopt;
  const core::StreamId* id = engine_.view()->names.find(stream_name(index_of(group)));
  co_return id == nullptr ? std::nullopt : std::optional(*id);
}

ports::Task<std::vector<kafka::Coordinator>> GroupShards::find(
    kafka::FindCoordinatorRequest request) {
  std::vector<kafka::Coordinator> found;
  const bool there_are_streams = co_await make_streams();
  for (const std::string& key : request.keys) {
    kafka::Coordinator one;
    one.key = key;
    if (key.empty()) {
      one.error = ErrorCode::invalid_group_id;
    } else if (!there_are_streams) {
      one.error = ErrorCode::coordinator_not_available;
    } else {
      const stream::ViewPtr view = engine_.view();
      const stream::StreamRow* row = view->find(stream_name(index_of(key)));
      const std::int32_t leader = row == nullptr ? -1 : serving_leader(*view, *row).id;
      one.error = ErrorCode::coordinator_not_available;
      for (const kafka::Broker& broker : kafka_brokers(*view)) {
        if (broker.id != leader) continue;
        one.error = ErrorCode::none;
        one.node = broker;
      }
    }
    found.push_back(std::move(one));
  }
  co_return found;
}

/// Returns the offset at which a load continues after a read from `from` returned no records.
core::Result<core::Offset> GroupShards::skip_unreadable(
    GroupShard& shard, core::Offset from, const core::Result<stream::ReadReply>& read) {
  const stream::ViewPtr view = engine_.view();
  const core::StreamId* id = view->names.find(shard.stream);
  const auto run = id == nullptr ? std::nullopt : stream::stored_run_at(*view, *id, from);
  const bool is_corrupt = !read && read.error().code == core::Errc::corrupt;
  if (run && run->extent.is_lost()) {
    shard.lost.abandoned_ms = wall_now();
  } else if (run && is_corrupt && engine_.status().is_damaged(*id, run->extent)) {
    shard.lost.unreadable.push_back(run->extent);
  } else if (read) {
    return core::fail(core::Errc::unavailable, "the internal consumer group stream cannot be read");
  } else {
    return std::unexpected<core::Error>(read.error());
  }
  stream::discard_staged_offsets(shard.ledger);
  engine_.log(fmt::format(
      "consumer groups may have lost committed offsets: records {} to {} of {} {}; its groups "
      "resume at their last readable offsets, or else at the start of each partition",
      from, run->end - 1, shard.stream,
      run->extent.is_lost() ? "were abandoned" : "are unreadable"));
  return run->end;
}

/// Whether records that the load skipped have been repaired or abandoned since.
bool GroupShards::needs_reload(const GroupShard& shard) const {
  return std::ranges::any_of(shard.lost.unreadable, [&](const stream::Extent& extent) {
    const core::StreamId* id = engine_.view()->names.find(shard.stream);
    if (id == nullptr) return true;
    const auto run = stream::stored_run_at(*engine_.view(), *id, extent.end - 1);
    return !run || run->extent != extent || !engine_.status().is_damaged(*id, extent);
  });
}

GroupShardPtr GroupShards::keep_if_current(std::size_t index) {
  GroupShardPtr& held = shards_[index];
  if (!held || !held->is_loaded) return nullptr;
  if (!is_mine(*held) || needs_reload(*held)) {
    held->drop();
    held.reset();
  }
  return held;
}

}  // namespace drivers
