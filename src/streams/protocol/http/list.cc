#include "streams/protocol/http/list.h"

#include <simdjson.h>

#include "base/core/encoding/number.h"
#include "base/core/encoding/percent.h"
#include "base/core/json/message_codec.h"
#include "base/http/target.h"
#include "streams/protocol/admin/listings.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/stored_name.h"
#include "streams/protocol/http/target.h"

namespace durable {
namespace {

std::string without_slashes(std::string text) {
  text.erase(0, std::min(text.find_first_not_of('/'), text.size()));
  return text;
}

// JSON cannot hold a name that is not UTF-8. As a page cursor such a name is percent-encoded behind
// this character, which no name starts with.
constexpr char kEncodedCursor = '\x7f';

bool is_utf8(std::string_view name) {
  return simdjson::validate_utf8(name.data(), name.size());
}

std::string cursor_of(const std::string& name) {
  return is_utf8(name) ? name : kEncodedCursor + core::percent_encode(name, "/");
}

std::string name_of_cursor(std::string cursor) {
  if (!cursor.starts_with(kEncodedCursor)) return without_slashes(std::move(cursor));
  return core::percent_decode(std::string_view(cursor).substr(1)).value_or(cursor);
}

admin::ListedStream listed_stream(const ListItem& item) {
  const stream::StreamFacts& facts = item.facts;
  const std::string name = public_name(item.name);
  admin::ListedStream listed{.name = name,
                             .content_type = facts.config.content_type,
                             .start_offset = offset_text(facts.start),
                             .next_offset = offset_text(facts.tail),
                             .closed = facts.closed,
                             .ttl = facts.config.ttl_s,
                             .expires_at = facts.config.expires_at};
  if (!is_utf8(name)) listed.path = stream_path(name);
  return listed;
}

}  // namespace

Parsed<ListQuery> parse_list(std::string_view text) {
  const auto query = http::Query::parse(text);
  if (!query) return std::unexpected<Refusal>(query.error());
  ListQuery list;
  list.prefix = without_slashes(query->first("prefix"));
  list.start_after = name_of_cursor(query->first("start_after"));
  const auto limit = query->single("limit");
  if (!limit) return std::unexpected<Refusal>(limit.error());
  if (*limit) {
    list.limit = core::parse_number<decltype(list.limit)>(**limit).value_or(0);
    if (list.limit == 0 || list.limit > ListQuery::kMost) {
      return refuse(400, "limit '" + **limit + "' is not a number from 1 to " +
                             std::to_string(ListQuery::kMost));
    }
  }
  return list;
}

core::HttpResponse answer_list(const ListQuery& query, const std::vector<ListItem>& items) {
  admin::StreamPage page;
  for (const ListItem& item : items) page.streams.push_back(listed_stream(item));
  if (items.size() >= query.limit)
    page.next_start_after = cursor_of(public_name(items.back().name));
  return answer_json(200, core::json_of(page));
}

}  // namespace durable
