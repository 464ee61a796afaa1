#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

#include "streams/http/routes/admin_sections.h"
#include "streams/model/features.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/node/admin/retention_changes.h"
#include "streams/node/node.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxRetentionBody = 8'192;  // Fits the longest name, escaped.

/// The fields of all three requests.
struct RetentionBody {
  std::optional<std::string> prefix;
  std::optional<std::string> stream;
  std::optional<std::uint64_t> revision;
  std::uint64_t from = 0;
  bool is_for_topics = false;
  bool is_dry_run = false;
  stream::Retention retention;
};

/// Returns false if the value has the wrong type or is out of range.
bool read_retention_field(RetentionBody& body, const std::string& name, const AdminJson& value) {
  if (name == "prefix" || name == "stream") {
    if (!value.is_string()) return false;
    auto& text = name == "prefix" ? body.prefix : body.stream;
    text = bare_stream_name(value.get<std::string>());
    return text->size() <= stream::kMaxNameBytes;
  }
  if (name == "topics" || name == "dry_run") {
    (name == "topics" ? body.is_for_topics : body.is_dry_run) = value == true;
    return value.is_boolean();
  }
  const bool is_count = value.is_number_unsigned() &&
                        value.get<std::uint64_t>() <= std::numeric_limits<std::int64_t>::max();
  if (name == "from" || name == "revision") {
    if (is_count && name == "from") body.from = value.get<std::uint64_t>();
    if (is_count && name == "revision") body.revision = value.get<std::uint64_t>();
    return is_count;
  }
  if (!value.is_number_integer() || (value.is_number_unsigned() && !is_count)) return false;
  stream::Retention& retention = body.retention;
  (name == "max_age_ms" ? retention.max_age_ms : retention.max_bytes) = value.get<std::int64_t>();
  return stream::is_valid(retention);
}

core::Result<RetentionBody> parse_retention_body(const AdminJson& json,
                                                 const std::vector<std::string_view>& fields) {
  RetentionBody body;
  for (const auto& [name, value] : json.items()) {
    if (std::ranges::find(fields, name) == fields.end()) {
      return core::fail(core::Errc::invalid, fmt::format("unknown field '{}': the body takes {}",
                                                         name, fmt::join(fields, ", ")));
    }
    if (read_retention_field(body, name, value)) continue;
    return core::fail(
        core::Errc::invalid,
        fmt::format(
            "invalid {} {}: max_age_ms is -1 or from {} to {}, max_bytes is -1 or positive, "
            "a name has at most {} bytes, and the other fields are booleans or counts",
            name, value.dump(), stream::kMinRetentionMs, stream::kMaxRetentionMs,
            stream::kMaxNameBytes));
  }
  return body;
}

AdminJson with_limits(AdminJson json, const stream::Retention& retention) {
  if (retention.max_age_ms) json["max_age_ms"] = *retention.max_age_ms;
  if (retention.max_bytes) json["max_bytes"] = *retention.max_bytes;
  return json;
}

AdminJson retention_defaults_json(const stream::View& view) {
  const stream::RetentionDefaults& defaults = view.retention_defaults;
  AdminJson prefixes = AdminJson::array();
  for (const auto& [prefix, retention] : defaults.prefixes) {
    prefixes.push_back(with_limits({{"prefix", prefix}}, retention));
  }
  return {{"available", view.nodes.cluster.supports(stream::feature::kStreamRetention)},
          {"revision", defaults.revision},
          {"topics", with_limits(AdminJson::object(), defaults.topics)},
          {"prefixes", std::move(prefixes)}};
}

