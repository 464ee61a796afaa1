#include "streams/engine/lifecycle/wal_opener.h"

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/upload/uploader.h"
#include "streams/ports/generation.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

constexpr core::Time kWalRetry = std::chrono::seconds(1);
constexpr core::Time kGenerationRetry = std::chrono::milliseconds(100);

/// Whether the failure can end without a restart, for example when space is freed.
bool may_pass(core::Errc code) {
  return code == core::Errc::full || code == core::Errc::unavailable;
}

bool has_other_wal_place(const cluster::Nodes& nodes, const core::WalPlace& place) {
  return std::ranges::any_of(nodes.lives,
                             [&place](const auto& row) { return row.wal.store != place.store; });
}

}  // namespace

ports::Task<core::Result<void>> record_time(EngineContext& context) {
  if (context.options.is_log_shared) co_return core::Result<void>{};
  const stream::Command now = stream::TouchStreams{
      .life = context.life, .streams = {}, .at_ms = {}, .told_ms = context.report_ms()};
  auto told = co_await context.ports.proposer.propose(now);
  if (told) co_return core::Result<void>{};
  // The command is safe to repeat.
  if (told.error().code == core::Errc::unknown) told.error().code = core::Errc::unavailable;
  co_return std::unexpected<core::Error>(std::move(told).error());
}

ports::Task<core::Result<bool>> WalOpener::open() {
  const core::Result<void> opened = co_await try_open();
  if (opened) co_return true;
  if (!may_pass(opened.error().code)) co_return std::unexpected(opened.error());
  is_retrying_ = true;
  context_.log_line("appends are refused until the write-ahead log can be opened: " +
                    opened.error().context);
  ports::spawn(context_.ports.executor, retry());
  co_return false;
}

ports::Task<void> WalOpener::retry() {
  while (!queue_.is_open() && !context_.is_stopping) {
    const core::Time wake = context_.ports.timers.now() + kWalRetry;
    co_await ports::first_of(wal_change_.wait(), context_.ports.timers.sleep_until(wake));
    if (context_.is_stopping) break;
    const core::Result<void> opened = co_await try_open();
    if (opened) {
      context_.log_line("the write-ahead log is now open, and appends are accepted again");
    } else if (!may_pass(opened.error().code)) {
      context_.on_fatal(opened.error());
      break;
    }
  }
  is_retrying_ = false;
  wal_change_.notify_all();
}

ports::Task<core::Result<void>> WalOpener::try_open() {
  auto wal = co_await create();
  if (!wal) {
    if (may_pass(wal.error().code)) queue_.refuse(wal.error());
    co_return std::unexpected(wal.error());
  }
  uploader_.trimmer().set_wal(wal->get());
  uploader_.watch_backups();
  queue_.open(std::move(*wal));
  context_.ports.archive.request_carry = [this] {
    if (queue_.is_open()) queue_.writer()->carry();
  };
  (void)co_await uses_.mark();
  co_return core::Result<void>{};
}

/// Creates the WAL and registers it in the command log, which must precede any append.
ports::Task<core::Result<std::unique_ptr<ports::Wal>>> WalOpener::create() {
  // The next start would refuse a WAL that was created after entries that a crash has lost.
  CO_TRY_VOID(co_await record_time(context_));
  // A takeover looks for a mark (see UseKeeper) only in this WAL, which begins without one.
  if (context_.options.is_log_shared && context_.lacks_uses) {
    const auto saved = co_await uses_.save_all();
    if (!saved) co_return core::fail(core::Errc::unavailable, saved.error().context);
  }
  const auto [index, checksum] = context_.ports.proposer.position();
  const ports::WalOrigin origin{context_.cluster(), context_.life, index, checksum};
  CO_TRY(std::unique_ptr<ports::Wal> wal, co_await context_.ports.wals.create(origin));
  CO_TRY_VOID(co_await check_generation());
  const stream::Command command = cluster::OpenWal{context_.life, context_.ports.wal_place};
  CO_TRY(const cmdlog::Outcome outcome,
         co_await context_.ports.proposer.propose_until_known(command, &may_register_late_));
  if (!outcome.holds()) {
    co_return command_rejected(core::Errc::fenced, "register this node's write-ahead log",
                               outcome.verdict);
  }
  // A recovery finds a WAL in a location of its own only through this entry.
  if (has_other_wal_place(context_.view()->nodes, context_.ports.wal_place)) {
    LogArchive& archive = context_.ports.archive;
    (void)co_await archive.archive_through(archive.tail().last_change());
  }
  co_return wal;
}

/// A recovery marks the stores before it lists the WALs to seal them. A WAL that it did not list
/// was therefore created after the marker.
ports::Task<core::Result<void>> WalOpener::check_generation() {
  ports::SharedWalStore* shared = ports::as_shared(context_.ports.wals);
  // A recovery needs the lock of a local WAL directory, and the admission has checked the marker.
  if (shared == nullptr) co_return core::Result<void>{};
  ports::Timers& timers = context_.ports.timers;
  for (;;) {
    const std::uint64_t generation = context_.view()->archive.generation;
    const auto checked =
        co_await ports::check_generation(shared->objects(), context_.cluster(), generation);
    if (checked || checked.error().code == core::Errc::fenced || context_.is_stopping) {
      co_return checked;
    }
    co_await timers.sleep_until(timers.now() + kGenerationRetry);
  }
}

ports::Task<core::Result<void>> WalOpener::close_and_delete() {
  if (!queue_.is_open() || context_.active.first_needed(context_.life))
    co_return core::Result<void>{};
  uploader_.trimmer().set_wal(nullptr);
  queue_.close();
  CO_TRY_VOID(co_await context_.ports.wals.take_over(context_.life));
  const stream::Command recovered = cluster::RecoverLife{context_.life, context_.life};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(recovered));
  // A start fails if a WAL that the command log refers to is missing.
  if (!outcome.holds()) {
    co_return command_rejected(core::Errc::fenced,
                               "release the write-ahead log, so it is kept for the next start",
                               outcome.verdict);
  }
  // Until this life has ended, a delayed OpenWal makes the command log refer to the WAL again.
  if (may_register_late_) {
    context_.log_line(
        "the next start will delete the write-ahead log: its registration had to be retried");
    co_return core::Result<void>{};
  }
  const auto archived = co_await context_.ports.archive.before_deleting();
  if (!archived) {
    context_.log_line("the next start will delete the write-ahead log: " +
                      archived.error().context);
    co_return core::Result<void>{};
  }
  CO_TRY_VOID(co_await context_.ports.wals.remove(context_.life));
  co_return core::Result<void>{};
}

}  // namespace drivers
