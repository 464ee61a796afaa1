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

void Expiry::watch(core::StreamId id, const stream::StreamRow& row) {
  if (!row.config.ttl_s && !row.config.expires_at_ms) return;
  const auto [watch, is_new] = watched_.try_emplace(id);
  if (is_new) place(id, watch->second, deadline(id, row));
}

void Expiry::forget(core::StreamId id) {
  const auto found = watched_.find(id);
  if (found == watched_.end()) return;
  by_due_.erase({found->second.due, id});
  watched_.erase(found);
}

bool Expiry::touch(core::StreamId id, const stream::StreamRow& row, core::WallMs now) {
  if (!row.config.ttl_s) return false;
  if (is_wrong_) return true;
  watch(id, row);
  Watch& watch = watched_.at(id);
  watch.last = std::max(watch.last, now);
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

bool Expiry::is_expired(core::StreamId id, const stream::StreamRow& row, core::WallMs now) const {
  if (is_held_ || (!row.config.ttl_s && !row.config.expires_at_ms)) return false;
  return now >= deadline(id, row);
}

std::vector<core::StreamId> Expiry::due(const stream::View& view, core::WallMs now,
                                        std::size_t limit) {
  std::vector<core::StreamId> found;
  for (std::size_t looks = 0; !is_held_ && looks < limit; ++looks) {
    if (by_due_.empty() || by_due_.begin()->first > now) break;
    const core::StreamId id = by_due_.begin()->second;
    const stream::StreamRow* row = view.find(id);
    if (row == nullptr || row->deleted) {
      forget(id);
      continue;
    }
    // It was used since, or it is due.
    const core::WallMs due = deadline(id, *row);
    if (due <= now) found.push_back(id);
    place(id, watched_.at(id), std::max(due, now + kAgain));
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