AdminJson retention_change_json(const RetentionChange& change) {
  AdminJson streams = AdminJson::array();
  for (const RetentionChange::Stream& one : change.streams) {
    AdminJson row = with_limits({{"stream", one.name}}, one.limits);
    row["deleted_records"] = one.effect.records;
    row["deleted_bytes"] = one.effect.bytes;
    row["remaining_records"] = one.remaining_records;
    row["is_partition"] = one.is_partition;
    row["previous"] = with_limits(AdminJson::object(), one.previous);
    streams.push_back(std::move(row));
  }
  return {{"revision", change.revision},
          {"changed_streams", change.changed_streams},
          {"shortened_streams", change.shortened_streams},
          {"deleted_records", change.total.records},
          {"deleted_bytes", change.total.bytes},
          {"streams", std::move(streams)},
          {"next", change.next ? AdminJson(raw(*change.next)) : AdminJson()}};
}

JsonTask get_retention(AdminParts& parts, JsonRequest& /*request*/) {
  co_return retention_defaults_json(*parts.node->engine()->view());
}

JsonTask post_retention_default(AdminParts& parts, JsonRequest& request) {
  const Engine& engine = *parts.node->engine();
  static const std::vector<std::string_view> kFields{"prefix", "topics", "max_age_ms", "max_bytes"};
  CO_TRY(const RetentionBody body, parse_retention_body(request.body, kFields));
  if (body.prefix.has_value() == body.is_for_topics) {
    co_return body_must_be(R"(an object with either "prefix":PREFIX or "topics":true)");
  }
  CO_TRY_VOID(co_await set_retention_default(engine, body.prefix, body.retention));
  co_return retention_defaults_json(*engine.view());
}

JsonTask post_stream_retention(AdminParts& parts, JsonRequest& request) {
  static const std::vector<std::string_view> kFields{"stream", "max_age_ms", "max_bytes",
                                                     "dry_run"};
  CO_TRY(const RetentionBody body, parse_retention_body(request.body, kFields));
  if (!body.stream) co_return body_must_be(R"(an object with "stream":NAME)");
  CO_TRY(const RetentionChange change,
         co_await set_stream_retention(*parts.node->engine(), *body.stream, body.retention,
                                       body.is_dry_run));
  co_return retention_change_json(change);
}

JsonTask post_apply_retention(AdminParts& parts, JsonRequest& request) {
  static const std::vector<std::string_view> kFields{"prefix", "topics", "from", "revision"};
  CO_TRY(const RetentionBody body, parse_retention_body(request.body, kFields));
  const DefaultsApplication wanted{body.prefix.value_or(""), core::StreamId{body.from},
                                   body.revision, body.is_for_topics};
  CO_TRY(const RetentionChange change,
         co_await apply_retention_defaults(*parts.node->engine(), wanted));
  co_return retention_change_json(change);
}

}  // namespace

AdminSection retention_section() {
  // clang-format off
  return {"Retention", {
    {http::kRead, "/admin/retention", http::kViewer, http::kNoBody, get_retention,
     "Returns the default retention of new streams and topics. A limit of -1 is unlimited.",
     {.response = "RetentionDefaults"}},
    {http::kPost, "/admin/retention/default", http::kAdmin, kMaxRetentionBody,
     post_retention_default,
     "Replaces the default of a prefix or of topics, or removes it if the body has no limit. "
     "Existing streams do not change.",
     {.request = "{prefix?:str, topics?:bool, max_age_ms?:int, max_bytes?:int}",
      .response = "RetentionDefaults"}},
    {http::kPost, "/admin/retention/stream", http::kAdmin, kMaxRetentionBody, post_stream_retention,
     "Replaces a stream's own retention, and estimates what that deletes.",
     {.request = "{stream:str, max_age_ms?:int, max_bytes?:int, dry_run?:bool}",
      .response = "RetentionChange"}},
    {http::kPost, "/admin/retention/apply", http::kAdmin, kMaxRetentionBody, post_apply_retention,
     "Estimates what the defaults would delete of up to 20,000 existing streams. With the "
     "`revision` of that response, it applies them. Repeat the request with `from` set to the "
     "response's `next`, until `next` is null.",
     {.request = "{prefix?:str, topics?:bool, from?:uint, revision?:uint}", .response = "RetentionChange"}},
  }};
  // clang-format on
}

}  // namespace drivers
