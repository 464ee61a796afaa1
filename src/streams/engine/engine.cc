#include "streams/engine/engine.h"

#include <optional>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/cleaner/cleaner.h"
#include "streams/engine/erasure/wal_eraser.h"
#include "streams/engine/lifecycle/caretaker.h"
#include "streams/engine/lifecycle/recovery.h"
#include "streams/engine/lifecycle/stream_creator.h"
#include "streams/engine/lifecycle/stream_transfers.h"
#include "streams/engine/lifecycle/wal_opener.h"
#include "streams/engine/read/batch_search.h"
#include "streams/engine/read/stream_reader.h"
#include "streams/engine/read/time_search.h"
#include "streams/engine/upload/uploader.h"
#include "streams/model/health/problems.h"
#include "streams/model/plan/adoption_plan.h"

namespace drivers {
namespace {

/// A life that never had a write-ahead log leaves none behind, however it ended.
bool did_last_life_write(const EngineContext& context) {
  const stream::ViewPtr view = context.view();
  const cluster::NodeRow* row = view->nodes.find(context.life.node);
  return row != nullptr && next(row->opened) == context.life.epoch;
}

/// Whether the last incarnation stored records with timestamps well after its last reported time.
/// Release 0.4 dated the uses of streams with that time, which lags for an hour after a downtime.
bool had_lagging_clock(EngineContext& context) {
  const core::PlausibleTime now = context.now();
  if (context.clock.doubted() <= 0) return false;
  const core::WallMs reported_ms = context.told_ms() + cluster::ExpiryClock::kAway;
  const stream::ViewPtr view = context.view();
  for (const auto& [id, row] : view->streams) {
    if (row.owner.node != context.life.node || row.extents.empty()) continue;
    const stream::Extent& newest = row.extents.back();
    if (newest.newest_ms <= reported_ms || now.is_future(newest.newest_ms)) continue;
    if (view->objects.find(newest.object)->reserved_ms <= reported_ms) return true;
  }
  return false;
}

/// A clean stop tells the command log all uses of streams with a TTL. After anything else it may
/// lack those within a slack, if the last life's own log vouches for that, or any.
void assume_uses(EngineContext& context, const Recovery& recovery, bool has_left) {
  if (had_lagging_clock(context)) return context.assume_all_used();
  if (has_left && did_last_life_write(context)) return;
  const core::Life last{context.life.node, core::Epoch{raw(context.life.epoch) - 1}};
  if (!recovery.has_kept_to_slack(last)) return context.assume_all_used();
  context.expiry.assume_slack(context.now());
}

/// Adopts all streams of the node's earlier incarnations, even those without WAL records.
ports::Task<core::Result<void>> adopt_streams(EngineContext& context, const Recovery& recovery,
                                              bool has_left) {
  std::vector<stream::Command> adoptions =
      stream::plan_adoption(*context.view(), context.life, context.options.is_log_shared);
  if (!adoptions.empty()) {
    assume_uses(context, recovery, has_left);
    CO_TRY(const std::vector<cmdlog::Outcome> outcomes,
           co_await context.ports.proposer.propose_all(std::move(adoptions)));
    for (const cmdlog::Outcome& outcome : outcomes) {
      if (outcome.holds()) continue;
      co_return command_rejected(
          core::Errc::fenced, "adopt the streams of this node's previous epoch", outcome.verdict);
    }
  }
  const stream::ViewPtr adopted = context.view();
  context.active.for_each([&](ActiveStream& stream) {
    const stream::StreamRow* row = adopted->find(stream.id);
    if (row != nullptr && context.owns(*row)) stream.known = row->epoch;
  });
  co_return core::Result<void>{};
}

}  // namespace

/// Each part depends only on those above it, except for the callback of `uses`.
struct Engine::Parts {
  Parts(EnginePorts ports, core::Life life, const EngineOptions& options)
      : context(std::move(ports), life, options) {}

  ports::Task<core::Result<std::uint64_t>> leave_mark() {
    const std::uint64_t sequence = uploader.trimmer().next_sequence();
    CO_TRY_VOID(co_await queue.prove());
    co_return sequence;
  }

