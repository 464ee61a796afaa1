#include "streams/engine/lifecycle/expire_stream.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "streams/model/state/lifetime.h"

namespace drivers {

Doubt doubt_of(const stream::View& before, core::StreamId id, bool is_expiry) {
  const auto line = std::make_shared<stream::View>();
  for (;;) {
    const stream::StreamRow* row = before.find(id);
    if (row == nullptr) break;
    line->streams.put(id, *row);
    if (!row->fork) break;
    id = row->fork->parent;
  }
  return Doubt{line, is_expiry};
}

bool may_yet_expire(const EngineContext& context, core::StreamId id) {
  const auto doubt = context.in_doubt.find(id);
  return doubt != context.in_doubt.end() && doubt->second.is_expiry;
}

ports::Task<core::Result<std::vector<cmdlog::Outcome>>> expire_streams(
    EngineContext& context, std::vector<core::StreamId> streams) {
  const stream::ViewPtr before = context.view();
  const core::WallMs now_ms = context.now().date_ms();
  std::vector<stream::Command> commands;
  for (const core::StreamId id : streams) {
    context.expiring.insert(id);
    const stream::StreamRow& row = *before->find(id);
    // The monotonic clock can show that a stream has expired whose last use is dated in the future.
    const core::WallMs at_ms =
        row.config.ttl_s ? std::max(now_ms, row.touched_ms + stream::ttl_ms(row)) : now_ms;
    commands.emplace_back(stream::ExpireStream{context.life, id, row.touched_ms, at_ms});
  }
  const auto outcomes = co_await context.ports.proposer.propose_all(std::move(commands));
  const bool is_unknown = !outcomes && outcomes.error().code == core::Errc::unknown;
  for (const core::StreamId id : streams) {
    if (is_unknown) context.in_doubt.emplace(id, doubt_of(*before, id, true));
    context.expiring.erase(id);
  }
  context.expiry_settled.notify_all();
  // Of a node that is otherwise at rest nobody else may notice that its life is over.
  if (outcomes && outcomes->front().verdict == cmdlog::Verdict::not_live) {
    context.on_fatal(core::Error{
        core::Errc::fenced,
        "this node's epoch has ended: the command log rejected its request to expire a stream"});
  }
  co_return outcomes;
}

ports::Task<core::Result<cmdlog::Outcome>> expire_stream(EngineContext& context,
                                                         core::StreamId id) {
  constexpr cmdlog::Outcome kLookAgain{.verdict = cmdlog::Verdict::changed_since};
  if (context.view()->find(id) == nullptr) co_return kLookAgain;
  if (context.expiring.contains(id)) {
    while (context.expiring.contains(id)) co_await context.expiry_settled.wait();
    co_return kLookAgain;
  }
  std::vector<core::StreamId> one{id};
  CO_TRY(const auto outcomes, co_await expire_streams(context, std::move(one)));
  co_return outcomes.front();
}

ports::Task<core::Result<void>> keep_stream(EngineContext& context, core::StreamId id) {
  while (context.expiring.contains(id)) co_await context.expiry_settled.wait();
  const stream::ViewPtr view = context.view();
  const stream::StreamRow* row = view->find(id);
  if (!may_yet_expire(context, id) || row == nullptr) co_return core::Result<void>{};
  const core::WallMs used = std::max(context.now().date_ms(), row->touched_ms + 1);
  const stream::Command command =
      stream::TouchStreams{.life = context.life, .streams = {id}, .at_ms = {used}};
  CO_TRY(const cmdlog::Outcome outcome, co_await context.ports.proposer.propose(command));
  if (outcome.verdict == cmdlog::Verdict::applied) context.in_doubt.erase(id);
  co_return core::Result<void>{};
}

}  // namespace drivers
