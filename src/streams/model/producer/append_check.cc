#include "streams/model/producer/append_check.h"

#include <limits>

#include "streams/model/content_type.h"
#include "streams/model/record/record_batch.h"

namespace stream {
namespace {

const ProducerTable kNoProducers;

bool is_close_only(const AppendRequest& request) {
  return request.close && request.batch.records == 0 && request.invalid_body.empty();
}

AppendDecision answer(AppendReply reply, AppendStatus status) {
  reply.status = status;
  return AppendDecision{.action = AppendAction::answer, .reply = reply};
}

/// The stream has ended: its closing request may be repeated, and anyone may close it once more.
AppendDecision check_ended(const StreamEnd& end, const AppendRequest& request, AppendReply reply) {
  reply.next_offset = end.offset;
  reply.closed = true;
  if (!request.producer) {
    const AppendStatus status =
        is_close_only(request) ? AppendStatus::closed : AppendStatus::already_closed;
    return answer(reply, status);
  }
  if (end.by != request.producer) return answer(reply, AppendStatus::already_closed);
  reply.producer_epoch = end.by->epoch;
  reply.producer_sequence = end.by->sequence;
  return answer(reply, AppendStatus::duplicate);
}

AppendStatus status_of(ClaimVerdict verdict) {
  switch (verdict) {
    case ClaimVerdict::accept: return AppendStatus::appended;
    case ClaimVerdict::duplicate: return AppendStatus::duplicate;
    case ClaimVerdict::stale_epoch: return AppendStatus::stale_epoch;
    case ClaimVerdict::bad_epoch_start: return AppendStatus::bad_epoch_start;
    case ClaimVerdict::gap: return AppendStatus::gap;
  }
  return AppendStatus::gap;
}

/// What to do with a request that nothing stands against.
AppendDecision accept(const AppendRequest& request, AppendReply reply) {
  AppendDecision decision{.action = AppendAction::append, .reply = reply};
  decision.reply.next_offset += request.batch.records;
  decision.reply.closed = request.close;
  if (is_close_only(request)) {
    decision.action = AppendAction::close;
    decision.reply.status = AppendStatus::closed;
  } else if (request.close) {
    decision.action = AppendAction::append_close;
  }
  return decision;
}

/// Whether the request is none of those that the stream has, whatever became of its producers.
bool is_surely_new(const AppendFacts& facts, const AppendRequest& request,
                   const ProducerLoss& loss) {
  // What was stored under such a condition lies before the tail by now.
  if (request.expected_offset == facts.tail) return true;
  if (!request.first_sequence) return false;
  // Kafka's clients date their records, and send them again as they were.
  const auto batch = peek_batch(request.batch.bytes);
  return batch && batch->max_timestamp > loss.newest_ms;
}

/// Whether what the table lost could tell that the request is a repeat. A producer that is missing
/// there goes on by beginning an epoch with something that is new for sure: if it went on anywhere,
/// requests before that one that are still to come would pass for repeats.
bool is_beyond_loss(const AppendFacts& facts, const ProducerTable& producers,
                    const AppendRequest& request) {
  const ProducerLoss* loss = producers.find_loss(facts.losses_since_ms);
  if (loss == nullptr) return false;
  constexpr core::WallMs kEver = std::numeric_limits<core::WallMs>::min();
  const auto& claim = request.producer;
  const bool is_unknown = claim && producers.find(claim->id, kEver) == nullptr;
  const bool is_first = claim && request.first_sequence.value_or(claim->sequence) == 0;
  if (is_unknown && !is_first) return true;
  const bool is_seq_unknown = request.stream_seq && !producers.stream_seq();
  return (is_unknown || is_seq_unknown) && !is_surely_new(facts, request, *loss);
}

bool is_unreliable(const AppendFacts& facts, core::WallMs state_ms) {
  return facts.unreliable_until_ms != 0 && state_ms <= facts.unreliable_until_ms;
}

/// Whether the producer must start a new epoch, because its state may cover lost records. A Kafka
/// client never resends a batch after a later one was acknowledged, so it may continue.
bool needs_new_epoch(const AppendFacts& facts, const ProducerTable& producers,
                     const AppendRequest& request, ClaimVerdict verdict) {
  if (facts.unreliable_until_ms == 0) return false;
  if (request.first_sequence && verdict != ClaimVerdict::duplicate) return false;
  const ProducerState* state = producers.find(request.producer->id, facts.producers_since_ms);
  return state != nullptr && state->epoch == request.producer->epoch &&
         is_unreliable(facts, state->at_ms);
}

}  // namespace

AppendDecision check_append(const AppendFacts& facts, const AppendRequest& request) {
  AppendReply reply;
  reply.next_offset = facts.tail;
  if (facts.deleted) return answer(reply, AppendStatus::deleted);
  if (facts.ended != nullptr) return check_ended(*facts.ended, request, reply);
  if (!is_close_only(request) && !is_same_type(facts.content_type, request.content_type)) {
    return answer(reply, AppendStatus::wrong_type);
  }

  const ProducerTable& producers = facts.producers == nullptr ? kNoProducers : *facts.producers;
  if (is_beyond_loss(facts, producers, request)) {
    return answer(reply, AppendStatus::producer_lost);
  }
  if (request.producer) {
    const ClaimCheck check =
        request.first_sequence
            ? check_batch_claim(producers, *request.producer, *request.first_sequence,
                                facts.producers_since_ms)
            : check_claim(producers, *request.producer, facts.producers_since_ms);
    if (needs_new_epoch(facts, producers, request, check.verdict)) {
      return answer(reply, AppendStatus::producer_lost);
    }
    reply.producer_epoch = check.epoch;
    reply.producer_sequence = check.sequence;
    reply.expected_sequence = check.expected_sequence;
    if (check.verdict != ClaimVerdict::accept) return answer(reply, status_of(check.verdict));
  }
  // Behind the look at repeats: what is stored is acknowledged again, however its transaction
  // ended.
  if (facts.standing == Standing::fenced) return answer(reply, AppendStatus::stale_epoch);
  if (facts.standing == Standing::outsider) return answer(reply, AppendStatus::not_in_transaction);
  if (request.expected_version &&
      *request.expected_version != StreamVersion{facts.id, facts.tail}) {
    return answer(reply, AppendStatus::wrong_version);
  }
  if (request.expected_offset && *request.expected_offset != facts.tail) {
    return answer(reply, AppendStatus::wrong_offset);
  }
  if (request.stream_seq && producers.stream_seq() &&
      *request.stream_seq <= *producers.stream_seq()) {
    if (!is_unreliable(facts, producers.newest_ms())) return answer(reply, AppendStatus::stale_seq);
    if (!request.expected_offset) return answer(reply, AppendStatus::producer_lost);
  }
  if (!request.invalid_body.empty()) return answer(reply, AppendStatus::invalid_body);
  return accept(request, reply);
}

}  // namespace stream
