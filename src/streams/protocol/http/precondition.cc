#include "streams/protocol/http/precondition.h"

#include <algorithm>
#include <charconv>

#include "base/core/encoding/ascii.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/read.h"

namespace durable {
namespace {

bool is_current_tag(std::string_view tag, const stream::StreamFacts& facts) {
  if (parse_offset(core::trimmed(tag, "\"")) == facts.tail) return true;
  // The second field of an ETag is the offset at which the read began.
  const std::string_view rest = tag.substr(tag.find(':') + 1);
  core::Offset start = 0;
  std::from_chars(rest.data(), rest.data() + rest.size(), start, 16);
  const auto codings = {http::Coding::identity, http::Coding::gzip, http::Coding::zstd};
  return std::ranges::any_of(
      codings, [&](http::Coding coding) { return tag == etag_to_tail(facts, start, coding); });
}

}  // namespace

std::optional<std::string> if_match_of(const core::HttpFields& fields) {
  if (!fields.has("If-Match") || fields.has_token("If-Match", "*")) return std::nullopt;
  std::string tags;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (core::equal_without_case(fields.name(i), "If-Match")) tags.append(fields.value(i)) += ',';
  }
  return tags;
}

bool names_current_state(std::string_view tags, const stream::StreamFacts& facts) {
  while (!tags.empty()) {
    const std::string_view tag = tags.substr(0, tags.find(','));
    if (is_current_tag(core::trimmed(tag), facts)) return true;
    tags.remove_prefix(std::min(tag.size() + 1, tags.size()));
  }
  return false;
}

core::HttpResponse answer_precondition_failed(core::Offset tail) {
  core::HttpResponse response =
      answer_text(412,
                  "If-Match does not match the stream's current state; read the stream to its "
                  "tail, and retry with the ETag of that response");
  response.headers.add(kNextOffset, offset_text(tail));
  return response;
}

}  // namespace durable
