#include "streams/engine/lifecycle/use_keeper.h"

#include <cstdlib>
#include <utility>
#include <vector>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

// What is looked at, and told, in one go.
constexpr std::size_t kStreamsPerRound = 1'024;
// Readers wait so long for a command log that does not answer, once.
constexpr core::Time kPatience = std::chrono::seconds(1);
// Clocks may be apart for days, and the write-ahead log is trimmed only up to its newest mark.
constexpr core::Time kMarkAgain = std::chrono::seconds(10);

}  // namespace

UseKeeper::UseKeeper(EngineContext& context, Mark mark)
    : context_(context),
      mark_(std::move(mark)),
      saves_(context.ports.executor, context.ports.timers, core::Time::zero(),
             [this] { return save_some(); }) {}

ports::Task<core::Result<void>> UseKeeper::keep() {
  if (!context_.lacks_uses) {
    const auto saved = co_await saves_.ask();
    if (saved) co_return saved;
  }
  context_.lacks_uses = true;
  if (is_marked()) co_return core::Result<void>{};
  const auto marked = co_await mark();
  if (marked) co_return marked;
  if (context_.options.is_log_shared) {
    co_return core::fail(
        core::Errc::unavailable,
        "could not record the access that renews the stream's TTL: " + marked.error().context);
  }
  if (context_.lacks_uses && !std::exchange(has_given_up_, true)) {
    context_.log_line(
        "could not save the last access times of streams with a TTL, so they are kept in memory "
        "only: " +
        marked.error().context);
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> UseKeeper::mark() {
  if (!context_.lacks_uses) co_return core::Result<void>{};
  CO_TRY(const std::uint64_t sequence, co_await mark_());
  marked_at_ = context_.ports.timers.now();
  if (context_.lacks_uses) context_.mark = sequence;  // Else the log has heard of all meanwhile.
  co_return core::Result<void>{};
}

ports::Task<void> UseKeeper::save() {
  if (context_.lacks_uses && !context_.clock.is_disputed()) {
    co_await save_all();
    co_return;
  }
  if (!context_.mark || context_.ports.timers.now() - marked_at_ >= kMarkAgain) {
    (void)co_await mark();
  }
  // Others must know this node's clock before anything expires.
  const bool is_first = context_.options.is_log_shared && !has_told_;
  const core::WallMs since_told = std::abs(context_.report_ms() - context_.told_ms());
  const bool is_recent = since_told < cluster::ClockComparison::kTellAgain;
  const bool is_told = !is_first && is_recent;
  if (context_.expiry.has_unsaved() || !is_told) (void)co_await saves_.ask();
}

ports::Task<core::Result<void>> UseKeeper::save_some() {
  stream::TouchStreams uses =
      context_.expiry.unsaved(*context_.view(), context_.life, kStreamsPerRound);
  const std::vector<core::StreamId> streams = uses.streams;
  const core::Time give_up = context_.ports.timers.now() + kPatience;
  const auto told =
      co_await ports::first_of(tell(std::move(uses)), context_.ports.timers.sleep_until(give_up));
  const core::Result<void>* answer = std::get_if<0>(&told);
  if (answer != nullptr && *answer) co_return core::Result<void>{};
  context_.expiry.save_again(streams);
  if (answer != nullptr) co_return *answer;
  co_return core::fail(core::Errc::unknown, "the command log is not responding");
}

ports::Task<core::Result<void>> UseKeeper::tell(stream::TouchStreams uses) {
  uses.told_ms = context_.report_ms();
  const stream::Command command = std::move(uses);
  CO_TRY_VOID(co_await context_.ports.proposer.propose(command));
  has_told_ = true;
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> UseKeeper::save_all() {
  Slice slice(context_.ports.executor);
  for (core::StreamId from{1}; from != Expiry::kNoMore;) {
    stream::TouchStreams uses =
        context_.expiry.all_unsaved(*context_.view(), context_.life, from, kStreamsPerRound);
    if (!uses.streams.empty()) CO_TRY_VOID(co_await tell(std::move(uses)));
    co_await slice.pause();
  }
  // What was used meanwhile.
  while (context_.lacks_uses && context_.expiry.has_unsaved()) CO_TRY_VOID(co_await saves_.ask());
  if (context_.clock.is_disputed()) co_return core::Result<void>{};  // More go unnoted.
  context_.mark.reset();
  has_given_up_ = false;
  if (std::exchange(context_.lacks_uses, false)) context_.upload_wanted.notify_all();
  co_return core::Result<void>{};
}

}  // namespace drivers
