#include "streams/engine/engine.h"

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/append/idle_opener.h"
#include "streams/engine/lifecycle/caretaker.h"
#include "streams/engine/lifecycle/forget_stream.h"
#include "streams/engine/lifecycle/recovery.h"
#include "streams/engine/lifecycle/use_keeper.h"
#include "streams/engine/storage/uploader.h"
#include "streams/model/plan/adoption_plan.h"
#include "streams/model/rejection_text.h"
#include "streams/ports/generation.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

namespace asio = ports::asio;

// How long after a failure to make a write-ahead log it is tried again.
constexpr core::Time kWalAgain = std::chrono::seconds(1);

constexpr core::Time kOpeningRetry = std::chrono::milliseconds(100);
constexpr core::Time kGenerationRetry = std::chrono::milliseconds(100);

/// What may be over by itself: space is freed, a disk is mounted again.
bool may_pass(core::Errc code) {
  return code == core::Errc::full || code == core::Errc::unavailable;
}

bool has_other_wal_place(const cluster::Nodes& nodes, const core::WalPlace& place) {
  return std::ranges::any_of(nodes.lives,
                             [&place](const auto& row) { return row.wal.store != place.store; });
}

}  // namespace

Engine::Engine(EnginePorts ports, core::Life life, const EngineOptions& options)
    : context_(std::move(ports), life, options),
      uploader_(std::make_unique<Uploader>(context_)),
      uses_(std::make_unique<UseKeeper>(context_, [this] { return leave_mark(); })),
      wal_change_(context_.ports.executor),
      creations_(context_.ports.executor),
      line_(context_.ports.executor),
      finder_(context_),
      opener_(context_, finder_, releasing_),
      idle_opener_(std::make_unique<IdleOpener>(context_, finder_, releasing_)),
      queue_(context_, *uploader_),
      appender_(context_, finder_, opener_, queue_, *uses_, creations_,
                [this](core::StreamId id, std::string batch) {
                  return base_of_repeat(id, std::move(batch));
                }) {}

Engine::~Engine() = default;

ports::Task<core::Result<void>> Engine::start(bool has_left) {
  const PhaseHold recovering(context_.options.phases, Phase::recovery);
  Recovery recovery(context_);
  CO_TRY(const std::vector<core::Life> earlier, co_await recovery.run());
  for (const core::Life life : earlier) uploader_->add_earlier_life(life);
  for (const core::Life life : recovery.leftovers()) uploader_->add_earlier_life(life);

  // Everything that earlier lives owned, whether or not their logs had anything.
  std::vector<stream::Command> adoptions =
      stream::plan_adoption(*context_.view(), context_.life, context_.options.is_log_shared);
  if (!adoptions.empty()) {
    assume_uses(recovery, has_left);
    CO_TRY(const std::vector<cmdlog::Outcome> outcomes,
           co_await context_.ports.proposer.propose_all(std::move(adoptions)));
    for (const cmdlog::Outcome& outcome : outcomes) {
      if (outcome.holds()) continue;
      co_return core::fail(
          core::Errc::fenced,
          std::string("could not adopt the streams of this node's previous epoch: ") +
              stream::rejection_text(outcome.verdict));
    }
  }
  const stream::ViewPtr adopted = context_.view();
  context_.active.for_each([&](ActiveStream& stream) {
    const stream::StreamRow* row = adopted->find(stream.id);
    if (row != nullptr && context_.owns(*row)) stream.known = row->epoch;
  });
  caretaker_ = std::make_unique<Caretaker>(context_, *uses_,
                                           [this](const stream::View& before, core::StreamId id) {
                                             forget_stream(context_, before, id);
                                           });
  co_await caretaker_->watch_streams();
  auto wal = co_await open_wal();
  if (!wal && !may_pass(wal.error().code)) co_return tl::unexpected<core::Error>(wal.error());
  if (wal) {
    begin_writing(std::move(*wal));
    (void)co_await uses_->mark();
    co_await open_adopted();
  } else {
    queue_.refuse(wal.error());
    is_opening_wal_ = true;
    context_.log_line("appends are refused until the write-ahead log can be opened: " +
                      wal.error().context);
    ports::spawn(context_.ports.executor, open_wal_later());
  }
  ports::spawn(context_.ports.executor, uploader_->run());
  ports::spawn(context_.ports.executor, caretaker_->run());
  is_moving_ = true;
  ports::spawn(context_.ports.executor, run_transfers());
  co_return core::Result<void>{};
}

/// Waits for an unavailable command log, like the other steps of a start. Other failures, such as a
/// full disk, must not keep the node down, so run_transfers() reports and retries them.
ports::Task<void> Engine::open_adopted() {
  for (;;) {
    const auto opened = co_await idle_opener_->open_all();
    if (opened) co_return;
    const core::Errc code = opened.error().code;
    if (code != core::Errc::unavailable && code != core::Errc::unknown) co_return;
    co_await context_.ports.timers.sleep_until(context_.ports.timers.now() + kOpeningRetry);
  }
}

/// A clean stop tells the command log all uses of streams with a TTL. After anything else it may
/// lack those within a slack, if the last life's own log vouches for that, or any.
void Engine::assume_uses(const Recovery& recovery, bool has_left) {
  if (has_left && did_last_life_write()) return;
  const core::Life last{context_.life.node, core::Epoch{raw(context_.life.epoch) - 1}};
  if (!recovery.has_kept_to_slack(last)) return context_.assume_all_used();
  context_.expiry.assume_slack(context_.now_ms());
}

