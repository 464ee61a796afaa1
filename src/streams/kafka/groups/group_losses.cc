#include <fmt/format.h>

#include <algorithm>

#include "streams/kafka/groups/group_coordinator.h"
#include "streams/model/plan/time_plan.h"

// How groups go on when a part of their internal stream is in a missing or corrupt object.

namespace drivers {

/// Returns the offset at which a load continues after a read from `from` returned no records.
core::Result<core::Offset> GroupCoordinator::skip_unreadable(
    Shard& shard, core::Offset from, const core::Result<stream::ReadReply>& read) {
  const EngineContext& context = engine_.context();
  const stream::ViewPtr view = context.view();
  const core::StreamId* id = view->names.find(shard.stream);
  const auto run = id == nullptr ? std::nullopt : stream::stored_run_at(*view, *id, from);
  const bool is_corrupt = !read && read.error().code == core::Errc::corrupt;
  if (run && run->extent.is_lost()) {
    shard.lost.abandoned_ms = wall_now();
  } else if (run && is_corrupt && context.blocks.damaged().affects(*id, run->extent)) {
    shard.lost.unreadable.push_back(run->extent);
  } else if (read) {
    return core::fail(core::Errc::unavailable, "the internal consumer group stream cannot be read");
  } else {
    return tl::unexpected<core::Error>(read.error());
  }
  stream::discard_staged_offsets(shard.ledger);
  context.log_line(fmt::format(
      "consumer groups may have lost committed offsets: records {} to {} of {} {}; its groups "
      "resume at their last readable offsets, or else at the start of each partition",
      from, run->end - 1, shard.stream,
      run->extent.is_lost() ? "were abandoned" : "are unreadable"));
  return run->end;
}

/// Whether records that the load skipped have been repaired or abandoned since.
bool GroupCoordinator::needs_reload(const Shard& shard) const {
  const EngineContext& context = engine_.context();
  return std::ranges::any_of(shard.lost.unreadable, [&](const stream::Extent& extent) {
    const core::StreamId* id = context.view()->names.find(shard.stream);
    if (id == nullptr) return true;
    const auto run = stream::stored_run_at(*context.view(), *id, extent.end - 1);
    return !run || run->extent != extent || !context.blocks.damaged().affects(*id, extent);
  });
}

/// Call for a request of a member. If its group does not exist, a rewind has lost the whole group.
void GroupCoordinator::note_if_lost(const Found& found, const std::string& group) {
  constexpr std::size_t kMaxLostGroups = 1'000;  // Of one shard; clients choose the names.
  if (!found.shard || found.entry || found.shard->rewinds == 0) return;
  if (found.shard->lost_groups.size() < kMaxLostGroups) found.shard->lost_groups.insert(group);
}

/// Call before the group processes the heartbeat.
void GroupCoordinator::track_eviction(const Found& found,
                                      const kafka::ConsumerHeartbeatRequest& request) {
  if (!found.shard || found.shard->rewinds == 0 || request.epoch == stream::ConsumerBeat::kJoins)
    return;
  const bool leaves = request.epoch < stream::ConsumerBeat::kJoins;
  const bool is_known = found.entry && found.entry->consumers &&
                        found.entry->consumers->members().contains(request.member);
  if (!leaves && !is_known) {
    found.shard->evicted.add(request.member);
  } else if (leaves || (request.owned && !request.owned->empty())) {
    found.shard->evicted.remove(request.member);
  }
}

/// A consumer that gets no offset, or a trimmed one, may reset to the end and skip records.
void GroupCoordinator::prevent_reset(const Shard& shard, const std::string& group,
                                     const std::string& topic,
                                     kafka::OffsetFetchAnswer::Partition& fetched) const {
  const auto kept = std::chrono::duration_cast<std::chrono::milliseconds>(options_.offsets_kept);
  if (!shard.lost_groups.contains(group) && !shard.lost.may_lack_offsets(wall_now(), kept.count()))
    return;
  const stream::ViewPtr view = engine_.context().view();
  const stream::StreamRow* row = stream::partition_of(*view, topic, fetched.index).row;
  if (row == nullptr || fetched.error != kafka::ErrorCode::none) return;
  if (fetched.offset >= static_cast<std::int64_t>(row->start)) return;
  fetched.offset = static_cast<std::int64_t>(row->start);
  fetched.leader_epoch = -1;
}

}  // namespace drivers
