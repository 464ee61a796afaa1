#include "streams/engine/stream_admin.h"

#include <algorithm>
#include <utility>

#include "streams/engine/lifecycle/expire_stream.h"
#include "streams/engine/lifecycle/forget_stream.h"
#include "streams/engine/read/stream_reader.h"
#include "streams/engine/upload/uploader.h"

namespace drivers {
namespace {

const char kBytes[] = "application/octet-stream";
constexpr int kTries = 5;  // Another node may take streams back meanwhile.

/// The command was rejected because this node is fenced or the stream has a new owner.
std::unexpected<core::Error> refused(const char* what, cmdlog::Verdict verdict) {
  const bool is_over = verdict == cmdlog::Verdict::not_live;
  return core::fail(
      is_over ? core::Errc::fenced : core::Errc::unavailable,
      std::string("the stream was not ") + what + ": " + stream::rejection_text(verdict));
}

/// Skips the names of streams that are deleted or do not exist.
std::vector<core::StreamId> ids_of(const stream::View& view,
                                   const std::vector<std::string>& names) {
  std::vector<core::StreamId> ids;
  for (const std::string& name : names) {
    const core::StreamId* id = view.names.find(name);
    const stream::StreamRow* row = id == nullptr ? nullptr : view.find(*id);
    if (row != nullptr && !row->deleted) ids.push_back(*id);
  }
  return ids;
}

}  // namespace

ports::Task<core::Result<std::vector<bool>>> StreamAdmin::create_streams(
    std::vector<std::string> names, stream::TopicSettings first) {
  if (context_.is_stopping) co_return shutting_down();
  std::vector<stream::Command> commands;
  for (std::string& name : names) {
    stream::CreateStream command;
    command.life = context_.life;
    command.name = std::move(name);
    command.config.content_type = kBytes;
    command.at_ms = context_.now().date_ms();
    command.placed = true;
    commands.emplace_back(std::move(command));
  }
  if (!commands.empty()) std::get<stream::CreateStream>(commands.back()).topic = std::move(first);
  CO_TRY(const auto outcomes, co_await context_.ports.proposer.propose_all(std::move(commands)));
  std::vector<bool> made;
  for (const cmdlog::Outcome& outcome : outcomes) {
    const bool is_taken =
        outcome.verdict == cmdlog::Verdict::exists || outcome.verdict == cmdlog::Verdict::redundant;
    if (!is_taken && !outcome.holds())
      co_return command_rejected(core::Errc::fenced, "create the stream", outcome.verdict);
    made.push_back(!is_taken);
  }
  CO_TRY_VOID(co_await context_.make_durable());
  co_return made;
}

ports::Task<core::Result<void>> StreamAdmin::create_anywhere(std::string name,
                                                             stream::TopicSettings topic) {
  std::vector<std::string> names(1, name);
  CO_TRY(const std::vector<bool> made, co_await create_streams(std::move(names), std::move(topic)));
  if (!made.front()) co_return core::fail(core::Errc::conflict, "the stream already exists");
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> StreamAdmin::configure_topic(core::StreamId first,
                                                             stream::TopicSettings seen,
                                                             stream::TopicSettings wanted) {
  const stream::Command command =
      stream::ConfigureTopic{context_.life, first, std::move(seen), std::move(wanted)};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(command));
  if (outcome.holds()) {
    co_await context_.ports.archive.try_make_durable();
    co_return core::Result<void>{};
  }
  if (outcome.verdict == cmdlog::Verdict::not_live) {
    co_return command_rejected(core::Errc::fenced, "change the topic configuration",
                               outcome.verdict);
  }
  co_return core::fail(core::Errc::conflict,
                       "another request changed the topic at the same time; retry");
}

ports::Task<core::Result<TrimStatus>> StreamAdmin::trim(std::string name, core::Offset start) {
  for (;;) {
    if (context_.is_stopping) co_return shutting_down();
    CO_TRY_VOID(co_await queue_.confirm_ownership());
    CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
    if (!found) co_return TrimStatus::not_found;
    if (found->row->deleted) co_return TrimStatus::deleted;
    if (start > stream_facts(context_, *found).tail) co_return TrimStatus::beyond_tail;
    if (start > found->row->end) {
      // Only uploaded records can be trimmed.
      CO_TRY_VOID(co_await uploader_.join_upload());
      const ActiveStream* stream = context_.active.find(found->id);
      // Corrupt WAL records are never uploaded.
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

ports::Task<core::Result<DeleteStatus>> StreamAdmin::remove(std::string name) {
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
    co_return std::unexpected<core::Error>(outcome.error());
  }
  if (outcome->verdict == cmdlog::Verdict::not_found) co_return DeleteStatus::not_found;
  if (!outcome->holds()) co_return refused("deleted", outcome->verdict);
  forget_stream(context_, *view, id);
  co_await context_.ports.archive.try_make_durable();
  if (outcome->verdict == cmdlog::Verdict::applied) co_return DeleteStatus::done;
  // Another request, or the stream's expiry, came first.
  co_return context_.view()->find(id) == nullptr ? DeleteStatus::not_found : DeleteStatus::deleted;
}

ports::Task<core::Result<DeleteStatus>> StreamAdmin::remove_anywhere(std::string name) {
  const stream::ViewPtr view = context_.view();
  const core::StreamId* id = view->names.find(name);
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row != nullptr && !row->deleted && row->owner != context_.life) {
    const stream::Command command =
        stream::TransferStream{.life = context_.life, .stream = *id, .to = context_.life.node};
    CO_TRY_VOID(co_await context_.ports.proposer.propose(command));
  }
  // remove() waits for the transfer.
  co_return co_await remove(std::move(name));
}

/// Transfers the streams of other nodes to this node, and waits until they have arrived.
ports::Task<core::Result<void>> StreamAdmin::gather(std::vector<std::string> names) {
  const stream::ViewPtr view = context_.view();
  std::vector<std::string> others;
  std::vector<stream::Command> commands;
  for (const std::string& name : names) {
    const core::StreamId* id = view->names.find(name);
    const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
    if (row == nullptr || row->deleted || row->owner == context_.life) continue;
    others.push_back(name);
    commands.emplace_back(
        stream::TransferStream{.life = context_.life, .stream = *id, .to = context_.life.node});
  }
  CO_TRY_VOID(co_await context_.ports.proposer.propose_all(std::move(commands)));
  for (const std::string& name : others) {
    auto reading = reader_.facts(std::nullopt, name);
    const auto facts = co_await std::move(reading);
    // Only the owner reports corruption, and a deleted stream needs no transfer.
    const bool is_settled = facts || facts.error().code == core::Errc::corrupt ||
                            facts.error().code == core::Errc::not_found;
    if (!is_settled) co_return std::unexpected<core::Error>(facts.error());
  }
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> StreamAdmin::remove_streams(std::vector<std::string> names) {
  // By ID: a stream that gets one of the names meanwhile is not part of this request.
  std::vector<core::StreamId> ids = ids_of(*context_.view(), names);
  bool has_removed = false;
  for (int left = kTries;; --left) {
    std::vector<std::string> copy = names;
    CO_TRY_VOID(co_await gather(std::move(copy)));
    const stream::ViewPtr before = context_.view();
    std::erase_if(ids, [&before](core::StreamId id) {
      const stream::StreamRow* row = before->find(id);
      return row == nullptr || row->deleted;
    });
    std::vector<stream::Command> commands;
    commands.reserve(ids.size());
    for (const core::StreamId id : ids) {
      commands.emplace_back(stream::DeleteStream{context_.life, id});
    }
    const auto outcomes = co_await context_.ports.proposer.propose_all(std::move(commands));
    if (!outcomes) {
      if (outcomes.error().code == core::Errc::unknown) {
        for (const core::StreamId id : ids) context_.in_doubt.emplace(id, Doubt{before});
      }
      co_return std::unexpected<core::Error>(outcomes.error());
    }
    for (const core::StreamId id : ids) forget_stream(context_, *before, id);
    for (const cmdlog::Outcome& outcome : *outcomes) {
      has_removed = has_removed || outcome.verdict == cmdlog::Verdict::applied;
    }
    const auto refusal = std::find_if(outcomes->begin(), outcomes->end(), [](const auto& one) {
      return !one.holds() && one.verdict != cmdlog::Verdict::not_found;
    });
    if (refusal == outcomes->end()) {
      co_await context_.ports.archive.try_make_durable();
      if (has_removed) co_return core::Result<void>{};
      co_return core::fail(core::Errc::not_found, "another request already deleted the topic");
    }
    const bool may_try = refusal->verdict == cmdlog::Verdict::changed_since && left > 1;
    if (!may_try)
      co_return command_rejected(core::Errc::fenced, "delete the stream", refusal->verdict);
  }
}

}  // namespace drivers
