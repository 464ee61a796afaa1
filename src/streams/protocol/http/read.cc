#include "streams/protocol/http/read.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/number.h"
#include "base/http/target.h"
#include "streams/model/content_type.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/date.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/target.h"

namespace durable {
namespace {

Parsed<void> parse_start(const std::optional<std::string>& offset, ReadQuery& read) {
  if (!offset || *offset == "-1") return {};
  if (*offset == "now") {
    read.from = stream::ReadStart::now;
    return {};
  }
  const auto parsed = parse_offset(*offset);
  if (!parsed) {
    return refuse(
        400, fmt::format("invalid offset '{}': use -1, now, or an offset that this server returned",
                         *offset));
  }
  read.from = stream::ReadStart::offset;
  read.offset = *parsed;
  return {};
}

Parsed<void> parse_last(const std::string& text, ReadQuery& read) {
  const auto count = core::parse_number<std::uint64_t>(text);
  if (!count) return refuse(400, fmt::format("invalid last '{}': use a number of records", text));
  read.from = stream::ReadStart::last;
  read.offset = *count;
  return {};
}

Parsed<void> parse_since(std::string text, ReadQuery& read) {
  // A time zone's + reads as a space unless the client has escaped it.
  std::ranges::replace(text, ' ', '+');
  const auto time = parse_rfc3339(text);
  if (!time) {
    return refuse(400, fmt::format("invalid since '{}': use an RFC 3339 time, such as "
                                   "2030-01-31T12:00:00Z",
                                   text));
  }
  read.from = stream::ReadStart::since;
  read.offset = static_cast<core::Offset>(std::max<core::WallMs>(*time, 0));
  return {};
}

/// Returns whether the query says where to start. Clients add `offset` to the URL that they were
/// given, so an offset other than -1 wins over `last` and `since`.
Parsed<bool> parse_position(const http::Query& query, ReadQuery& read) {
  const auto offset = query.single("offset");
  const auto last = query.single("last");
  const auto since = query.single("since");
  for (const auto* one : {&offset, &last, &since}) {
    if (!*one) return std::unexpected<Refusal>(one->error());
  }
  if (*last && *since) return refuse(400, "last and since cannot be used together");
  Parsed<void> parsed;
  if (*last) parsed = parse_last(**last, read);
  if (*since) parsed = parse_since(**since, read);
  if (parsed) parsed = parse_start(*offset, read);
  if (!parsed) return std::unexpected<Refusal>(parsed.error());
  return *offset || *last || *since;
}

/// Whether the start depends on the stream's state at the time of the request.
bool is_relative(const ReadQuery& query) {
  return query.from != stream::ReadStart::offset && query.from != stream::ReadStart::beginning;
}

/// Changes with the data and with the end; the id makes it another one after a deletion. A part has
/// another one than the same records had when they were all there was: who was told then that
/// nothing follows would be told so again. Each coding is a representation of its own. None: the
/// answer is never kept.
std::string etag_of(const ReadQuery& query, const stream::ReadReply& reply, http::Coding coding) {
  if (is_relative(query)) return {};
  const std::string_view state = reply.at_end() ? ":c" : reply.up_to_date() ? "" : ":p";
  const std::string_view suffix = coding == http::Coding::identity ? "" : name_of(coding);
  // Key compaction changes the content of a range, but not its offsets.
  const std::string revision =
      reply.start < reply.facts.compacted_end ? fmt::format(":r{:x}", reply.facts.revision) : "";
  const std::string timeline =
      reply.facts.timeline == 0 ? "" : fmt::format(":t{:x}", reply.facts.timeline);
  return fmt::format("\"{:x}:{:x}:{:x}{}{}{}{}{}\"", core::raw(reply.facts.id), reply.start,
                     reply.next, timeline, revision, state, suffix.empty() ? "" : "-", suffix);
}

/// The coding that an ETag names is the one that the client is given whatever is long enough for
/// it, so that it can be told without the body.
http::Coding usual_coding(const ReadQuery& query, std::string_view content_type) {
  return is_worth_coding(content_type) ? query.accepts : http::Coding::identity;
}

/// What is true of `offset=-1` ends with a deletion or a trim, and what is at the tail with the
/// next append: browsers and caches ask anew, with the ETag. What follows a given offset stays a
/// beginning of what follows it: who gets less than there is goes on from Stream-Next-Offset. So a
/// shared cache may answer all who wait at one offset with one answer. A browser asks anew even
/// then, for another stream of that name.
std::string_view cache_rule(const ReadQuery& query, const stream::ReadReply& reply) {
  if (is_relative(query)) return "no-store";
  if (query.is_personal) return "private, no-cache";
  const bool is_given = query.from == stream::ReadStart::offset;
  if (is_given && query.live == Live::long_poll) return "public, max-age=0, s-maxage=1";
  if (is_given && reply.start > 0 && !reply.up_to_date()) return "public, max-age=0, s-maxage=60";
  return "no-cache";
}

/// Who goes back or forward in a browser is shown what it has, unasked, whatever Cache-Control
/// says: but for answers that depend on more than the request, as those do that the next append
/// changes.
std::string_view vary_of(std::string_view content_type, std::string_view cache_rule) {
  const bool is_coded = is_worth_coding(content_type);
  if (cache_rule.starts_with("public")) return is_coded ? "Accept-Encoding" : "";
  return is_coded ? "Accept-Encoding, *" : "*";
}

Parsed<std::optional<std::uint64_t>> parse_max_bytes(const http::Query& query) {
  const auto text = query.single("max_bytes");
  if (!text) return std::unexpected<Refusal>(text.error());
  if (!*text) return std::optional<std::uint64_t>();
  const auto value = core::parse_number<std::uint64_t>(**text);
  if (!value || *value == 0) {
    return refuse(400, fmt::format("max_bytes '{}' is not a positive integer", **text));
  }
  return value;
}

/// Where an event stream that broke off goes on.
Parsed<void> parse_last_event(const core::HttpFields& fields, ReadQuery& read) {
  const auto id = fields.find("Last-Event-ID");
  if (!id || id->empty()) return {};
  const auto offset = parse_offset(*id);
  if (!offset) {
    return refuse(
        400, fmt::format("invalid Last-Event-ID '{}': use an event ID that this server sent", *id));
  }
  read.from = stream::ReadStart::offset;
  read.offset = *offset;
  read.resumes = true;
  return {};
}

bool matches(std::string_view if_none_match, std::string_view etag) {
  while (!if_none_match.empty()) {
    const std::size_t comma = std::min(if_none_match.find(','), if_none_match.size());
    std::string_view one = if_none_match.substr(0, comma);
    if_none_match.remove_prefix(std::min(comma + 1, if_none_match.size()));
    while (!one.empty() && one.front() == ' ') one.remove_prefix(1);
    while (!one.empty() && one.back() == ' ') one.remove_suffix(1);
    if (one.substr(0, 2) == "W/") one.remove_prefix(2);
    if (one == etag || one == "*") return true;
  }
  return false;
}

}  // namespace

Parsed<ReadQuery> parse_read(std::string_view text, const core::HttpFields& fields) {
  auto query = http::Query::parse(text);
  if (!query) return std::unexpected<Refusal>(query.error());
  ReadQuery read;
  const auto has_position = parse_position(*query, read);
  if (!has_position) return std::unexpected<Refusal>(has_position.error());
  const auto live = query->single("live");
  if (!live) return std::unexpected<Refusal>(live.error());
  if (*live == "long-poll") {
    read.live = Live::long_poll;
  } else if (*live == "sse") {
    read.live = Live::sse;
  } else if (*live) {
    return refuse(400, fmt::format("invalid live mode '{}': use long-poll or sse", **live));
  }
  if (*live && !*has_position) return refuse(400, "a live read needs an offset");
  if (read.live == Live::sse) {
    if (auto last = parse_last_event(fields, read); !last) {
      return std::unexpected<Refusal>(last.error());
    }
  }
  const auto encoding = query->single("encoding");
  if (read.live == Live::sse && (!encoding || *encoding)) {
    if (!encoding || **encoding != "base64")
      return refuse(400, "the only supported encoding for server-sent events is base64");
    read.in_base64 = true;
  }
  const auto max_bytes = parse_max_bytes(*query);
  if (!max_bytes) return std::unexpected<Refusal>(max_bytes.error());
  read.max_bytes = *max_bytes;
  const auto cursor = query->single("cursor");
  if (cursor) read.cursor = *cursor;
  read.accepts = http::preferred_coding(fields);
  read.takes_gzip = http::takes_gzip(fields);
  read.is_personal = fields.has("Authorization") || fields.has("Cookie");
  read.if_none_match = std::string(fields.find("If-None-Match").value_or(""));
  return read;
}

namespace {

core::HttpResponse head_of(const ReadQuery& query, const stream::ReadReply& reply,
                           std::optional<std::uint64_t> cursor, http::Coding coding,
                           const std::string& etag) {
  const bool unchanged = !etag.empty() && matches(query.if_none_match, etag);
  core::HttpResponse response = answer(unchanged ? 304 : 200);
  core::HttpHeaderText& headers = response.headers;
  const std::string& type = reply.facts.config.content_type;
  headers.add("Content-Type", type);
  const std::string_view rule = cache_rule(query, reply);
  const std::string_view vary = vary_of(type, rule);
  if (!vary.empty()) headers.add("Vary", vary);
  if (coding != http::Coding::identity && !unchanged)
    headers.add("Content-Encoding", name_of(coding));
  headers.add(kNextOffset, offset_text(reply.next));
  if (reply.up_to_date()) headers.add(kUpToDate, "true");
  if (reply.at_end()) headers.add(kClosed, "true");
  if (cursor && !reply.at_end()) headers.add(kCursor, std::to_string(*cursor));
  if (!etag.empty()) headers.add("ETag", etag);
  headers.add("Cache-Control", rule);
  return response;
}

}  // namespace

http::Coding coding_of(const ReadQuery& query, std::string_view content_type, std::uint64_t bytes) {
  if (bytes < http::kLeastCoded || !is_worth_coding(content_type)) return http::Coding::identity;
  return query.accepts;
}

core::HttpResponse begin_read(const ReadQuery& query, const stream::ReadReply& reply,
                              http::Coding coding) {
  return head_of(query, reply, std::nullopt, coding, etag_of(query, reply, coding));
}

core::HttpResponse answer_read(const ReadQuery& query, const stream::ReadReply& reply,
                               std::vector<core::Bytes> body, std::optional<std::uint64_t> cursor) {
  std::uint64_t bytes = 0;
  for (const core::Bytes& part : body) bytes += part.size();
  const std::string& type = reply.facts.config.content_type;
  const http::Coding coding = coding_of(query, type, bytes);
  const std::string etag = etag_of(query, reply, usual_coding(query, type));
  core::HttpResponse response = head_of(query, reply, cursor, coding, etag);
  if (response.status == 304) return response;
  if (coding == http::Coding::identity) {
    response.body = std::move(body);
  } else {
    response.body = http::Encoder(coding, bytes).next(body, true);
  }
  return response;
}

void cut_reply(stream::ReadReply& reply, core::Offset until) {
  while (!reply.slices.empty() && reply.slices.back().first >= until) reply.slices.pop_back();
  if (!reply.slices.empty()) reply.slices.back().end = std::min(reply.slices.back().end, until);
  reply.next = std::min(reply.next, until);
}

core::HttpResponse answer_unreadable(const stream::ReadReply& reply) {
  switch (reply.status) {
    case stream::ReadStatus::deleted: return answer_text(410, "the stream was deleted");
    case stream::ReadStatus::trimmed: {
      const std::string start = offset_text(reply.facts.start);
      core::HttpResponse response =
          answer_text(410, fmt::format("the stream's records before {} were trimmed", start));
      response.headers.add(kStartOffset, start);
      return response;
    }
    case stream::ReadStatus::lost: {
      const std::string next = offset_text(reply.next);
      core::HttpResponse response =
          answer_text(410, fmt::format("the stream's records from {} were lost with a data object "
                                       "and abandoned; continue at offset {}",
                                       offset_text(reply.start), next));
      response.headers.add(kNextOffset, next);
      return response;
    }
    case stream::ReadStatus::beyond_tail: {
      core::HttpResponse response = answer_text(400, "the offset is beyond the stream's tail");
      response.headers.add(kNextOffset, offset_text(reply.facts.tail));
      return response;
    }
    default: return answer_text(404, "the stream does not exist");
  }
}

core::HttpResponse answer_nothing_new(core::Offset tail, bool closed, std::uint64_t cursor) {
  core::HttpResponse response = answer(204);
  response.headers.add(kNextOffset, offset_text(tail));
  response.headers.add(kUpToDate, "true");
  response.headers.add("Cache-Control", "no-store");
  if (closed) {
    response.headers.add(kClosed, "true");
  } else {
    response.headers.add(kCursor, std::to_string(cursor));
  }
  return response;
}

std::string etag_to_tail(const stream::StreamFacts& facts, core::Offset start,
                         http::Coding coding) {
  return etag_of({}, {.facts = facts, .start = start, .next = facts.tail, .slices = {}}, coding);
}

core::HttpResponse answer_facts(const ReadQuery& query, const stream::StreamFacts& facts) {
  if (facts.deleted) return answer_text(410, "the stream was deleted");
  stream::ReadReply whole;
  whole.facts = facts;
  whole.start = facts.start;
  if (query.from == stream::ReadStart::offset) {
    whole.start = std::clamp(query.offset, facts.start, facts.tail);
  }
  whole.next = facts.tail;
  const std::string etag = etag_of(query, whole, usual_coding(query, facts.config.content_type));
  const bool unchanged = !etag.empty() && matches(query.if_none_match, etag);
  core::HttpResponse response = answer(unchanged ? 304 : 200);
  core::HttpHeaderText& headers = response.headers;
  headers.add("Content-Type", facts.config.content_type);
  headers.add(kNextOffset, offset_text(facts.tail));
  headers.add(kStartOffset, offset_text(facts.start));
  if (is_worth_coding(facts.config.content_type)) headers.add("Vary", "Accept-Encoding");
  if (!etag.empty()) headers.add("ETag", etag);
  headers.add("Cache-Control", "no-store");
  if (facts.config.ttl_s) headers.add(kTtl, std::to_string(*facts.config.ttl_s));
  if (!facts.config.expires_at.empty()) headers.add(kExpiresAt, facts.config.expires_at);
  if (const auto ms = facts.retention.max_age_ms) {
    headers.add(kRetentionSeconds, std::to_string(*ms / 1'000));
  }
  if (const auto bytes = facts.retention.max_bytes) {
    headers.add(kRetentionBytes, std::to_string(*bytes));
  }
  if (facts.closed) headers.add(kClosed, "true");
  return response;
}

bool is_worth_coding(std::string_view content_type) {
  const std::string type = stream::normalized_type(content_type);
  return type.starts_with("text/") || type == "application/json" || type.ends_with("+json");
}

}  // namespace durable
