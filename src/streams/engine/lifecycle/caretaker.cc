#include "streams/engine/lifecycle/caretaker.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "streams/engine/lifecycle/expire_stream.h"
#include "streams/engine/lifecycle/forget_stream.h"
#include "streams/model/archive/merge_sources.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/health/problems.h"
#include "streams/model/state/rollback_audit.h"

namespace drivers {
namespace {

// A pass does not grow with what piled up; the rest waits for the next pass.
constexpr std::size_t kObjectsPerPass = 64;
constexpr std::size_t kStreamsPerPass = 1024;
// Many may expire together: if each waited for the log by itself, those that come next would pile
// up.
constexpr std::size_t kExpiredAtOnce = 256;

}  // namespace

ports::Task<void> Caretaker::run() {
  is_running_ = true;
  while (!is_stopping_) {
    const core::Time wake = context_.ports.timers.now() + context_.options.sweep_interval;
    co_await ports::first_of(changed_.wait(), context_.ports.timers.sleep_until(wake));
    if (!is_stopping_) co_await pass();
  }
  is_running_ = false;
  changed_.notify_all();
}

ports::Task<void> Caretaker::stop() {
  is_stopping_ = true;
  changed_.notify_all();
  while (is_running_) co_await changed_.wait();
}

ports::Task<void> Caretaker::pass() {
  context_.blocks.forget_unread(context_.ports.timers.now());
  settle_doubts();
  co_await damage_.pass();
  co_await expire_due();
  co_await uses_.save();
  co_await give_up_reservations();
  if (!context_.is_holder()) co_return;  // What follows is one node's work for all (rule P14).
  const auto compacted = co_await compactor_.pass();
  if (!compacted) context_.log_line("compaction failed: " + compacted.error().context);
  co_await remove_doomed();
  co_await remove_orphans();
  co_await advance_erasure();
}

ports::Task<void> Caretaker::advance_erasure() {
  const std::uint64_t round = compactor_.erasures().round();
  const auto within_ms = static_cast<core::WallMs>(core::ms_of(context_.options.erase_within));
  std::optional<stream::Command> command =
      stream::plan_erasure(*context_.view(), context_.life, within_ms, context_.now().date_ms());
  if (!command && round == searched_round_) {
    const bool is_complete = co_await compactor_.erasures().is_round_complete();
    if (is_complete) command = stream::FinishErasure{context_.life, round};
  }
  if (command) (void)co_await context_.ports.proposer.propose(*command);
}

/// Removals whose answer was lost: those that happened are carried on here.
void Caretaker::settle_doubts() {
  const stream::ViewPtr view = context_.view();
  std::erase_if(context_.in_doubt, [&](const auto& one) {
    const auto& [id, doubt] = one;
    const stream::StreamRow* row = view->find(id);
    if (row != nullptr && !row->deleted) return false;
    forget_stream(context_, *doubt.before, id);
    return true;
  });
}

ports::Task<void> Caretaker::watch_streams() {
  const stream::ViewPtr view = context_.view();
  const core::PlausibleTime now = context_.now();
  // A jump of the clock changes when each stream is due.
  if (std::exchange(clock_jumps_, context_.clock.jumps()) != context_.clock.jumps()) {
    next_unwatched_ = core::StreamId{1};
  }
  for (auto at = view->streams.from(next_unwatched_); at != std::default_sentinel; ++at) {
    const auto [id, row] = *at;
    context_.expiry.watch(id, row, now);
    if (slice_.is_full()) co_await slice_.pause();
  }
  next_unwatched_ = view->next_stream;
}

ports::Task<void> Caretaker::expire_due() {
  co_await watch_streams();
  const stream::ViewPtr before = context_.view();
  const core::PlausibleTime now = context_.now();
  doubt_clock();
  if (context_.clock.is_disputed()) context_.expiry.assume_used(now);
  const std::vector<core::StreamId> due = context_.expiry.due(*before, now, kStreamsPerPass);
  for (std::size_t at = 0; at < due.size();) {
    const stream::ViewPtr view = context_.view();
    std::vector<core::StreamId> over;
    for (; at < due.size() && over.size() < kExpiredAtOnce; ++at) {
      if (may_expire(*view, due[at])) over.push_back(due[at]);
    }
    if (over.empty()) continue;
    const auto outcomes = co_await expire_streams(context_, over);
    if (!outcomes) co_return;
    for (std::size_t i = 0; i < over.size(); ++i) {
      if ((*outcomes)[i].holds()) forget_stream(context_, *view, over[i]);
    }
  }
}

bool Caretaker::may_expire(const stream::View& view, core::StreamId id) const {
  const stream::StreamRow* row = view.find(id);
  if (row == nullptr || row->deleted || !context_.owns(*row)) return false;
  if (context_.expiring.contains(id)) return false;
  if (!context_.expiry.is_expired(id, *row, context_.now())) return false;
  const ActiveStream* stream = context_.active.find(id);
  return stream == nullptr || !stream->undo;  // Else an append is under way.
}

/// Says once that the clock jumped, and once that it is believed again.
void Caretaker::doubt_clock() {
  const core::WallMs doubted = context_.clock.doubted();
  const bool is_news = (doubted != 0) != (doubted_ != 0);
  // A second jump forward may show that the uses since the first one were dated too early.
  if (doubted_ > 0 && doubted > doubted_ + cluster::ExpiryClock::kSlewed)
    context_.assume_all_used();
  doubted_ = doubted;
  if (!is_news) return;
  context_.log_line(doubted == 0 ? "the wall clock is trusted again"
                                 : stream::clock_jump_warning(doubted));
}

/// Reservations that nobody uploads for: of this life, which nobody else can tell, if the answer to
/// the reservation, or to giving it up, was lost; and, as one node's work for all, of lives that
/// are over.
ports::Task<void> Caretaker::give_up_reservations() {
  const stream::ViewPtr view = context_.view();
  const bool is_holder = context_.is_holder();
  std::vector<core::ObjectId> abandoned;
  for (const auto& [id, row] : view->objects) {
    if (abandoned.size() >= kObjectsPerPass) break;
    if (slice_.is_full()) co_await slice_.pause();
    if (row.state != stream::ObjectState::reserved) continue;
    const bool mine = row.life == context_.life;
    const bool is_left =
        mine ? context_.reservations->is_left(id) : is_holder && !view->nodes.is_live(row.life);
    if (!is_left) continue;
    // This life knows that its own upload was not committed, so the WAL still has the records.
    if (!mine) {
      const stream::DataObject object{context_.cluster(), row.life, id};
      const bool may_delete = co_await deletions_.may_delete(object);
      if (!may_delete) continue;
    }
    abandoned.push_back(id);
  }
  if (abandoned.empty()) co_return;
  const stream::Command command = stream::AbandonObjects{context_.life, std::move(abandoned)};
  (void)co_await context_.ports.proposer.propose(command);
}

/// The oldest view that another node may still read from, as its last heartbeat said. This node's
/// own readers take a newer view when they miss an object.
core::Index Caretaker::oldest_in_use(const stream::View& view) const {
  core::Index oldest = view.applied;
  for (const auto& [id, row] : view.nodes.rows) {
    if (id != context_.life.node && !row.fenced) oldest = std::min(oldest, row.used);
  }
  return oldest;
}

/// Logs at most one failure per minute.
ports::Task<bool> Caretaker::remove_object(std::string name) {
  const auto removed = co_await context_.ports.store.remove(std::move(name));
  const core::Time now = context_.ports.timers.now();
  if (!removed && now >= next_failure_line_) {
    next_failure_line_ = now + std::chrono::minutes(1);
    context_.log_line("deleting a data object failed and will be retried: " +
                      removed.error().context);
  }
  co_return removed.has_value();
}

/// Returns the objects that are gone.
ports::Task<std::vector<core::ObjectId>> Caretaker::remove_objects(
    std::vector<stream::DataObject> objects) {
  std::vector<std::string> names;
  for (const stream::DataObject& object : objects) names.push_back(name_of(object));
  bool are_gone = false;
  if (names.size() > 1) are_gone = (co_await context_.ports.store.remove_all(names)).has_value();
  std::vector<core::ObjectId> removed;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    bool is_gone = are_gone;
    if (!is_gone) is_gone = co_await remove_object(names[i]);
    if (is_gone) removed.push_back(objects[i].id);
  }
  co_return removed;
}

