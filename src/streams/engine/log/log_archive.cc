#include "streams/engine/log/log_archive.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/core/marker.h"
#include "base/ports/concurrency.h"
#include "streams/engine/log/archive_store.h"
#include "streams/model/features.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/ports/generation.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

constexpr std::size_t kArchiveSegmentBytes = 8u << 20;

// Beyond this, requests that add entries fail, so that an outage of the store cannot fill memory.
constexpr std::size_t kMaxUnarchivedBytes = 64u << 20;

// A request gives the WAL this long before it also tries the archive.
constexpr core::Time kWalHeadStart = std::chrono::seconds(1);
constexpr core::Time kBestEffortTimeout = std::chrono::seconds(3);
constexpr core::Time kArchiveRoundTimeout = std::chrono::seconds(10);

std::unexpected<core::Error> not_durable(std::string_view reason) {
  return core::fail(Errc::unknown,
                    fmt::format("the change is in the command log, but could not be written to the "
                                "write-ahead log or the object store ({}); retry the request",
                                reason));
}

}  // namespace

LogArchive::LogArchive(ports::asio::any_io_executor executor, Proposer& proposer,
                       ports::ObjectStore& store, ports::Timers& timers, bool is_log_shared)
    : proposer_(proposer),
      store_(store),
      timers_(timers),
      tail_(is_log_shared),
      requested_(executor),
      changed_(std::move(executor)) {
  proposer_.on_entry([this](const Proposer::AppliedEntry& entry) { on_entry(entry); });
  proposer_.on_change([this](const stream::ViewPtr& view) { on_view(*view); });
  proposer_.before_snapshot = [this](core::Index index) { return archive_through(index); };
}

void LogArchive::on_entry(const Proposer::AppliedEntry& entry) {
  const stream::View& state = entry.state;
  is_enabled_ = state.nodes.cluster.supports(stream::feature::kLogArchive);
  if (!is_enabled_ || state.applied <= state.archive.begins) {
    tail_.reset(state.applied, entry.checksum);
    return;
  }
  tail_.add(entry.payload, entry.checksum);
  if (state.archive.upto <= tail_.archived()) return;
  tail_.drop_through(state.archive.upto);
  changed_.notify_all();
}

void LogArchive::on_view(const stream::View& view) {
  is_enabled_ = view.nodes.cluster.supports(stream::feature::kLogArchive);
  log_ = log_identity(view);
  if (view.applied == tail_.end()) return;
  // A snapshot was installed. It was stored only after its entries had been archived.
  tail_.reset(view.applied, proposer_.position().second);
  changed_.notify_all();
}

bool LogArchive::has_base() const {
  return proposer_.view()->archive.has_base() || own_snapshot_ != core::Index{};
}

bool LogArchive::has_entries_after(core::Index carried) const {
  return tail_.last_essential() > std::max(carried, tail_.archived());
}

stream::LogSegment LogArchive::entries_after(core::Index carried) const {
  return tail_.segment(log_, carried, tail_.last_essential(),
                       std::numeric_limits<std::size_t>::max());
}

void LogArchive::on_carried(core::Index index) {
  carried_ = index;
  changed_.notify_all();
}

void LogArchive::on_carry_failed() {
  carry_failures_ += 1;
  changed_.notify_all();
}

bool LogArchive::is_durable(core::Index index) const {
  return index <= std::max(carried_, tail_.archived());
}

/// Returns the number of a round that has not begun yet.
std::uint64_t LogArchive::request_round(core::Index index) {
  wanted_ = std::max(wanted_, index);
  rounds_requested_ = rounds_begun_ + 1;
  requested_.notify_all();
  return rounds_requested_;
}

/// False if the deadline had passed already.
Task<bool> LogArchive::wait_for_change(core::Time deadline) {
  if (timers_.now() >= deadline) co_return false;
  co_await ports::first_of(changed_.wait(), timers_.sleep_until(deadline));
  co_return true;
}

Task<core::Result<void>> LogArchive::make_durable(core::Time timeout) {
  const core::Index index = tail_.last_essential();
  if (is_durable(index)) co_return core::Result<void>();
  if (tail_.bytes() > kMaxUnarchivedBytes) {
    co_return not_durable(
        fmt::format("{} bytes of entries wait for the object store, and the "
                    "limit is {}",
                    tail_.bytes(), kMaxUnarchivedBytes));
  }
  const core::Time deadline = timers_.now() + timeout;
  const core::Time fallback = std::min(deadline, timers_.now() + kWalHeadStart);
  const std::uint64_t failures = carry_failures_;
  const auto may_be_carried = [&] { return request_carry && carry_failures_ == failures; };
  if (request_carry) request_carry();
  std::uint64_t round = 0;
  while (!is_durable(index)) {
    if (round == 0 && (!may_be_carried() || timers_.now() >= fallback))
      round = request_round(index);
    if (round != 0 && rounds_done_ >= round && !result_ && !may_be_carried()) {
      co_return not_durable(result_.error().context);
    }
    const core::Time wake = round == 0 ? fallback : deadline;
    const bool has_waited = co_await wait_for_change(wake);
    if (!has_waited && round != 0) co_return not_durable("timed out");
  }
  co_return core::Result<void>();
}

Task<void> LogArchive::try_make_durable() {
  (void)co_await make_durable(kBestEffortTimeout);
}

Task<core::Result<void>> LogArchive::archive_through(core::Index index) {
  if (!is_enabled_) co_return core::Result<void>();
  const core::Time deadline = timers_.now() + kArchiveRoundTimeout;
  const std::uint64_t round = request_round(index);
  while (rounds_done_ < round) {
    const bool has_waited = co_await wait_for_change(deadline);
    if (!has_waited) co_return core::fail(Errc::unavailable, "archiving the command log timed out");
  }
  if (!result_ || index <= tail_.archived()) co_return result_;
  co_return core::fail(Errc::unavailable,
                       fmt::format("command log entry {} is not stored yet", raw(index)));
}

