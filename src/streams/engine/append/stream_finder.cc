#include "streams/engine/append/stream_finder.h"

#include <memory>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/lifecycle/expire_stream.h"
#include "streams/engine/lifecycle/forget_stream.h"
#include "streams/model/rewind/rewinds.h"

namespace drivers {
namespace {

/// Whether a deletion was proposed and its outcome is unknown. It may still take effect, and other
/// nodes would then report the stream as gone before this node does.
bool may_be_deleted(const EngineContext& context, core::StreamId id) {
  const auto doubt = context.in_doubt.find(id);
  return doubt != context.in_doubt.end() && !doubt->second.is_expiry;
}

}  // namespace

stream::StreamFacts stream_facts(const EngineContext& context, const FoundStream& found) {
  stream::StreamFacts facts;
  facts.id = found.id;
  facts.config = found.row->config;
  facts.start = found.row->start;
  facts.deleted = found.row->deleted;
  const ActiveStream* stream = context.active.find(found.id);
  facts.tail = stream != nullptr ? stream->durable : found.row->end;
  facts.closed = stream != nullptr ? stream->ended.has_value() : found.row->ended.has_value();
  facts.damaged = stream != nullptr && stream->damage;
  facts.timeline = stream::timeline_of(*found.view, *found.row);
  if (found.row->cleaner) {
    facts.revision = found.row->cleaner->revision;
    facts.compacted_end = found.row->cleaner->changed_end;
  }
  return facts;
}

StreamFinder::StreamFinder(EngineContext& context)
    : context_(context),
      log_end_(context.ports.executor, context.ports.timers, core::Time::zero(),
               [this] { return context_.ports.proposer.sync(); }) {}

std::optional<FoundStream> StreamFinder::find(stream::ViewPtr view, const std::string& name) {
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) return std::nullopt;
  const stream::StreamRow* row = view->find(*id);
  if (row == nullptr) return std::nullopt;
  const bool can_expire = !row->deleted && (row->config.ttl_s || row->config.expires_at_ms);
  const bool is_over = can_expire && context_.expiry.is_expired(*id, *row, context_.now());
  return FoundStream{*id, row, std::move(view), is_over};
}

std::optional<FoundStream> StreamFinder::at_hand(const std::string& name) {
  std::optional<FoundStream> found = find(context_.view(), name);
  if (!found || found->is_expired) return std::nullopt;
  if (!is_at_hand(*found->view, found->id, *found->row)) return std::nullopt;
  return found;
}

bool StreamFinder::is_at_hand(const stream::View& view, core::StreamId id,
                              const stream::StreamRow& row) {
  if (row.deleted) return false;
  const stream::Route route = stream::route_to(view, context_.life, row);
  const bool is_sure = !context_.options.is_log_shared || !may_be_deleted(context_, id);
  if (route.kind != stream::RouteKind::here || !is_sure) return false;
  forget_if_stale(id, row);
  return true;
}

ports::Task<core::Result<std::optional<FoundStream>>> StreamFinder::look_up(std::string name) {
  std::optional<core::Time> patience;
  bool has_asked = !context_.options.is_log_shared;
  for (;;) {
    const std::optional<FoundStream> found = find(context_.view(), name);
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
    CO_TRY_VOID(co_await expire(found->id));
  }
}

ports::Task<core::Result<void>> StreamFinder::wait_for(stream::Route route, core::Index seen,
                                                       std::optional<core::Time>& patience) {
  if (route.kind == stream::RouteKind::elsewhere) {
    co_return core::redirect(route.address);
  }
  const core::Time now = context_.ports.timers.now();
  if (!patience) patience = now + context_.options.transfer_patience;
  if (route.kind == stream::RouteKind::nobody && !context_.options.is_log_shared) {
    co_return core::fail(
        core::Errc::unavailable,
        "the stream's owner is down; a single node serves only the streams of its own ID, so set "
        "--node-id to the owner that `clouduler admin stream NAME` shows");
  }
  if (route.kind == stream::RouteKind::nobody || now >= *patience || context_.is_stopping) {
    co_return core::fail(core::Errc::unavailable,
                         "the stream's owner is down or is transferring the stream; retry shortly");
  }
  co_await ports::first_of(context_.ports.proposer.changed(seen),
                           context_.ports.timers.sleep_until(*patience));
  co_return core::Result<void>{};
}

/// Every change of owner raises the stream's epoch, so a stream that was elsewhere is ahead by at
/// least two. It is ahead by one if this node opened it and missed the response.
void StreamFinder::forget_if_stale(core::StreamId id, const stream::StreamRow& row) {
  const ActiveStream* stream = context_.active.find(id);
  if (stream != nullptr && raw(row.epoch) > raw(stream->known) + 1) drop(id);
}

void StreamFinder::drop(core::StreamId id) {
  if (ActiveStream* stream = context_.active.find(id)) {
    auto update = std::make_shared<stream::TailUpdate>();
    update->tail = stream->durable;
    update->gone = true;
    stream->publish(update);
  }
  context_.active.erase(id);
}

/// Has no effect if the stream was used or deleted meanwhile, so the caller must look again.
ports::Task<core::Result<void>> StreamFinder::expire(core::StreamId id) {
  const stream::ViewPtr before = context_.view();
  CO_TRY(const cmdlog::Outcome outcome, co_await expire_stream(context_, id));
  if (outcome.verdict == cmdlog::Verdict::not_live) {
    co_return core::fail(
        core::Errc::fenced,
        "could not expire the stream because this node's epoch has ended (not_live)");
  }
  forget_stream(context_, *before, id);
  co_return core::Result<void>{};
}

}  // namespace drivers
