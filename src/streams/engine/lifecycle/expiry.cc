#include "streams/engine/lifecycle/expiry.h"

#include <algorithm>

#include "streams/model/state/lifetime.h"

namespace drivers {
namespace {

// How long a stream that was due and is still there is left alone.
constexpr core::WallMs kAgain = 1'000;

/// How far the log's knowledge of a stream's last use lags behind before it is told.
core::WallMs lag_ms(const stream::StreamRow& row) {
  return std::max<core::WallMs>(ttl_ms(row) / 10, 1000) / 2;
}

}  // namespace

void Expiry::place(core::StreamId id, Watch& watch, core::WallMs due) {
  by_due_.erase({watch.due, id});
  watch.due = due;
  by_due_.emplace(due, id);
}

void Expiry::watch(core::StreamId id, const stream::StreamRow& row,
                   const core::PlausibleTime& now) {
  if (!row.config.ttl_s && !row.config.expires_at_ms) return;
  Watch& watch = watched_[id];
  if (!knows_idle_time(watch, row)) note_idle(watch, row, now.monotonic());
  place(id, watch, now.elapsed_ms({}) + remaining_ms(id, row, now));
}

/// Opening the stream takes one epoch, and a transfer to another node and back takes two.
bool Expiry::knows_idle_time(const Watch& watch, const stream::StreamRow& row) const {
  return watch.idle_epoch && row.owner == life_ && row.epoch <= next(*watch.idle_epoch);
}

void Expiry::note_idle(Watch& watch, const stream::StreamRow& row, core::Time since) const {
  watch.idle_since = since;
  watch.idle_epoch = row.owner == life_ ? std::optional(row.epoch) : std::nullopt;
}

core::WallMs Expiry::remaining_ms(core::StreamId id, const stream::StreamRow& row,
                                  const core::PlausibleTime& now) const {
  const core::WallMs by_date = now.until_ms(deadline(id, row));
  if (!row.config.ttl_s) return by_date;
  const auto found = watched_.find(id);
  if (found == watched_.end() || !knows_idle_time(found->second, row)) {
    return std::min(by_date, std::max(ttl_ms(row), kAgain));  // This life may own it by then.
  }
  const core::WallMs idle_ms = now.elapsed_ms(std::max(found->second.idle_since, assumed_at_));
  return std::clamp<core::WallMs>(ttl_ms(row) - idle_ms, 0, by_date);
}

void Expiry::forget(core::StreamId id) {
  const auto found = watched_.find(id);
  if (found == watched_.end()) return;
  by_due_.erase({found->second.due, id});
  watched_.erase(found);
}

bool Expiry::touch(core::StreamId id, const stream::StreamRow& row,
                   const core::PlausibleTime& now) {
  if (!row.config.ttl_s) return false;
  if (!watched_.contains(id)) watch(id, row, now);
  Watch& watch = watched_.at(id);
  note_idle(watch, row, now.monotonic());
  if (is_wrong_) return true;
  watch.last = std::max(watch.last, now.date_ms());
  const core::WallMs behind = watch.last - row.touched_ms;
  const bool is_beyond_slack = behind > stream::slack_ms(row, least_slack_ms_);
  if (!watch.is_queued && (behind >= lag_ms(row) || is_beyond_slack)) {
    watch.is_queued = true;
    to_save_.push_back(id);
  }
  return is_beyond_slack;
}

core::WallMs Expiry::last_use(core::StreamId id, const stream::StreamRow& row) const {
  const auto found = watched_.find(id);
  const core::WallMs here = found != watched_.end() ? found->second.last : 0;
  const core::WallMs unheard =
      row.config.ttl_s ? stream::last_unheard_use(row, least_slack_ms_, slack_until_) : 0;
  return std::max({here, row.touched_ms, least_, unheard});
}

core::WallMs Expiry::deadline(core::StreamId id, const stream::StreamRow& row) const {
  if (row.config.expires_at_ms) return *row.config.expires_at_ms;
  return last_use(id, row) + ttl_ms(row);
}

bool Expiry::is_expired(core::StreamId id, const stream::StreamRow& row,
                        const core::PlausibleTime& now) const {
  if (now.is_paused() || (!row.config.ttl_s && !row.config.expires_at_ms)) return false;
  return remaining_ms(id, row, now) == 0;
}

std::vector<core::StreamId> Expiry::due(const stream::View& view, const core::PlausibleTime& now,
                                        std::size_t limit) {
  std::vector<core::StreamId> found;
  const core::WallMs monotonic_ms = now.elapsed_ms({});
  for (std::size_t looks = 0; !now.is_paused() && looks < limit; ++looks) {
    if (by_due_.empty() || by_due_.begin()->first > monotonic_ms) break;
    const core::StreamId id = by_due_.begin()->second;
    const stream::StreamRow* row = view.find(id);
    if (row == nullptr || row->deleted) {
      forget(id);
      continue;
    }
    // It was used since, or it is due.
    Watch& watch = watched_.at(id);
    if (!knows_idle_time(watch, *row)) note_idle(watch, *row, now.monotonic());
    const core::WallMs left_ms = remaining_ms(id, *row, now);
    if (left_ms == 0) found.push_back(id);
    place(id, watch, monotonic_ms + std::max(left_ms, kAgain));
  }
  return found;
}

stream::TouchStreams Expiry::unsaved(const stream::View& view, core::Life life, std::size_t limit) {
  stream::TouchStreams command{.life = life, .streams = {}, .at_ms = {}};
  while (!to_save_.empty() && command.streams.size() < limit) {
    const core::StreamId id = to_save_.back();
    to_save_.pop_back();
    const auto watch = watched_.find(id);
    if (watch == watched_.end()) continue;
    watch->second.is_queued = false;  // The next use queues it again, if this does not get there.
    const stream::StreamRow* row = view.find(id);
    if (row == nullptr || row->deleted || row->owner != life) continue;
    if (watch->second.last <= row->touched_ms) continue;
    command.streams.push_back(id);
    command.at_ms.push_back(watch->second.last);
  }
  return command;
}

void Expiry::save_again(const std::vector<core::StreamId>& streams) {
  for (const core::StreamId id : streams) {
    const auto watch = watched_.find(id);
    if (watch == watched_.end() || watch->second.is_queued) continue;
    watch->second.is_queued = true;
    to_save_.push_back(id);
  }
}

stream::TouchStreams Expiry::all_unsaved(const stream::View& view, core::Life life,
                                         core::StreamId& from, std::size_t limit) const {
  stream::TouchStreams command{.life = life, .streams = {}, .at_ms = {}};
  auto at = watched_.lower_bound(from);
  for (std::size_t looks = 0; at != watched_.end() && looks < limit; ++at, ++looks) {
    const core::StreamId id = at->first;
    const stream::StreamRow* row = view.find(id);
    if (row == nullptr || row->deleted || row->owner != life || !row->config.ttl_s) continue;
    const core::WallMs last = last_use(id, *row);
    if (last <= row->touched_ms) continue;
    command.streams.push_back(id);
    command.at_ms.push_back(last);
  }
  from = at == watched_.end() ? kNoMore : at->first;
  return command;
}

}  // namespace drivers
