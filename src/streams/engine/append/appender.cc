#include "streams/engine/append/appender.h"

#include <utility>

#include "streams/engine/lifecycle/expire_stream.h"
#include "streams/engine/lifecycle/use_keeper.h"
#include "streams/engine/read/batch_search.h"
#include "streams/model/plan/transaction_plan.h"
#include "streams/model/state/participation.h"

namespace drivers {
namespace {

/// See stream::AppendFacts::unreliable_until_ms.
core::WallMs unreliable_until_ms(const stream::StreamRow& row) {
  return row.loss && !row.loss->has_exact_producers ? row.loss->at_ms : 0;
}

}  // namespace

ports::Task<Appender::Outcome> Appender::append(stream::AppendRequest request,
                                                AppendLine::Place* place,
                                                std::optional<core::StreamId> id) {
  bool has_asked = !context_.options.is_log_shared;
  for (;;) {
    Target target = id ? Target() : target_at_hand(request.name);
    if (target.stream == nullptr) {
      auto waiting = id ? wait_for_stream(*id) : wait_for_name(request.name);
      CO_TRY(target, co_await std::move(waiting));
      if (target.stream == nullptr) co_return stream::AppendReply{.status = target.refusal};
    }
    id = target.found.id;
    CO_TRY(const stream::AppendDecision decision, decide(target, request));
    const core::WallMs after_ms = unreliable_until_ms(*target.found.row);
    target.found = {};  // An old view that is held makes every command copy the rows it changes.
    if (decision.action != stream::AppendAction::answer) {
      AppendQueue::Submission submission =
          queue_.submit(*target.stream, decision.action, request, after_ms);
      if (place != nullptr) place->leave();
      const core::Result<void> written = co_await std::move(submission.written);
      queue_.count(submission, written);
      CO_TRY_VOID(written);
      co_return decision.reply;
    }
    if (decision.reply.status == stream::AppendStatus::not_in_transaction && !has_asked) {
      // The transaction may have begun on another node a moment ago.
      has_asked = true;
      CO_TRY_VOID(co_await finder_.catch_up());
      continue;
    }
    CO_TRY(const bool holds, co_await confirm(*id, place));
    if (!holds) continue;
    stream::AppendReply reply = decision.reply;
    if (request.first_sequence) {
      reply.duplicate_base =
          co_await find_resent_batch(context_, *id, std::move(request.batch.bytes));
    }
    co_return reply;
  }
}

/// Records the use of the stream, which restarts its TTL.
Appender::Obstacle Appender::obstacle_at(const FoundStream& found) {
  // The content that came with the creation is appended first.
  if (found.row->awaits_content && creations_.names.contains(found.row->name)) {
    return Obstacle::creation;
  }
  if (context_.expiring.contains(found.id) || may_yet_expire(context_, found.id)) {
    return Obstacle::expiry;
  }
  return uses_.note_use(found.id, *found.row) ? Obstacle::unsaved_use : Obstacle::none;
}

core::Result<void> Appender::check_node() const {
  if (context_.is_stopping) return shutting_down();
  return queue_.can_write();
}

Appender::Target Appender::target_at_hand(const std::string& name) {
  if (!check_node()) return {};
  std::optional<FoundStream> found = finder_.at_hand(name);
  if (!found || obstacle_at(*found) != Obstacle::none) return {};
  ActiveStream* stream = opener_.if_writable(*found);
  return {.found = std::move(*found), .stream = stream};
}

ports::Task<core::Result<Appender::Target>> Appender::wait_for_name(std::string name) {
  if (context_.is_stopping) co_return shutting_down();
  for (;;) {
    CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
    if (!found) co_return Target();
    if (found->row->deleted) co_return Target{.refusal = stream::AppendStatus::deleted};
    const core::StreamId id = found->id;
    const Obstacle obstacle = obstacle_at(*found);
    if (obstacle == Obstacle::none) co_return co_await wait_for_stream(id);
    if (obstacle == Obstacle::creation) co_await creations_.ended.wait();
    if (obstacle == Obstacle::expiry) CO_TRY_VOID(co_await keep_stream(context_, id));
    if (obstacle == Obstacle::unsaved_use) CO_TRY_VOID(co_await uses_.keep());
  }
}

ports::Task<core::Result<Appender::Target>> Appender::wait_for_stream(core::StreamId id) {
  CO_TRY_VOID(queue_.can_write());
  const core::Result<ActiveStream*> stream = co_await opener_.writable(id);
  if (!stream && stream.error().code == core::Errc::not_found) co_return Target();
  if (!stream) co_return std::unexpected<core::Error>(stream.error());
  CO_TRY_VOID(check_node());  // A shutdown may have begun while the stream was being opened.
  const stream::ViewPtr view = context_.view();
  co_return Target{.found = {id, view->find(id), view}, .stream = *stream};
}

core::Result<stream::AppendDecision> Appender::decide(const Target& target,
                                                      const stream::AppendRequest& request) {
  const ActiveStream& stream = *target.stream;
  const stream::View& view = *target.found.view;
  stream::AppendFacts facts;
  facts.content_type = target.found.row->config.content_type;
  facts.id = stream.id;
  facts.tail = stream.assigned;
  facts.ended = stream.assigned_end ? &*stream.assigned_end : nullptr;
  facts.producers = &stream.producers;
  if (!stream.producers.empty()) {
    facts.producers_since_ms = context_.producers_since(stream.producers.newest_ms());
  }
  if (stream.producers.has_loss()) facts.losses_since_ms = context_.losses_since();
  facts.unreliable_until_ms = unreliable_until_ms(*target.found.row);
  facts.deleted = target.found.row->deleted;
  facts.standing = stream::standing_of(view, stream.id, request.batch.bytes);
  if (request.close && stream::is_in_transaction(view, stream.id)) {
    return core::fail(
        core::Errc::unavailable,
        "cannot close the stream while a Kafka transaction is open in it; retry later");
  }
  stream::AppendDecision decision = stream::check_append(facts, request);
  if (decision.action != stream::AppendAction::answer) TRY_VOID(queue_.check_room());
  return decision;
}

/// A reply that writes nothing may depend on appends that can still fail, and is wrong if another
/// node has taken over. Call this directly after the decision. Returns false if an append failed.
ports::Task<core::Result<bool>> Appender::confirm(core::StreamId id, AppendLine::Place* place) {
  CO_TRY(const bool is_settled, co_await queue_.settled(id));
  if (!is_settled) co_return false;
  if (place != nullptr) place->leave();
  if (!queue_.is_fresh()) CO_TRY_VOID(co_await queue_.prove());
  co_return true;
}

}  // namespace drivers
