#include <algorithm>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/engine.h"
#include "streams/engine/lifecycle/expire_stream.h"
#include "streams/engine/lifecycle/forget_stream.h"
#include "streams/engine/storage/uploader.h"
#include "streams/model/rejection_text.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

// Of a slice: looking a stream up by its name, and telling of it.
constexpr std::size_t kStepsPerName = 4;

/// The log did not do it: this life is over, or the stream became another node's meanwhile.
tl::unexpected<core::Error> refused(const char* what, cmdlog::Verdict verdict) {
  const bool is_over = verdict == cmdlog::Verdict::not_live;
  return core::fail(
      is_over ? core::Errc::fenced : core::Errc::unavailable,
      std::string("the stream was not ") + what + ": " + stream::rejection_text(verdict));
}

}  // namespace

stream::StreamFacts Engine::facts_of(const FoundStream& found) {
  stream::StreamFacts facts;
  facts.id = found.id;
  facts.config = found.row->config;
  facts.start = found.row->start;
  facts.deleted = found.row->deleted;
  const ActiveStream* stream = context_.active.find(found.id);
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

ports::Task<core::Result<stream::StreamFacts>> Engine::facts(std::string name) {
  return facts_with(std::nullopt, std::move(name));
}

ports::Task<core::Result<stream::StreamFacts>> Engine::facts_with(
    std::optional<Confirmation> confirmed, std::string name) {
  if (confirmed) CO_TRY_VOID(*confirmed);
  if (!confirmed && !queue_.is_fresh()) CO_TRY_VOID(co_await prove_wal());
  CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
  if (!found) co_return core::fail(core::Errc::not_found, "no stream named " + name);
  const stream::StreamFacts facts = facts_of(*found);
  if (!facts.damaged) co_return facts;
  co_return core::fail(core::Errc::corrupt, *context_.active.find(found->id)->damage);
}

ports::Task<core::Result<std::vector<ListedStream>>> Engine::list(ListRequest request) {
  const stream::ViewPtr view = context_.view();
  std::vector<ListedStream> listed;
  const std::string& from = std::max(request.prefix, request.start_after);
  Slice slice(context_.ports.executor);  // Any number of them may be over, and not be listed.
  for (auto at = view->names.from(from); at != std::default_sentinel; ++at) {
    const auto [name, id] = *at;
    if (listed.size() >= request.limit || !name.starts_with(request.prefix)) break;
    if (slice.is_full(kStepsPerName)) co_await slice.pause();
    if (name == request.start_after || durable::is_reserved(name)) continue;
    const std::optional<FoundStream> found = finder_.find(view, name);
    if (!found || found->row->deleted) continue;
    if (found->is_expired && context_.owns(*found->row)) continue;
    listed.push_back(ListedStream{name, facts_of(*found)});
  }
  co_return listed;
}

void Engine::follow(std::string name, std::weak_ptr<TailListener> listener) {
  const std::shared_ptr<TailListener> present = listener.lock();
  if (!present) return;
  auto update = std::make_shared<stream::TailUpdate>();
  const std::optional<FoundStream> found = finder_.at_hand(name);
  if (!found || context_.is_stopping) {  // Whoever listens reads again, and hears why.
    update->gone = true;
    present->on_tail(std::move(update));
    return;
  }
  ActiveStream& stream = context_.active.get(found->id, *found->row);
  if (!stream.listeners) {
    stream.listeners = std::make_unique<std::vector<std::weak_ptr<TailListener>>>();
  }
  std::erase_if(*stream.listeners, [](const auto& one) { return one.expired(); });
  stream.listeners->push_back(std::move(listener));
  update->tail = stream.durable;
  update->closed = stream.ended.has_value();
  present->on_tail(std::move(update));
}

ports::Task<core::Result<DeleteStatus>> Engine::remove(std::string name) {
  CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
  // This may be the retry of a deletion that is not in the stores yet.
  if (!found || found->row->deleted) co_await context_.ports.archive.try_make_durable();
  if (!found) co_return DeleteStatus::not_found;
  if (found->row->deleted) co_return DeleteStatus::deleted;
  const core::StreamId id = found->id;
  const stream::ViewPtr view = found->view;
  const stream::Command command = stream::DeleteStream{context_.life, id};
  const auto outcome = co_await context_.ports.proposer.propose(command);
  if (!outcome) {
    if (outcome.error().code == core::Errc::unknown) {
      context_.in_doubt.emplace(id, doubt_of(*view, id, false));
    }
    co_return tl::unexpected<core::Error>(outcome.error());
  }
  if (outcome->verdict == cmdlog::Verdict::not_found) co_return DeleteStatus::not_found;
  if (!outcome->holds()) co_return refused("deleted", outcome->verdict);
  forget_stream(context_, *view, id);
  co_await context_.ports.archive.try_make_durable();
  if (outcome->verdict == cmdlog::Verdict::applied) co_return DeleteStatus::done;
  // Another request, or the stream's expiry, came first.
  co_return context_.view()->find(id) == nullptr ? DeleteStatus::not_found : DeleteStatus::deleted;
}

ports::Task<core::Result<TrimStatus>> Engine::trim(std::string name, core::Offset start) {
  for (;;) {
    if (context_.is_stopping)
      co_return core::fail(core::Errc::unavailable, "this node is shutting down");
    CO_TRY_VOID(co_await confirm_ownership());
    CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
    if (!found) co_return TrimStatus::not_found;
    if (found->row->deleted) co_return TrimStatus::deleted;
    if (start > facts_of(*found).tail) co_return TrimStatus::beyond_tail;
    if (start > found->row->end) {
      // Only what data objects hold can be dropped: the rest has to get there first.
      CO_TRY_VOID(co_await uploader_->upload_now());
      const ActiveStream* stream = context_.active.find(found->id);
      // What cannot be read back never gets there.
      if (stream != nullptr && stream->is_set_aside) {
        co_return core::fail(core::Errc::corrupt, *stream->damage);
      }
      continue;
    }
    const stream::Command command = stream::TrimStream{context_.life, found->id, start};
    CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(command));
    if (outcome.holds()) {
      co_await context_.ports.archive.try_make_durable();
      co_return TrimStatus::done;
    }
    if (outcome.verdict == cmdlog::Verdict::not_found) co_return TrimStatus::not_found;
    co_return refused("trimmed", outcome.verdict);
  }
}

}  // namespace drivers
