#include "streams/engine/append/stream_opener.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/core/check.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/model/features.h"
#include "streams/model/leadership/leaders.h"

namespace drivers {

stream::Route StreamOpener::route_of(const FoundStream& found) const {
  stream::Route route = stream::route_to(*found.view, context_.life, *found.row);
  // A stream that is being closed soon has an owner again, possibly this node.
  if (route.kind == stream::RouteKind::here && releasing_.contains(found.id)) {
    route.kind = stream::RouteKind::soon;
  }
  return route;
}

ActiveStream* StreamOpener::if_writable(const FoundStream& found) {
  if (route_of(found).kind != stream::RouteKind::here) return nullptr;
  finder_.forget_if_stale(found.id, *found.row);
  ActiveStream& stream = context_.active.get(found.id, *found.row);
  // The stream may have been released and reopened since its last append. A recovery rejects
  // records of the earlier epoch (rule P03).
  const bool is_open = found.row->open && stream.epoch == found.row->epoch;
  return is_open && stream.has_producers && !stream.damage ? &stream : nullptr;
}

ports::Task<core::Result<ActiveStream*>> StreamOpener::writable(core::StreamId id) {
  std::optional<core::Time> patience;
  for (;;) {
    const stream::ViewPtr view = context_.view();
    const FoundStream found{id, view->find(id), view};
    if (found.row == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
    if (ActiveStream* stream = if_writable(found)) co_return stream;
    stream::Route route = route_of(found);
    if (route.kind == stream::RouteKind::here) {
      CO_TRY_VOID(co_await open_once(found));
    } else {
      CO_TRY_VOID(co_await finder_.wait_for(std::move(route), view->applied, patience));
    }
  }
}

/// Opens the stream, or waits for the request that is opening it. Success means "look again".
ports::Task<core::Result<void>> StreamOpener::open_once(FoundStream found) {
  ActiveStream& stream = context_.active.get(found.id, *found.row);
  if (stream.damage) co_return core::fail(core::Errc::corrupt, *stream.damage);
  if (stream.opened) {
    co_await stream.opened->wait();
    co_return core::Result<void>{};
  }
  stream.opened = std::make_unique<ports::Signal>(context_.ports.executor);
  const ports::Signal* mine = stream.opened.get();
  const auto opened = co_await open(found.id);
  // The stream may have been dropped meanwhile, and another request may be opening it.
  ActiveStream* still = context_.active.find(found.id);
  if (still != nullptr && still->opened.get() == mine) {
    const std::unique_ptr<ports::Signal> signal = std::move(still->opened);
    signal->notify_all();
  }
  if (opened) co_return opened;
  const stream::ViewPtr now = context_.view();
  const stream::StreamRow* before = found.row;
  const stream::StreamRow* after = now->find(found.id);
  if (after == nullptr) co_return opened;
  // Its state was dropped because another node owned it meanwhile.
  const bool was_dropped = opened.error().code == core::Errc::not_found && !after->deleted;
  // Or it moved before the command log could open it here, and its new owner must be asked.
  const bool has_moved = opened.error().code == core::Errc::unavailable &&
                         (after->epoch != before->epoch || after->owner != before->owner ||
                          after->transfer != before->transfer);
  if (was_dropped || has_moved) co_return core::Result<void>{};
  co_return opened;
}

ports::Task<core::Result<void>> StreamOpener::open(core::StreamId id) {
  CO_TRY_VOID(co_await load_producers(context_, id));
  const ActiveStream* known = context_.active.find(id);
  if (known == nullptr) co_return core::fail(core::Errc::not_found, "the stream was deleted");
  if (take_opened(id)) co_return core::Result<void>{};
  // A shutdown releases all streams. Reopening one would raise its epoch just before it moves.
  if (context_.is_stopping) co_return shutting_down();
  const stream::Command command = stream::OpenStream{context_.life, id, known->durable};
  auto proposed = co_await context_.ports.proposer.propose(command);
  if (!proposed && !stream::opens_ahead(*context_.view())) {
    proposed.error().context +=
        "; " + stream::feature::kOpeningAhead.refusal(context_.view()->nodes.cluster.format_level);
  }
  CO_TRY(const cmdlog::Outcome outcome, std::move(proposed));
  ActiveStream* stream = context_.active.find(id);
  if (stream == nullptr || outcome.verdict == cmdlog::Verdict::not_found) {
    co_return core::fail(core::Errc::not_found, "the stream was deleted");
  }
  if (outcome.verdict == cmdlog::Verdict::changed_since) {
    co_return core::fail(core::Errc::unavailable,
                         "the stream has just moved to another node; retry the request");
  }
  if (!outcome.holds()) {
    co_return command_rejected(core::Errc::fenced, "open the stream for writing", outcome.verdict);
  }
  stream->epoch = stream->known = core::Epoch{outcome.value};
  co_return core::Result<void>{};
}

/// Takes over the epoch of a stream that was opened ahead of its first append.
bool StreamOpener::take_opened(core::StreamId id) {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (row == nullptr || !row->open || row->transfer) return false;
  if (row->owner != context_.life || row->opened_by != context_.life) return false;
  ActiveStream& stream = *context_.active.find(id);
  // State from before another node owned the stream must have been dropped.
  CHECK(row->epochs.empty() || row->epochs.back().start == stream.durable);
  stream.epoch = stream.known = row->epoch;
  return true;
}

}  // namespace drivers
