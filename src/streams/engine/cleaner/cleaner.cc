#include "streams/engine/cleaner/cleaner.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/cleaner/cleaner_pass.h"
#include "streams/model/topic.h"
#include "streams/model/topic_settings.h"

namespace drivers {
namespace {

constexpr std::size_t kStepsPerPlan = 16;  // Of a slice.
constexpr core::WallMs kMaxLagPauseMs = core::WallMs{60} * 60 * 1'000;

/// The pause after a scan that found most dirty records too new. Another scan soon would read the
/// same records again for nothing.
core::Time pause_for_lag(const stream::CleanerRules& rules) {
  const core::WallMs slack = std::min(rules.min_lag_ms, rules.max_lag_ms - rules.min_lag_ms);
  return std::chrono::milliseconds(std::clamp<core::WallMs>(slack / 4, 0, kMaxLagPauseMs));
}

std::unexpected<core::Error> partly_compacted(const CleanerIo::Unreadable& unreadable) {
  return core::fail(core::Errc::corrupt,
                    "only the records from offset " + std::to_string(unreadable.end) +
                        " on are compacted, and no tombstone expires, because earlier records are "
                        "in the missing or corrupt data object " +
                        name_of(unreadable.object) + "; repair or abandon that object");
}

}  // namespace

ports::Task<void> Cleaner::run() {
  ports::Timers& timers = context_.ports.timers;
  for (;;) {
    co_await timers.sleep_until(timers.now() + context_.options.sweep_interval);
    co_await release_wal();
    if (context_.view()->topics.empty() && watched_.empty()) continue;
    co_await find_partitions();
    for (auto& [id, watched] : watched_) {
      if (context_.is_stopping) break;
      if (slice_.is_full()) co_await slice_.pause();
      co_await look_at(id, watched);
    }
  }
}

/// A WAL in a store deletes its trimmed records only after it has written a later one. An idle node
/// therefore writes an empty record, so that removed values do not stay there.
ports::Task<void> Cleaner::release_wal() {
  const std::uint64_t appends = context_.stats.appends;
  const core::Time now = context_.ports.timers.now();
  if (context_.view()->cleaner.changed_streams == 0 || appends == released_appends_) co_return;
  if (context_.is_stopping || now < next_release_ || !uploader_.trimmer().is_trimmed()) co_return;
  next_release_ = now + context_.options.cleaner.interval;
  const core::Result<void> written = co_await engine_.prove_wal();
  if (written) released_appends_ = appends;
}

ports::Task<void> Cleaner::find_partitions() {
  const stream::ViewPtr view = context_.view();
  std::map<core::StreamId, Watched> found;
  for (const auto& [first_id, nothing] : view->topics) {
    if (slice_.is_full()) co_await slice_.pause();
    const stream::StreamRow& first = *view->find(first_id);
    if (!stream::rules_of(&*first.topic).needs_keys) continue;
    const std::optional<std::string> topic = stream::topic_of(*view, first);
    for (std::int32_t index = 0; topic; ++index) {
      const stream::Partition partition = stream::partition_of(*view, *topic, index);
      if (partition.row == nullptr) break;
      if (slice_.is_full()) co_await slice_.pause();
      if (!context_.owns(*partition.row)) continue;
      const auto known = watched_.find(partition.id);
      found.emplace(partition.id, known == watched_.end() ? Watched{} : known->second);
    }
  }
  watched_ = std::move(found);
  CleanerStats& stats = context_.cleaner_stats;
  stats.dirty_bytes = stats.not_enabled_partitions = 0;
  for (const auto& [id, watched] : watched_) {
    stats.dirty_bytes += watched.dirty_bytes;
    stats.not_enabled_partitions += watched.is_enabled ? 0 : 1;
  }
  std::erase_if(context_.cleaner_errors,
                [this](const auto& one) { return !watched_.contains(one.first); });
}

ports::Task<void> Cleaner::look_at(core::StreamId id, Watched& watched) {
  ports::Timers& timers = context_.ports.timers;
  stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (row == nullptr || !context_.owns(*row)) co_return;
  const core::Index request = stream::cleaner_row(*row).request;
  const bool is_new_request = request != core::Index{} && request != watched.request;
  if (!is_new_request && timers.now() < watched.next_look) co_return;
  watched.request = request;
  measure(id, watched);
  const core::Offset unreadable_end = CleanerIo(context_, id).last_unreadable().end;
  const auto plan = stream::plan_cleaning(*view, id, context_.now(), unreadable_end);
  view.reset();
  core::Time pause = context_.options.cleaner.interval;
  if (plan && plan->is_due) {
    const core::Result<bool> cleaned = co_await clean(id);
    publish_compaction(id);
    if (cleaned) context_.cleaner_errors.erase(id);
    if (cleaned && !*cleaned) pause = std::max(pause, pause_for_lag(plan->rules));
    if (!cleaned && cleaned.error().code == core::Errc::conflict) watched.request = core::Index{};
    if (!cleaned) report(id, cleaned.error());
    measure(id, watched);
  }
  watched.next_look = timers.now() + pause;
  if (slice_.is_full(kStepsPerPlan)) co_await slice_.pause();
}

void Cleaner::measure(core::StreamId id, Watched& watched) {
  const stream::ViewPtr view = context_.view();
  const stream::Compaction compaction = stream::compaction_of(*view, id);
  CleanerStats& stats = context_.cleaner_stats;
  CHECK(stats.dirty_bytes >= watched.dirty_bytes);
  stats.dirty_bytes -= watched.dirty_bytes;
  watched.is_enabled = compaction != stream::Compaction::not_enabled;
  watched.dirty_bytes =
      compaction == stream::Compaction::on ? stream::cleaner_backlog(*view, id).dirty_bytes : 0;
  stats.dirty_bytes += watched.dirty_bytes;
}

/// Runs as many passes as the dirty records need. Returns false if there was nothing to clean.
ports::Task<core::Result<bool>> Cleaner::clean(core::StreamId id) {
  const stream::StreamRow row = *context_.view()->find(id);
  const core::Index request = stream::cleaner_row(row).request;
  CO_TRY(const core::Offset until, co_await engine_.transactions().decided_end(row.name));
  if (request != core::Index{}) {
    // Up to the tail, because the markers of decided transactions may follow an open one.
    CO_TRY(const stream::StreamFacts facts, co_await engine_.facts(row.name));
    if (facts.id != id) co_return false;
    CO_TRY_VOID(co_await uploader_.store_up_to(id, facts.tail));
  }
  CleanerIo io(context_, id);
  // An operator may have repaired an object just before the request.
  if (request != core::Index{}) co_await io.notice_repairs();
  const core::PlausibleTime started = context_.now();
  for (bool is_first = true;; is_first = false) {
    const CleanerIo::Unreadable unreadable = io.last_unreadable();
    std::optional<stream::CleanerPlan> plan =
        stream::plan_cleaning(*context_.view(), id, started, unreadable.end);
    if (!plan) co_return false;
    // An unreadable record may have the key of any tombstone.
    CHECK(unreadable.end == 0 || (plan->floor >= unreadable.end && plan->expired_end == 0));
    plan->seen.request = request;  // A newer request needs newer records.
    if (unreadable.end > 0) plan->seen.request = core::Index{};  // The request stays unfinished.
    plan->is_forced = plan->is_forced || !is_first;
    CleanerPass pass(context_, io, std::move(*plan), until);
    const core::Result<CleanerPass::End> result = co_await pass.run();
    if (!result && io.last_unreadable().end > unreadable.end) continue;
    CO_TRY(const CleanerPass::End end, result);
    if (end == CleanerPass::End::partial) continue;
    if (unreadable.end > 0) co_return partly_compacted(unreadable);
    co_return end == CleanerPass::End::complete || !is_first;
  }
}

/// Logs each distinct failure of a partition once.
void Cleaner::report(core::StreamId id, const core::Error& error) {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  const bool is_gone = row == nullptr || row->deleted || !context_.owns(*row) || row->transfer;
  if (is_gone || context_.is_stopping || error.code == core::Errc::conflict) return;
  context_.cleaner_stats.failures += 1;
  if (std::exchange(context_.cleaner_errors[id], error.context) == error.context) return;
  context_.log_line("key compaction of " + row->name +
                    " failed and will be retried: " + error.context);
}

/// Makes the stream's live readers drop the records that key compaction has removed.
void Cleaner::publish_compaction(core::StreamId id) {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  ActiveStream* stream = context_.active.find(id);
  if (row == nullptr || !row->cleaner || stream == nullptr || !context_.owns(*row)) return;
  auto update = std::make_shared<stream::TailUpdate>();
  update->tail = stream->durable;
  update->closed = stream->ended.has_value();
  update->compacted_end = row->cleaner->changed_end;
  stream->publish(update);
}

}  // namespace drivers