/// An object goes once every node has passed the entry that doomed it (rule P15).
ports::Task<void> Caretaker::remove_doomed() {
  const stream::ViewPtr view = context_.view();
  const core::Index oldest = oldest_in_use(*view);
  std::vector<stream::DataObject> doomed;
  std::uint64_t bytes = 0;
  auto at = view->objects.from(next_doomed_);
  for (; at != std::default_sentinel && doomed.size() < kObjectsPerPass; ++at) {
    if (slice_.is_full()) co_await slice_.pause();
    const auto [id, row] = *at;
    if (row.state != stream::ObjectState::doomed || row.doomed_at > oldest) continue;
    if (stream::is_held_for_backup(*view, id, row)) continue;
    doomed.push_back({context_.cluster(), row.life, id});
    bytes += row.bytes;
  }
  const bool may_wait = doomed.size() < kObjectsPerPass && bytes < context_.options.object_bytes &&
                        !view->erasure.is_running();
  const core::Time now = context_.ports.timers.now();
  const bool is_from_first = next_doomed_ == core::ObjectId{};
  next_doomed_ = at == std::default_sentinel ? core::ObjectId{} : (*at).key;
  if (doomed.empty() || (may_wait && is_from_first && now < next_removal_)) co_return;
  const auto archived = co_await context_.ports.archive.before_deleting_doomed();
  if (!archived && archived.error().code != core::Errc::full) co_return;
  if (!archived) {
    // The other objects hold only deleted records, and deleting them makes room for the archive.
    const std::set<core::ObjectId> needed = stream::merge_sources(context_.ports.archive.tail());
    std::erase_if(doomed, [&needed](const auto& object) { return needed.contains(object.id); });
  }
  std::vector<core::ObjectId> removed = co_await remove_objects(std::move(doomed));
  if (removed.empty()) co_return;
  next_removal_ = now + context_.options.cleanup_interval;
  const stream::Command command = stream::ForgetObjects{context_.life, std::move(removed)};
  (void)co_await context_.ports.proposer.propose(command);
}

