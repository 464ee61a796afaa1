#include "streams/engine/engine.h"
#include "streams/engine/storage/uploader.h"
#include "streams/engine/topic_streams.h"
#include "streams/model/rejection_text.h"

namespace drivers {
namespace {

core::Error topic_refused(const char* what, cmdlog::Verdict verdict) {
  return {core::Errc::fenced,
          std::string("could not ") + what + ": " + stream::rejection_text(verdict)};
}

}  // namespace

ports::Task<core::Result<void>> Engine::create_anywhere(std::string name,
                                                        stream::TopicSettings topic) {
  std::vector<std::string> names(1, std::move(name));
  CO_TRY(const std::vector<bool> made,
         co_await create_streams(context_, std::move(names), std::move(topic)));
  if (!made.front()) co_return core::fail(core::Errc::conflict, "the stream already exists");
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> Engine::configure_topic(core::StreamId first,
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
    co_return tl::unexpected<core::Error>(
        topic_refused("change the topic configuration", outcome.verdict));
  }
  co_return core::fail(core::Errc::conflict,
                       "another request changed the topic at the same time; retry");
}

ports::Task<core::Result<DeleteStatus>> Engine::remove_anywhere(std::string name) {
  const stream::ViewPtr view = context_.view();
  const core::StreamId* id = view->names.find(name);
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row != nullptr && !row->deleted && row->owner != context_.life) {
    const stream::Command command =
        stream::TransferStream{.life = context_.life, .stream = *id, .to = context_.life.node};
    CO_TRY_VOID(co_await context_.ports.proposer.propose(command));
  }
  // Waits until it has come.
  co_return co_await remove(std::move(name));
}

std::uint64_t Engine::wal_length() const {
  return uploader_->next_sequence();
}

bool Engine::is_wal_trimmed() const {
  return uploader_ && uploader_->is_trimmed();
}

void Engine::publish_compaction(core::StreamId id) {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  ActiveStream* stream = context_.active.find(id);
  if (row == nullptr || !row->cleaner || stream == nullptr || !context_.owns(*row)) return;
  auto update = std::make_shared<stream::TailUpdate>();
  update->tail = stream->durable;
  update->closed = stream->ended.has_value();
  update->compacted_end = row->cleaner->changed_end;
  stream->publish(update);
}

ports::Task<core::Result<std::uint64_t>> Engine::reserve_producers(std::uint32_t count) {
  const stream::Command command = stream::ReserveProducers{context_.life, count};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(command));
  if (!outcome.holds()) {
    co_return tl::unexpected<core::Error>(topic_refused("reserve producer IDs", outcome.verdict));
  }
  CO_TRY_VOID(co_await context_.make_durable());
  co_return outcome.value;
}

}  // namespace drivers
