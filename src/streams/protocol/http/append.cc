#include "streams/protocol/http/append.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/core/encoding/number.h"
#include "base/http/target.h"
#include "streams/model/content_type.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/precondition.h"
#include "streams/protocol/http/target.h"

namespace durable {
namespace {

constexpr const char* kNeedsType = "an append needs a Content-Type header";
constexpr std::uint64_t kMostExact = (std::uint64_t{1} << 53) - 1;  // What JavaScript counts to.

std::optional<std::uint64_t> parse_number(std::string_view text) {
  const auto value = core::parse_number<std::uint64_t>(text);
  return value && *value <= kMostExact ? value : std::nullopt;
}

Parsed<std::optional<stream::ProducerClaim>> parse_producer(const core::HttpFields& fields) {
  const auto id = fields.find(kProducerId);
  const auto epoch = fields.find(kProducerEpoch);
  const auto sequence = fields.find(kProducerSeq);
  if (!id && !epoch && !sequence) return std::optional<stream::ProducerClaim>();
  if (!id || !epoch || !sequence) {
    return refuse(400, "Producer-Id, Producer-Epoch and Producer-Seq must be sent together");
  }
  if (id->empty()) return refuse(400, "Producer-Id is empty");
  const auto epoch_number = parse_number(*epoch);
  const auto sequence_number = parse_number(*sequence);
  if (!epoch_number || !sequence_number) {
    return refuse(400, fmt::format("Producer-Epoch '{}' and Producer-Seq '{}' must be numbers from "
                                   "0 to 2^53 - 1",
                                   *epoch, *sequence));
  }
  return std::optional(stream::ProducerClaim{std::string(*id), *epoch_number, *sequence_number});
}

/// With the tail, so that the client knows where it stands.
core::HttpResponse conflict(const stream::AppendReply& reply, std::string_view text) {
  core::HttpResponse response = answer_text(409, text);
  response.headers.add(kNextOffset, offset_text(reply.next_offset));
  if (reply.closed) response.headers.add(kClosed, "true");
  return response;
}

core::HttpResponse gap(const AppendEcho& echo, const stream::AppendReply& reply) {
  core::HttpResponse response = answer_text(
      409, fmt::format("producer sequence gap: expected Producer-Seq {}, but received {}",
                       reply.expected_sequence, echo.sequence));
  response.headers.add(kExpectedSeq, std::to_string(reply.expected_sequence));
  response.headers.add(kReceivedSeq, std::to_string(echo.sequence));
  return response;
}

core::HttpResponse stale_epoch(const stream::AppendReply& reply) {
  core::HttpResponse response = answer_text(
      403, "stale producer epoch: this producer has already written with a newer Producer-Epoch");
  response.headers.add(kProducerEpoch, std::to_string(reply.producer_epoch));
  return response;
}

core::HttpResponse producer_lost(const stream::AppendReply& reply) {
  const std::string tail = offset_text(reply.next_offset);
  core::HttpResponse response = answer_text(
      428, fmt::format("this stream's producer state was lost with a data object (named in the "
                       "server log) or with an abandoned write-ahead log, so duplicates cannot be "
                       "detected. Read the stream, then send the missing records with the next "
                       "Producer-Epoch, Producer-Seq: 0 and Stream-Expected-Offset: {}",
                       tail));
  response.headers.add(kNextOffset, tail);
  return response;
}

/// All but the content and its type.
Parsed<stream::AppendRequest> parse_claims(std::string name, const core::HttpFields& fields,
                                           core::WallMs now) {
  stream::AppendRequest append;
  append.name = std::move(name);
  append.at_ms = now;
  auto producer = parse_producer(fields);
  if (!producer) return std::unexpected<Refusal>(producer.error());
  append.producer = std::move(*producer);
  if (const auto seq = fields.find(kStreamSeq)) append.stream_seq = std::string(*seq);
  if (const auto text = fields.find(kExpectedOffset)) {
    append.expected_offset = parse_offset(*text);
    if (!append.expected_offset) {
      return refuse(400, fmt::format("Stream-Expected-Offset '{}' is not a valid offset", *text));
    }
  }
  append.close = core::equal_without_case(fields.find(kClosed).value_or(""), "true");
  return append;
}

}  // namespace

Parsed<stream::AppendRequest> parse_append_head(std::string name, const core::HttpRequest& request,
                                                core::WallMs now) {
  auto append = parse_claims(std::move(name), request.fields, now);
  if (!append) return append;
  append->content_type = std::string(request.fields.find("Content-Type").value_or(""));
  // Of one that closes too, only its end tells whether it has a body at all.
  if (append->content_type.empty() && !append->close) return refuse(400, kNeedsType);
  return append;
}

std::optional<stream::AppendReply> judge_append_head(const stream::AppendRequest& head,
                                                     const stream::StreamFacts& facts) {
  stream::AppendReply reply;
  reply.next_offset = facts.tail;
  reply.closed = facts.closed;
  if (facts.deleted) {
    reply.status = stream::AppendStatus::deleted;
  } else if (head.close || (facts.closed && head.producer)) {
    return std::nullopt;  // It may be the repeat of what closed the stream.
  } else if (facts.closed) {
    reply.status = stream::AppendStatus::already_closed;
  } else if (stream::normalized_type(head.content_type) !=
             stream::normalized_type(facts.config.content_type)) {
    reply.status = stream::AppendStatus::wrong_type;
  } else {
    return std::nullopt;
  }
  return reply;
}

Parsed<stream::AppendRequest> parse_append(std::string name, const core::HttpRequest& request,
                                           BodyFramer& framer, core::WallMs now) {
  auto append = parse_claims(std::move(name), request.fields, now);
  if (!append) return append;
  if (request.body.empty()) {
    if (!append->close) return refuse(400, "an append needs a body");
    return append;
  }
  const auto type = request.fields.find("Content-Type");
  if (!type || type->empty()) return refuse(400, kNeedsType);
  append->content_type = std::string(*type);

  auto batch = framer.frame(append->content_type, request.body, now);
  if (!batch) {
    append->invalid_body = batch.error().context;
  } else if (batch->records == 0) {
    append->invalid_body = "cannot append an empty JSON array";
  } else {
    append->batch = std::move(*batch);
  }
  return append;
}

AppendEcho echo_of(const stream::AppendRequest& request) {
  AppendEcho echo;
  echo.has_producer = request.producer.has_value();
  if (echo.has_producer) echo.sequence = request.producer->sequence;
  echo.invalid_body = request.invalid_body;
  return echo;
}

core::HttpResponse answer_append(const AppendEcho& echo, const stream::AppendReply& reply) {
  switch (reply.status) {
    case stream::AppendStatus::appended:
    case stream::AppendStatus::duplicate:
    case stream::AppendStatus::closed: break;
    case stream::AppendStatus::not_found: return answer_text(404, "the stream does not exist");
    case stream::AppendStatus::deleted: return answer_text(410, "the stream was deleted");
    case stream::AppendStatus::already_closed: return conflict(reply, "the stream is closed");
    case stream::AppendStatus::wrong_type:
      return conflict(
          reply, "content type mismatch: the request's Content-Type differs from the stream's");
    case stream::AppendStatus::stale_epoch: return stale_epoch(reply);
    case stream::AppendStatus::bad_epoch_start:
      return answer_text(400, "a new producer epoch must start with Producer-Seq 0");
    case stream::AppendStatus::gap: return gap(echo, reply);
    case stream::AppendStatus::stale_seq:
      return conflict(reply,
                      "Sequence conflict: Stream-Seq must be greater than the last sequence");
    case stream::AppendStatus::wrong_offset: return conflict(reply, "Expected offset conflict");
    case stream::AppendStatus::wrong_version: return answer_precondition_failed(reply.next_offset);
    case stream::AppendStatus::invalid_body: return answer_text(400, echo.invalid_body);
    case stream::AppendStatus::producer_lost: return producer_lost(reply);
    case stream::AppendStatus::not_in_transaction:
      return conflict(reply, "the stream is not part of that transaction");
  }
  const bool is_new = reply.status == stream::AppendStatus::appended;
  core::HttpResponse response = answer(is_new && echo.has_producer ? 200 : 204);
  response.headers.add(kNextOffset, offset_text(reply.next_offset));
  if (reply.closed) response.headers.add(kClosed, "true");
  if (echo.has_producer) {
    response.headers.add(kProducerEpoch, std::to_string(reply.producer_epoch));
    response.headers.add(kProducerSeq, std::to_string(reply.producer_sequence));
  }
  return response;
}

Parsed<std::optional<core::Offset>> parse_trim(std::string_view text,
                                               const core::HttpRequest& request) {
  if (text.empty()) return std::optional<core::Offset>();
  const auto query = http::Query::parse(text);
  if (!query) return std::unexpected<Refusal>(query.error());
  const auto before = query->single("trim_before");
  if (!before) return std::unexpected<Refusal>(before.error());
  if (!*before) return std::optional<core::Offset>();
  if (!request.body.empty()) return refuse(400, "a trim request must not have a body");
  const auto offset = parse_offset(**before);
  if (!offset) return refuse(400, fmt::format("trim_before '{}' is not a valid offset", **before));
  return offset;
}

}  // namespace durable
