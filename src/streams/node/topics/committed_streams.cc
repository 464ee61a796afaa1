#include "streams/node/topics/committed_streams.h"

#include <algorithm>

#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/fork_parts.h"
#include "streams/model/record/marker.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/slice_batches.h"
#include "streams/model/state/participation.h"
#include "streams/node/topics/topic_appends.h"
#include "streams/protocol/http/read.h"

namespace drivers {
namespace {

bool has_transactional(const std::vector<stream::BatchSlice>& slices) {
  for (const stream::BatchSlice& slice : slices) {
    std::string_view rest = slice.batches.view();
    while (!rest.empty()) {
      if (stream::is_transactional(rest)) return true;
      const auto header = stream::peek_batch(rest);
      if (!header) return false;  // Whoever shows it says so.
      rest.remove_prefix(header->size);
    }
  }
  return false;
}

}  // namespace

/// Tells somebody of a stream's tail as far as it is decided. What is of transactions it does not
/// pass on: its readers ask for it, and get what read() leaves of it.
class CommittedStreams::Ear final : public TailListener {
 public:
  Ear(Engine& engine, core::StreamId stream, std::weak_ptr<TailListener> whose)
      : engine_(engine), stream_(stream), whose_(std::move(whose)) {}

  bool is_needed() const { return !whose_.expired(); }

  void on_tail(std::shared_ptr<const stream::TailUpdate> update) override {
    const std::shared_ptr<TailListener> whose = whose_.lock();
    if (!whose) return;
    const bool is_open = stream::is_in_transaction(*engine_.view(), stream_);
    if (!update->gone && (is_open || has_transactional(update->slices))) {
      auto decided = std::make_shared<stream::TailUpdate>();
      decided->tail =
          std::max(told_, std::min(update->tail, engine_.transactions().decided_end_of(stream_)));
      decided->closed = update->closed && decided->tail == update->tail;
      decided->compacted_end = update->compacted_end;
      update = std::move(decided);
    }
    if (!update->gone) told_ = update->tail;
    whose->on_tail(std::move(update));
  }

 private:
  Engine& engine_;
  const core::StreamId stream_;
  const std::weak_ptr<TailListener> whose_;
  core::Offset told_ = 0;
};

void CommittedStreams::follow(std::string name, std::weak_ptr<TailListener> listener) {
  constexpr std::size_t kLeast = 1'000;
  if (ears_.size() >= std::max(look_at_, kLeast)) {
    std::erase_if(ears_, [](const auto& one) { return !one->is_needed(); });
    look_at_ = 2 * ears_.size();
  }
  const core::StreamId* id = engine_.view()->names.find(name);
  if (id == nullptr) return engine_.follow(std::move(name), std::move(listener));
  ears_.push_back(std::make_shared<Ear>(engine_, *id, std::move(listener)));
  engine_.follow(std::move(name), ears_.back());
}

ports::Task<core::Result<stream::CreateReply>> CommittedStreams::create(
    stream::CreateRequest request) {
  const stream::ViewPtr view = engine_.view();
  keep_to_topic(*view, request.name, request.at_ms, request.content, request.invalid_body);
  const stream::TopicRules rules = topic_rules_for(*view, request.name);
  // The engine may prepend a record to a fork's content, which therefore stays uncompressed.
  if (rules.compression && !request.fork && request.invalid_body.empty()) {
    request.content = co_await compress_for_topic(std::move(request.content), rules, workers_);
  }
  co_return co_await engine_.create(std::move(request));
}

ports::Task<core::Result<stream::AppendReply>> CommittedStreams::append(
    stream::AppendRequest request) {
  keep_to_topic(*engine_.view(), request.name, request.at_ms, request.batch, request.invalid_body);
  const stream::TopicRules rules = topic_rules_for(*engine_.view(), request.name);
  if (rules.compression && request.invalid_body.empty()) {
    request.batch = co_await compress_for_topic(std::move(request.batch), rules, workers_);
  }
  co_return co_await engine_.append(std::move(request));
}

ports::Task<core::Result<stream::StreamFacts>> CommittedStreams::facts(std::string name) {
  auto facts = co_await engine_.facts(name);
  if (!facts || facts->deleted) co_return facts;
  const stream::ViewPtr view = engine_.view();
  if (!stream::is_in_transaction(*view, facts->id)) co_return facts;
  CO_TRY(const core::Offset decided, co_await engine_.transactions().decided_end(std::move(name)));
  if (decided >= facts->tail) co_return facts;
  facts->tail = std::max(decided, facts->start);
  facts->closed = false;
  co_return facts;
}

ports::Task<core::Result<stream::ReadReply>> CommittedStreams::read(stream::ReadRequest request) {
  auto reply = co_await engine_.read(request);
  const stream::ViewPtr view = engine_.view();
  const bool is_plain =
      !reply || reply->status != stream::ReadStatus::ok || view->next_producer == 1 ||
      (!stream::is_in_transaction(*view, reply->facts.id) && !has_transactional(reply->slices));
  if (is_plain) co_return reply;
  const std::uint64_t revision = reply->facts.revision;
  // In this order: whatever is decided has its markers in what is read then.
  CO_TRY(const core::Offset decided, co_await engine_.transactions().decided_end(request.name));
  if (request.from == stream::ReadStart::now) {  // What is open may be committed, and is news then.
    request.from = stream::ReadStart::offset;
    request.offset = decided;
  } else if (request.from == stream::ReadStart::last) {
    request.from = stream::ReadStart::offset;
    request.offset = std::max(reply->facts.start, decided - std::min(decided, request.offset));
  }
  reply = co_await engine_.read(request);
  if (!reply || reply->status != stream::ReadStatus::ok) co_return reply;
  const core::Offset tail = reply->facts.tail;
  if (decided < tail) {
    // Key compaction may have removed records before `decided` because of records after it.
    if (reply->facts.revision != revision) co_return co_await read(std::move(request));
    // Who has written behind what is open may be there already, and waits.
    reply->facts.tail = std::max(decided, reply->start);
    reply->facts.closed = false;
    durable::cut_reply(*reply, reply->facts.tail);
  }
  // What was open at a fork point never ends, whatever its producer does in the fork.
  const stream::ViewPtr now = engine_.view();
  const stream::StreamRow* row = now->find(reply->facts.id);
  const auto inherited =
      row == nullptr ? std::nullopt : stream::inherited_until(*now, *row, reply->start);
  if (inherited) durable::cut_reply(*reply, *inherited);
  OutcomeReader::Run run{reply->facts.id,          request.name,         {}, reply->next,
                         inherited.value_or(tail), reply->facts.revision};
  for (stream::BatchSlice& slice : reply->slices) {
    // A marker that is seen twice would end its producer's next transaction.
    CO_TRY(slice.batches, stream::batches_in_range(slice));
    run.records.push_back(slice.batches);
  }
  const auto aborted = co_await outcomes_.aborted_in(std::move(run));
  if (!aborted) {
    const stream::ViewPtr after = engine_.view();
    const stream::StreamRow* changed = after->find(reply->facts.id);
    const bool was_compacted =
        changed != nullptr && stream::cleaner_row(*changed).revision != reply->facts.revision;
    if (was_compacted) co_return co_await read(std::move(request));
    co_return std::unexpected<core::Error>(aborted.error());
  }
  CO_TRY(reply->slices, stream::without_aborted(reply->slices, *aborted));
  co_return reply;
}

}  // namespace drivers
