#include "streams/engine/read/stream_reader.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/drivers/slice.h"
#include "streams/engine/read/batch_search.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

// The cost of listing one stream, in steps of a slice.
constexpr std::size_t kStepsPerName = 4;

bool was_compacted_since(const stream::View& view, const stream::StreamFacts& facts) {
  const stream::StreamRow* row = view.find(facts.id);
  return row != nullptr && row->cleaner && row->cleaner->revision != facts.revision;
}

/// Whether an erasure round can have left a gap at `offset`, which must not pass for no records.
bool may_be_erased(const stream::View& view, core::StreamId id, core::Offset offset) {
  const stream::StreamRow* row = view.find(id);
  return view.erasure.round > 0 && (row == nullptr || row->deleted || row->start > offset);
}

/// Sets the start offset of the reply, and its status if that offset is out of range.
void place_reading(const stream::ReadRequest& request, stream::ReadReply& reply) {
  switch (request.from) {
    case stream::ReadStart::beginning: reply.start = reply.facts.start; break;
    case stream::ReadStart::now: reply.start = reply.facts.tail; break;
    case stream::ReadStart::offset: reply.start = request.offset; break;
    case stream::ReadStart::last:
      reply.start =
          reply.facts.tail - std::min(request.offset, reply.facts.tail - reply.facts.start);
      break;
    case stream::ReadStart::since: CHECK(false);  // Engine::read() resolves it.
  }
  reply.next = reply.start;
  if (reply.start < reply.facts.start) reply.status = stream::ReadStatus::trimmed;
  if (reply.start > reply.facts.tail) reply.status = stream::ReadStatus::beyond_tail;
}

/// Refuses a read that begins in abandoned records, or notes where the next ones begin.
void place_loss(const stream::View& view, stream::ReadReply& reply) {
  for (const stream::OffsetRange& lost : stream::lost_ranges(view, reply.facts.id)) {
    if (lost.end <= reply.start) continue;
    if (lost.base > reply.start) {
      reply.lost_from = lost.base;
    } else {
      reply.status = stream::ReadStatus::lost;
      reply.next = lost.end;
    }
    return;
  }
}

}  // namespace

ports::Task<core::Result<stream::ReadReply>> StreamReader::read(
    std::optional<Confirmation> confirmed, stream::ReadRequest request) {
  if (confirmed) CO_TRY_VOID(*confirmed);
  context_.stats.reads += 1;
  if (request.busy_bytes > 0 && queue_.is_busy()) request.max_bytes = request.busy_bytes;
  for (;;) {
    // A read restarts a TTL, but the shutdown may have saved the TTLs already.
    if (context_.is_stopping) co_return shutting_down();
    if (!confirmed && !queue_.is_fresh()) CO_TRY_VOID(co_await queue_.prove());
    stream::ReadReply reply;
    std::optional<FoundStream> found = finder_.at_hand(request.name);
    if (!found) {
      CO_TRY(found, co_await finder_.look_up(request.name));
    }
    if (!found || found->row->deleted) {
      reply.status = found ? stream::ReadStatus::deleted : stream::ReadStatus::not_found;
      if (found) reply.facts = stream_facts(context_, *found);
      co_return reply;
    }
    if (uses_.note_use(found->id, *found->row)) {
      CO_TRY_VOID(co_await uses_.keep());
      continue;
    }
    reply.facts = stream_facts(context_, *found);
    place_reading(request, reply);
    if (reply.start < found->row->end) place_loss(*found->view, reply);
    if (reply.status != stream::ReadStatus::ok) co_return reply;
    if (reply.start == reply.facts.tail) {
      if (!reply.facts.damaged) co_return reply;
      co_return core::fail(core::Errc::corrupt, *context_.active.find(found->id)->damage);
    }
    const core::StreamId id = found->id;
    const core::Offset until = reply.lost_from.value_or(reply.facts.tail);
    auto slices = co_await read_batches(context_, id, reply.start, until, request.max_bytes);
    if (!slices) {
      // If the stream was deleted, trimmed or transferred meanwhile, report that instead.
      const stream::ViewPtr now = context_.view();
      const stream::StreamRow* row = now->find(id);
      const bool is_mine = row != nullptr && context_.owns(*row);
      if (!is_mine || row->deleted || row->start > reply.start) continue;
      if (stream::lost_until(*now, id, reply.start)) continue;
      co_return std::unexpected<core::Error>(std::move(slices).error());
    }
    // The ETag and the outcomes of transactions need records of exactly the revision in `facts`.
    if (was_compacted_since(*context_.view(), reply.facts)) continue;
    if (may_be_erased(*context_.view(), id, reply.start)) continue;
    reply.slices = std::move(*slices);
    context_.stats.read_slices += reply.slices.size();
    if (!reply.slices.empty()) reply.next = reply.slices.back().end;
    co_return reply;
  }
}