  EngineContext context;
  Uploader uploader{context};
  UseKeeper uses{context, [this] { return leave_mark(); }};
  Caretaker caretaker{context, uses};
  ports::Signal wal_change{context.ports.executor};
  Creations creations{context.ports.executor};
  AppendLine line{context.ports.executor};
  StreamFinder finder{context};
  AppendQueue queue{context, uploader};
  WalOpener wal{context, queue, uses, uploader, wal_change};
  StreamTransfers transfers{context, finder, queue, uses, uploader, wal_change};
  WalEraser eraser{context, queue, uploader};
  StreamOpener opener{context, finder, transfers.releasing()};
  Appender appender{context, finder, opener, queue, uses, creations};
  StreamReader reader{context, finder, queue, uses};
  StreamCreator creator{context, finder, queue, appender, uploader, creations};
  StreamAdmin admin{context, finder, queue, reader, uploader};
  StreamTransactions transactions{context, finder, opener, queue};
  EngineStatus status{context, queue, uploader.trimmer()};
  std::vector<core::NodeId> clocks_apart;  // As last logged.
  std::optional<TimeSearch> times;         // Needs the engine, so its first use creates it.
};

Engine::Engine(EnginePorts ports, core::Life life, const EngineOptions& options, EngineHooks hooks)
    : Engine(std::make_unique<Parts>(std::move(ports), life, options)) {
  context().on_fatal = std::move(hooks.on_fatal);
  context().log_line = std::move(hooks.log_line);
  context().is_holder = std::move(hooks.holds_lease);
}

Engine::Engine(std::unique_ptr<Parts> parts)
    : LocalNode(parts->context), parts_(std::move(parts)) {}

Engine::~Engine() = default;

ports::Task<core::Result<void>> Engine::start(bool has_left) {
  const PhaseHold recovering(options().phases, Phase::recovery);
  if (options().is_retention_paused) log(stream::kRetentionPausedWarning);
  Recovery recovery(context());
  CO_TRY(const std::vector<core::Life> earlier, co_await recovery.run());
  parts_->uploader.trimmer().add_earlier_lives(earlier);
  parts_->uploader.trimmer().add_earlier_lives(recovery.leftovers());
  CO_TRY_VOID(co_await adopt_streams(context(), recovery, has_left));
  co_await parts_->caretaker.watch_streams();
  CO_TRY(const bool has_wal, co_await parts_->wal.open());
  if (has_wal) co_await parts_->transfers.open_adopted();
  ports::spawn(executor(), parts_->uploader.run());
  ports::spawn(executor(), parts_->caretaker.run());
  parts_->transfers.start();
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Engine::stop() {
  Parts& parts = *parts_;
  context().is_stopping = true;
  parts.wal_change.notify_all();
  while (parts.wal.is_retrying() || parts.transfers.is_running()) co_await parts.wal_change.wait();
  co_await parts.eraser.stop();
  context().ports.archive.request_carry = nullptr;
  if (parts.queue.is_open()) co_await parts.queue.writer()->wait_until_idle();
  co_await parts.caretaker.stop();
  co_await parts.uploader.stop();
  CO_TRY_VOID(co_await parts.uses.save_all());
  while (!context().active.dirty().empty()) CO_TRY_VOID(co_await parts.uploader.upload_now());
  co_await parts.uploader.trimmer().trim();
  CO_TRY_VOID(co_await parts.transfers.release_all());
  co_return co_await parts.wal.close_and_delete();
}

ports::Task<core::Result<stream::CreateReply>> Engine::create(stream::CreateRequest request) {
  return parts_->creator.create(std::move(request));
}

ports::Task<core::Result<stream::AppendReply>> Engine::append(stream::AppendRequest request) {
  return parts_->appender.append(std::move(request));
}

ports::Task<core::Result<stream::AppendReply>> Engine::append_in_line(
    stream::AppendRequest request) {
  AppendLine::Place place(parts_->line, request.name);
  co_await place.turn();
  co_return co_await parts_->appender.append(std::move(request), &place);
}

ports::Task<core::Result<stream::ReadReply>> Engine::read(stream::ReadRequest request) {
  if (request.from == stream::ReadStart::since) return read_since(std::move(request));
  return parts_->reader.read(std::nullopt, std::move(request));
}

ports::Task<core::Result<stream::ReadReply>> Engine::read_since(stream::ReadRequest request) {
  const auto known = co_await facts(request.name);
  if (!known && known.error().code != core::Errc::not_found)
    co_return std::unexpected(known.error());
  const auto time = static_cast<core::WallMs>(request.offset);
  request.from = stream::ReadStart::now;  // If the stream is gone, the read reports that.
  if (known && !known->deleted) {
    CO_TRY(const auto found, co_await times().first_since(request.name, *known, time));
    request.from = stream::ReadStart::offset;
    request.offset = found ? found->offset : known->tail;
  }
  CO_TRY(stream::ReadReply reply, co_await read(request));
  if (reply.status != stream::ReadStatus::trimmed) co_return reply;
  request.from = stream::ReadStart::beginning;
  co_return co_await read(std::move(request));
}

ports::Task<core::Result<stream::StreamFacts>> Engine::facts(std::string name) {
  return parts_->reader.facts(std::nullopt, std::move(name));
}

ports::Task<core::Result<DeleteStatus>> Engine::remove(std::string name) {
  return parts_->admin.remove(std::move(name));
}

ports::Task<core::Result<TrimStatus>> Engine::trim(std::string name, core::Offset start) {
  return parts_->admin.trim(std::move(name), start);
}

ports::Task<core::Result<std::vector<ListedStream>>> Engine::list(ListRequest request) {
  return parts_->reader.list(std::move(request));
}

void Engine::follow(std::string name, std::weak_ptr<TailListener> listener) {
  parts_->reader.follow(std::move(name), std::move(listener));
}

ports::Task<Engine::Confirmation> Engine::confirm_ownership() {
  return parts_->queue.confirm_ownership();
}

ports::Task<core::Result<stream::ReadReply>> Engine::read_with(
    std::optional<Confirmation> confirmed, stream::ReadRequest request) {
  return parts_->reader.read(std::move(confirmed), std::move(request));
}

ports::Task<core::Result<stream::StreamFacts>> Engine::facts_with(
    std::optional<Confirmation> confirmed, std::string name) {
  return parts_->reader.facts(std::move(confirmed), std::move(name));
}

std::optional<core::Offset> Engine::known_tail(const stream::View& view, core::StreamId id,
                                               const stream::StreamRow& row) {
  return parts_->reader.known_tail(view, id, row);
}

void Engine::follow(const stream::View& view, core::StreamId id,
                    std::weak_ptr<TailListener> listener) {
  parts_->reader.follow(view, id, std::move(listener));
}

std::uint64_t Engine::estimate_read(core::StreamId id, core::Offset from,
                                    std::uint64_t max_bytes) const {
  return drivers::estimate_read(context(), id, from, max_bytes);
}

StreamAdmin& Engine::admin() {
  return parts_->admin;
}

TimeSearch& Engine::times() {
  if (!parts_->times) parts_->times.emplace(*this);
  return *parts_->times;
}

StreamTransactions& Engine::transactions() {
  return parts_->transactions;
}

const EngineStatus& Engine::status() const {
  return parts_->status;
}

ports::Task<void> Engine::run_cleaner() {
  Cleaner cleaner(*this, parts_->uploader);
  co_await cleaner.run();
}

ports::Task<void> Engine::run_wal_eraser() {
  return parts_->eraser.run(*this);
}

/// No stream expires while the clocks of the nodes differ (rule P16). A use that a slow clock has
/// dated looks old, so all streams count as used during that time.
void Engine::observe(const stream::View& view) {
  if (!context().options.is_log_shared) return;
  context().clock.compare(view.nodes, context().read_clocks());
  const std::vector<core::NodeId> apart = context().clock.dissenters();
  if (std::exchange(parts_->clocks_apart, apart) == apart) return;
  context().expiry.set_clocks_apart(!apart.empty());
  context().assume_all_used();
  context().log_line(apart.empty() ? "the clocks of all nodes agree again"
                                   : stream::clock_disagreement_warning(apart));
}

void Engine::note_heartbeat(core::Time sent) {
  context().alive_at = sent;
}

core::WallMs Engine::accept_clock() {
  return context().clock.believe(context().read_clocks());
}

void Engine::on_append(std::function<void(core::StreamId, std::size_t bytes)> listener) {
  context().on_appended = std::move(listener);
}

ports::Task<core::Result<void>> Engine::prove_wal() {
  return parts_->queue.prove();
}

}  // namespace drivers