/// Any segment may use up the first reserve, and another program may take the rest of its space
/// long before a stream is deleted. Deletions therefore have a reserve of their own.
Task<core::Result<void>> LogArchive::before_deleting() {
  const core::Index index = tail_.last_change();
  const auto archived = co_await archive_through(index);
  if (archived || archived.error().code != Errc::full) co_return archived;
  (void)co_await store_.remove(deletion_reserve_name(log_.cluster));
  co_return co_await archive_through(index);
}

Task<core::Result<void>> LogArchive::before_deleting_doomed() {
  // Every failed upload dooms an object, which must not use up the deletion reserve.
  const auto archived = co_await archive_through(tail_.last_change());
  if (archived || archived.error().code != Errc::full) co_return archived;
  if (!tail_.has_merge()) co_return core::Result<void>();
  co_return co_await before_deleting();
}

/// The entries come first, so that a diverged log is detected before it leaves a snapshot.
Task<core::Result<void>> LogArchive::archive_snapshot() {
  const stream::ViewPtr view = proposer_.view();
  const std::uint64_t checksum = proposer_.position().second;
  CO_TRY_VOID(co_await archive_through(view->applied));
  co_return co_await write_view(view, checksum);
}

Task<core::Result<void>> LogArchive::write_view(stream::ViewPtr view, std::uint64_t checksum) {
  if (view->applied > tail_.last_stored()) {
    co_return core::fail(Errc::unavailable, "the newest command log entries are not stored yet");
  }
  CO_TRY_VOID(co_await write_snapshot(store_, view, checksum));
  own_snapshot_ = std::max(own_snapshot_, view->applied);
  co_return core::Result<void>();
}

Task<core::Error> LogArchive::run() {
  for (;;) {
    while (rounds_begun_ == rounds_requested_) co_await requested_.wait();
    rounds_begun_ += 1;
    rounds_.begin(timers_.now());
    auto result = co_await run_round();
    rounds_.end(result);
    if (!result && (result.error().code == Errc::fenced || result.error().code == Errc::corrupt)) {
      co_return result.error();
    }
    if (!result) {
      failures_ += 1;
      if (result.error().code != Errc::full) result.error().code = Errc::unavailable;
      result.error().context = "cannot archive the command log: " + result.error().context;
    }
    result_ = std::move(result);
    rounds_done_ = rounds_begun_;
    changed_.notify_all();
  }
}

/// A recovery creates its marker before it lists the archive. It therefore sees every segment that
/// was written before a check that found no marker.
Task<core::Result<void>> LogArchive::run_round() {
  const core::Index upto = std::min(wanted_, tail_.last_stored());
  CO_TRY_VOID(co_await check_store());
  core::Result<void> written;
  if (!has_base()) written = co_await write_view(proposer_.view(), proposer_.position().second);
  core::Index reached = tail_.archived();
  while (written && reached < upto) {
    const auto end = co_await write_after(reached, upto);
    if (end) {
      reached = std::max(*end, tail_.archived());
    } else {
      written = std::unexpected(end.error());
    }
  }
  if (!written && written.error().code != Errc::full) co_return written;
  CO_TRY_VOID(co_await ports::check_generation(store_, log_.cluster, log_.generation));
  tail_.drop_through(reached);
  generation_checks_ += 1;
  co_return written;
}

/// A node that started during an outage has not verified that the store is the cluster's.
Task<core::Result<void>> LogArchive::check_store() {
  if (is_store_checked_) co_return core::Result<void>();
  CO_TRY_VOID(co_await store_.head(core::marker_name(log_.cluster, core::StoreKind::objects)));
  is_store_checked_ = true;
  co_return core::Result<void>();
}

/// Archives at least one entry after `after`, and returns the last one.
Task<core::Result<core::Index>> LogArchive::write_after(core::Index after, core::Index upto) {
  const stream::LogSegment segment = tail_.segment(log_, after, upto, kArchiveSegmentBytes);
  auto written = co_await write_segment(store_, segment);
  if (!written && written.error().code == Errc::full) {
    (void)co_await store_.remove(stream::archive_reserve_name(log_.cluster));
    written = co_await write_segment(store_, segment);
  }
  if (written) co_return segment.end();
  if (written.error().code != Errc::conflict) co_return std::unexpected(written.error());
  const stream::ArchiveName name{log_, false, next(segment.after)};
  co_return co_await adopt_segment(name);
}

/// Another node, or an earlier attempt, has archived the next entries. Returns the last of them.
Task<core::Result<core::Index>> LogArchive::adopt_segment(stream::ArchiveName name) {
  const auto segment = co_await read_segment(store_, name);
  if (!segment && segment.error().code == Errc::corrupt) {
    log_line(segment.error().context + "; archiving a snapshot in its place");
    CO_TRY_VOID(co_await write_view(proposer_.view(), proposer_.position().second));
    co_return own_snapshot_;
  }
  if (!segment) co_return std::unexpected(segment.error());
  const core::Index end = segment->end();
  if (end > tail_.end()) CO_TRY_VOID(co_await proposer_.sync());
  if (end < tail_.archived() || tail_.checksum_at(end) == segment->end_checksum()) co_return end;
  const stream::RollbackEvidence evidence{
      "log archive object", name_of(name),
      fmt::format("it has entry {}, which is now missing or different", raw(end))};
  co_return std::unexpected(stream::rollback_error(tail_.end(), {evidence}));
}

}  // namespace drivers