ports::Task<core::Result<std::uint64_t>> Engine::leave_mark() {
  const std::uint64_t sequence = uploader_->next_sequence();
  CO_TRY_VOID(co_await prove_wal());
  co_return sequence;
}

/// A life that never had a write-ahead log leaves none behind, however it ended.
bool Engine::did_last_life_write() const {
  const stream::ViewPtr view = context_.view();
  const cluster::NodeRow* row = view->nodes.find(context_.life.node);
  return row != nullptr && next(row->opened) == context_.life.epoch;
}

/// The command log hears of the write-ahead log before anything is acknowledged that is only there.
ports::Task<core::Result<std::unique_ptr<ports::Wal>>> Engine::open_wal() {
  CO_TRY_VOID(co_await has_begun());
  // Whoever takes over goes by this life's log alone, which begins without a mark.
  if (context_.options.is_log_shared && context_.lacks_uses) {
    const auto saved = co_await uses_->save_all();
    if (!saved) co_return core::fail(core::Errc::unavailable, saved.error().context);
  }
  const auto [index, checksum] = context_.ports.proposer.position();
  const ports::WalOrigin origin{context_.cluster(), context_.life, index, checksum};
  CO_TRY(std::unique_ptr<ports::Wal> wal, co_await context_.ports.wals.create(origin));
  CO_TRY_VOID(co_await check_generation());
  const stream::Command command = cluster::OpenWal{context_.life, context_.ports.wal_place};
  CO_TRY(const cmdlog::Outcome outcome,
         co_await context_.ports.proposer.propose_until_known(command));
  if (!outcome.holds()) {
    co_return core::fail(core::Errc::fenced,
                         std::string("could not register this node's write-ahead log: ") +
                             stream::rejection_text(outcome.verdict));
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
ports::Task<core::Result<void>> Engine::check_generation() {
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

/// A log that one process writes may have kept in memory that this life began (LogSpace::memory). A
/// write-ahead log that was begun after entries which are lost with the process would refuse the
/// next start.
ports::Task<core::Result<void>> Engine::has_begun() {
  if (context_.options.is_log_shared) co_return core::Result<void>{};
  // And it must know what time it is before anything is dated: the next start may find another.
  const stream::Command now = stream::TouchStreams{
      .life = context_.life, .streams = {}, .at_ms = {}, .told_ms = context_.now_ms()};
  auto told = co_await context_.ports.proposer.propose(now);
  if (told) co_return core::Result<void>{};
  // Whether it is there matters to nobody: the next try says so again.
  if (told.error().code == core::Errc::unknown) told.error().code = core::Errc::unavailable;
  co_return tl::unexpected<core::Error>(std::move(told).error());
}

void Engine::begin_writing(std::unique_ptr<ports::Wal> wal) {
  uploader_->set_wal(wal.get());
  uploader_->watch_backups();
  queue_.open(std::move(wal));
  context_.ports.archive.request_carry = [this] {
    if (has_wal()) queue_.writer()->carry();
  };
}

/// A disk that is full or fails does not keep the node down: it reads and deletes until then.
ports::Task<void> Engine::open_wal_later() {
  while (!has_wal() && !context_.is_stopping) {
    const core::Time wake = context_.ports.timers.now() + kWalAgain;
    co_await ports::first_of(wal_change_.wait(), context_.ports.timers.sleep_until(wake));
    if (context_.is_stopping) break;
    auto wal = co_await open_wal();
    if (wal) {
      begin_writing(std::move(*wal));
      (void)co_await uses_->mark();
      context_.log_line("the write-ahead log is now open, and appends are accepted again");
    } else if (may_pass(wal.error().code)) {
      queue_.refuse(wal.error());
    } else {
      context_.on_fatal(wal.error());
      break;
    }
  }
  is_opening_wal_ = false;
  wal_change_.notify_all();
}

ports::Task<core::Result<void>> Engine::stop() {
  context_.is_stopping = true;
  wal_change_.notify_all();
  while (is_opening_wal_ || is_moving_) co_await wal_change_.wait();
  context_.ports.archive.request_carry = nullptr;
  if (has_wal()) co_await queue_.writer()->wait_until_idle();
  co_await caretaker_->stop();
  co_await uploader_->stop();
  CO_TRY_VOID(co_await uses_->save_all());
  while (!context_.active.dirty().empty()) CO_TRY_VOID(co_await uploader_->upload_now());

  co_await uploader_->trim_logs();
  CO_TRY_VOID(co_await release_all());
  if (!has_wal() || context_.active.first_needed(context_.life)) co_return core::Result<void>{};
  uploader_->set_wal(nullptr);
  queue_.close();
  CO_TRY_VOID(co_await context_.ports.wals.take_over(context_.life));
  const stream::Command recovered = cluster::RecoverLife{context_.life, context_.life};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(recovered));
  // While the command log counts on it, it must be there: a start that misses it is refused.
  if (!outcome.holds()) {
    co_return core::fail(
        core::Errc::fenced,
        std::string("could not release the write-ahead log, so it is kept for the next start: ") +
            stream::rejection_text(outcome.verdict));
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