/// Objects that arrived in the store after their ids had been forgotten.
ports::Task<void> Caretaker::remove_orphans() {
  const std::uint64_t round = compactor_.erasures().round();
  const bool is_due_for_erasure = round != 0 && round != searched_round_;
  if (context_.ports.timers.now() < next_search_ && !is_due_for_erasure) co_return;
  next_search_ = context_.ports.timers.now() + context_.options.orphan_interval;
  const auto listed = co_await context_.ports.store.list(stream::data_prefix(context_.cluster()));
  if (!listed) co_return;
  // What another node reserved before the listing must be in the view.
  if (context_.options.is_log_shared && !co_await context_.ports.proposer.sync()) co_return;
  const stream::ViewPtr view = context_.view();
  bool are_all_gone = true;
  for (const ports::ObjectInfo& info : *listed) {
    if (slice_.is_full()) co_await slice_.pause();
    const auto object = stream::data_object_of(context_.cluster(), info.name);
    if (!object) continue;
    if (const auto ahead = stream::check_object_name(*view, *object)) {
      context_.on_fatal(stream::rollback_error(view->applied, {*ahead}));
      co_return;
    }
    if (view->objects.contains(object->id)) continue;
    const bool may_delete = co_await deletions_.may_delete(*object);
    if (!may_delete) continue;
    const auto archived = co_await context_.ports.archive.before_deleting();
    if (!archived) co_return;
    const bool is_gone = co_await remove_object(info.name);
    are_all_gone = are_all_gone && is_gone;
  }
  if (are_all_gone) searched_round_ = round;
}

}  // namespace drivers
