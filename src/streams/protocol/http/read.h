#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/http/coding.h"
#include "base/http/http_message.h"
#include "streams/model/request.h"
#include "streams/protocol/http/parsed.h"

namespace durable {

/// Whether bytes of this type are worth coding: text and JSON.
bool is_worth_coding(std::string_view content_type);

enum class Live : std::uint8_t { no, long_poll, sse };

/// What a GET asks for.
struct ReadQuery {
  stream::ReadStart from = stream::ReadStart::beginning;
  core::Offset offset = 0;
  Live live = Live::no;
  std::optional<std::string> cursor;  // As the client sent it.
  std::string if_none_match;
  std::optional<std::uint64_t> max_bytes;         // About so much at once, and no more.
  http::Coding accepts = http::Coding::identity;  // Of what it is sent.
  bool takes_gzip = false;
  bool is_personal = false;  // The request says who asks: nobody else may get the answer.
  bool resumes = false;      // An event stream, from where the client lost another.
  bool in_base64 = false;    // An event stream whose text must come byte for byte.
  bool operator==(const ReadQuery&) const = default;
};

/// 400: an offset that is none, or is given twice; an unknown kind of live; live without an offset;
/// an unknown encoding of events.
/// An event stream begins after Last-Event-ID, if that is given, whatever the URL says.
Parsed<ReadQuery> parse_read(std::string_view query, const core::HttpFields& fields);

/// The answer to a read that found something, or waits for nothing. `body` is what the reply's
/// slices hold. `cursor`: of a live read.
core::HttpResponse answer_read(const ReadQuery& query, const stream::ReadReply& reply,
                               std::vector<core::Bytes> body, std::optional<std::uint64_t> cursor);

/// The head of such an answer whose body is long and sent piece by piece, in `coding`. 304 if the
/// client has it.
core::HttpResponse begin_read(const ReadQuery& query, const stream::ReadReply& reply,
                              http::Coding coding);

/// The coding of an answer of so many bytes of that type.
http::Coding coding_of(const ReadQuery& query, std::string_view content_type, std::uint64_t bytes);

/// Takes away what the reply has from `until` on.
void cut_reply(stream::ReadReply& reply, core::Offset until);

/// The same for a reply that is not ok.
core::HttpResponse answer_unreadable(const stream::ReadReply& reply);

/// A long poll that saw nothing new: at the tail, after the timeout or at the stream's end.
core::HttpResponse answer_nothing_new(core::Offset tail, bool closed, std::uint64_t cursor);

/// The ETag of a response with all records from `start` on.
std::string etag_to_tail(const stream::StreamFacts& facts, core::Offset start, http::Coding coding);

/// HEAD: with the ETag that a GET with the same query and headers has, if all that it asks for is
/// answered at once.
core::HttpResponse answer_facts(const ReadQuery& query, const stream::StreamFacts& facts);

}  // namespace durable