ports::Task<core::Result<stream::StreamFacts>> StreamReader::facts(
    std::optional<Confirmation> confirmed, std::string name) {
  if (confirmed) CO_TRY_VOID(*confirmed);
  if (!confirmed && !queue_.is_fresh()) CO_TRY_VOID(co_await queue_.prove());
  CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
  if (!found) co_return core::fail(core::Errc::not_found, "no stream named " + name);
  stream::StreamFacts facts = stream_facts(context_, *found);
  facts.retention = stream::effective_retention(*found->view, *found->row);
  if (!facts.damaged) co_return facts;
  co_return core::fail(core::Errc::corrupt, *context_.active.find(found->id)->damage);
}

ports::Task<core::Result<std::vector<ListedStream>>> StreamReader::list(ListRequest request) {
  const stream::ViewPtr view = context_.view();
  std::vector<ListedStream> listed;
  const std::string& from = std::max(request.prefix, request.start_after);
  Slice slice(context_.ports.executor);  // The limit does not count expired streams.
  for (auto at = view->names.from(from); at != std::default_sentinel; ++at) {
    const auto [name, id] = *at;
    if (listed.size() >= request.limit || !name.starts_with(request.prefix)) break;
    if (slice.is_full(kStepsPerName)) co_await slice.pause();
    if (name == request.start_after || durable::is_reserved(name)) continue;
    const std::optional<FoundStream> found = finder_.find(view, name);
    if (!found || found->row->deleted) continue;
    if (found->is_expired && context_.owns(*found->row)) continue;
    listed.push_back(ListedStream{name, stream_facts(context_, *found)});
  }
  co_return listed;
}

std::optional<core::Offset> StreamReader::known_tail(const stream::View& view, core::StreamId id,
                                                     const stream::StreamRow& row) {
  // A read restarts a TTL.
  const bool may_expire = row.config.ttl_s || row.config.expires_at_ms;
  if (context_.is_stopping || may_expire || !finder_.is_at_hand(view, id, row)) return std::nullopt;
  const ActiveStream* stream = context_.active.find(id);
  if (stream == nullptr) return row.end;
  return stream->damage ? std::nullopt : std::optional(stream->durable);
}

void StreamReader::follow(std::string name, std::weak_ptr<TailListener> listener) {
  const std::optional<FoundStream> found = finder_.at_hand(name);
  add_listener(found ? found->id : core::StreamId{}, found ? found->row : nullptr,
               std::move(listener));
}

void StreamReader::follow(const stream::View& view, core::StreamId id,
                          std::weak_ptr<TailListener> listener) {
  const stream::StreamRow* row = view.find(id);
  const bool is_served = row != nullptr && finder_.is_at_hand(view, id, *row);
  add_listener(id, is_served ? row : nullptr, std::move(listener));
}

/// `row` is null if this node does not serve the stream.
void StreamReader::add_listener(core::StreamId id, const stream::StreamRow* row,
                                std::weak_ptr<TailListener> listener) {
  const std::shared_ptr<TailListener> present = listener.lock();
  if (!present) return;
  auto update = std::make_shared<stream::TailUpdate>();
  if (row == nullptr || context_.is_stopping) {  // The listener's next read returns the reason.
    update->gone = true;
    present->on_tail(std::move(update));
    return;
  }
  ActiveStream& stream = context_.active.get(id, *row);
  if (!stream.listeners) {
    stream.listeners = std::make_unique<std::vector<std::weak_ptr<TailListener>>>();
  }
  std::erase_if(*stream.listeners, [](const auto& one) { return one.expired(); });
  stream.listeners->push_back(std::move(listener));
  update->tail = stream.durable;
  update->closed = stream.ended.has_value();
  present->on_tail(std::move(update));
}

}  // namespace drivers
