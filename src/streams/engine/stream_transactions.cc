#include "streams/engine/stream_transactions.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "streams/engine/append/append_queue.h"
#include "streams/engine/append/stream_opener.h"
#include "streams/model/plan/transaction_plan.h"
#include "streams/model/state/participation.h"

namespace drivers {
namespace {

/// Returns the first offset of the producer's open transaction, as of the durable records. A marker
/// in flight does not count, because readers cannot see it.
core::Offset open_from(const ActiveStream& stream, const std::string& producer) {
  if (stream.undo) {
    for (const Undo& undo : *stream.undo) {
      if (undo.producers.id != producer) continue;
      return undo.producers.state ? undo.producers.state->open_from : stream::kNoTransaction;
    }
  }
  return stream.producers.open_from(producer);
}

// Covers the difference between the clocks of a stream's owner and a transaction's coordinator.
constexpr core::WallMs kLossMarginMs = 3'600'000;

/// Whether the producer's transaction can still commit and may have begun in records whose producer
/// state is lost. Abandoning the object that had the state aborts those transactions.
bool may_hide_transaction(const stream::View& view, const ActiveStream& stream,
                          std::uint64_t producer) {
  constexpr core::WallMs kEver = std::numeric_limits<core::WallMs>::min();
  const stream::ProducerLoss* loss = stream.producers.find_loss(kEver);
  if (loss == nullptr) return false;
  if (view.transactions.find(producer)->began_ms - kLossMarginMs > loss->at_ms) return false;
  return std::ranges::none_of(view.find(stream.id)->extents, [&](const stream::Extent& extent) {
    return extent.is_lost() && view.objects.find(extent.object)->reserved_ms == loss->at_ms;
  });
}

core::Offset decided_end_in(const stream::View& view, const ActiveStream& stream,
                            core::Offset start) {
  core::Offset end = stream.durable;
  const stream::Participation first{.stream = stream.id};
  for (auto at = view.participations.from(first); at != std::default_sentinel; ++at) {
    const stream::Participation one = (*at).key;
    if (one.stream != stream.id) break;
    // If the producer state was lost with a data object, any record may be in a transaction.
    if (may_hide_transaction(view, stream, one.producer)) return std::min(start, end);
    const auto producer = stream::kafka_producer(static_cast<std::int64_t>(one.producer));
    end = std::min(end, open_from(stream, producer));
  }
  return std::max(end, start);
}

}  // namespace

ports::Task<core::Result<std::uint64_t>> StreamTransactions::reserve_producers(
    std::uint32_t count) {
  const stream::Command command = stream::ReserveProducers{context_.life, count};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(command));
  if (!outcome.holds()) {
    co_return command_rejected(core::Errc::fenced, "reserve producer IDs", outcome.verdict);
  }
  CO_TRY_VOID(co_await context_.make_durable());
  co_return outcome.value;
}

ports::Task<core::Result<void>> StreamTransactions::end_transaction(core::StreamId id,
                                                                    stream::Marker marker) {
  const std::string producer = stream::kafka_producer(marker.producer);
  for (;;) {
    if (context_.is_stopping) co_return shutting_down();
    CO_TRY_VOID(queue_.can_write());
    CO_TRY(ActiveStream* const stream, co_await opener_.writable(id));
    if (context_.is_stopping) continue;  // Opening may have taken long.
    if (!is_owed(*context_.view(), id, marker)) co_return core::Result<void>{};
    const bool is_open = stream->producers.open_from(producer) != stream::kNoTransaction;
    if (!is_open && !stream->producers.has_loss()) {
      // The marker may be in flight, and may still fail.
      CO_TRY(const bool is_settled, co_await queue_.settled(id));
      if (is_settled) co_return core::Result<void>{};
      continue;
    }
    constexpr core::WallMs kEver = std::numeric_limits<core::WallMs>::min();
    const stream::ProducerState* known = stream->producers.find(producer, kEver);
    stream::AppendRequest request;
    request.batch = stream::frame_marker(marker, context_.ports.timers.wall_now());
    // A marker does not advance the producer's sequence number.
    if (known != nullptr) {
      request.producer = stream::ProducerClaim{producer, known->epoch, known->sequence};
    }
    auto submission = queue_.submit(*stream, stream::AppendAction::append, request);
    const core::Result<void> written = co_await std::move(submission.written);
    queue_.count(submission, written);
    co_return written;
  }
}

ports::Task<core::Result<stream::ProducerTable>> StreamTransactions::producers_of(
    std::string name) {
  CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(name));
  if (!found || found->row->deleted)
    co_return core::fail(core::Errc::not_found, "the stream does not exist");
  const core::StreamId id = found->id;
  CO_TRY(const ActiveStream* const stream, co_await opener_.writable(id));
  co_return stream->producers;
}

ports::Task<core::Result<core::Offset>> StreamTransactions::decided_end(std::string name) {
  for (;;) {
    std::optional<FoundStream> found = finder_.at_hand(name);
    if (!found) {
      CO_TRY(found, co_await finder_.look_up(name));
    }
    if (!found || found->row->deleted) {
      co_return core::fail(core::Errc::not_found, "the stream does not exist");
    }
    const core::StreamId id = found->id;
    if (!stream::is_in_transaction(*found->view, id)) co_return stream_facts(context_, *found).tail;
    const auto ready = co_await opener_.writable(id);
    if (!ready) co_return std::unexpected<core::Error>(ready.error());
    const stream::ViewPtr view = context_.view();
    const stream::StreamRow* row = view->find(id);
    if (row == nullptr) continue;
    co_return decided_end_in(*view, **ready, row->start);
  }
}

core::Offset StreamTransactions::decided_end_of(core::StreamId id) const {
  const stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (row == nullptr) return 0;
  const ActiveStream* stream = context_.active.find(id);
  const bool is_known = stream != nullptr && stream->has_producers;
  return is_known ? decided_end_in(*view, *stream, row->start) : row->start;
}

}  // namespace drivers
