#include <boost/asio/experimental/awaitable_operators.hpp>
#include <utility>

#include "streams/engine/engine.h"

namespace drivers {

namespace {

/// Whether somebody had it deleted and the log's answer was lost. It may happen at any time yet,
/// and other nodes then say that it is gone: this one has to know as much before it says anything.
bool may_be_deleted(const EngineContext& context, core::StreamId id) {
  const auto doubt = context.in_doubt.find(id);
  return doubt != context.in_doubt.end() && !doubt->second.is_expiry;
}

}  // namespace

/// The stream, if this node may answer for it without asking anybody.
std::optional<Engine::Found> Engine::at_hand(const std::string& name) {
  std::optional<Found> found = find(context_.view(), name);
  if (!found || found->row->deleted || found->is_expired) return std::nullopt;
  const stream::Route route = stream::route_to(*found->view, context_.life, *found->row);
  const bool is_sure = !context_.options.is_log_shared || !may_be_deleted(context_, found->id);
  if (route.kind != stream::RouteKind::here || !is_sure) return std::nullopt;
  forget_if_stale(found->id, *found->row);
  return found;
}

/// The stream, soft-deleted or one that this node answers for; none if there is none of that name.
/// elsewhere: another node answers. unavailable: nobody does at the moment.
ports::Task<core::Result<std::optional<Engine::Found>>> Engine::look_up(std::string name) {
  std::optional<core::Time> patience;
  bool has_asked = !context_.options.is_log_shared;
  for (;;) {
    const std::optional<Found> found = find(context_.view(), name);
    if (!found || found->row->deleted) {
      // Another node may have created it a moment ago, and told its client so (rule P07).
      if (has_asked) co_return found;
      has_asked = true;
      CO_TRY_VOID(co_await log_end_.ask());
      continue;
    }
    const stream::Route route = stream::route_to(*found->view, context_.life, *found->row);
    if (route.kind != stream::RouteKind::here) {
      CO_TRY_VOID(co_await wait_for(route, found->view->applied, patience));
      continue;
    }
    if (!has_asked && may_be_deleted(context_, found->id)) {
      has_asked = true;
      CO_TRY_VOID(co_await log_end_.ask());
      continue;
    }
    forget_if_stale(found->id, *found->row);
    if (!found->is_expired) co_return found;
    CO_TRY_VOID(co_await expire(*found));
  }
}

/// Returns once the view is newer than `seen`, if the stream is about to become this node's.
ports::Task<core::Result<void>> Engine::wait_for(stream::Route route, core::Index seen,
                                                 std::optional<core::Time>& patience) {
  using namespace ports::asio::experimental::awaitable_operators;
  if (route.kind == stream::RouteKind::elsewhere) {
    co_return core::fail(core::Errc::elsewhere, route.address);
  }
  const core::Time now = context_.ports.timers.now();
  if (!patience) patience = now + context_.options.transfer_patience;
  if (route.kind == stream::RouteKind::nobody || now >= *patience || context_.is_stopping) {
    co_return core::fail(core::Errc::unavailable,
                         "the stream's owner is down or is transferring the stream; retry shortly");
  }
  co_await (context_.ports.proposer.changed(seen) || context_.ports.timers.sleep_until(*patience));
  co_return core::Result<void>{};
}

/// Whether nobody can have taken over from this node yet. Rule P06.
bool Engine::is_fresh() const {
  const core::Time limit = context_.options.fresh_for;
  return limit == core::Time::zero() || context_.ports.timers.now() - context_.alive_at <= limit;
}

ports::Task<core::Result<void>> Engine::write_proof() {
  if (const auto able = can_write(); !able) co_return able;
  // The stop waits for what is under way in the log, and then lets go of it.
  const bool is_ending = !writer_ || context_.is_stopping;
  if (is_ending) co_return core::fail(core::Errc::unavailable, "this node is shutting down");
  auto proof = co_await writer_->prove();
  // Of a proof nothing is left behind that may come true later.
  if (!proof && proof.error().code == core::Errc::unknown) {
    proof.error().code = core::Errc::unavailable;
  }
  co_return proof;
}

}  // namespace drivers
