#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "streams/http/routes/admin_sections.h"
#include "streams/model/features.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/node/admin/retention_changes.h"
#include "streams/node/node.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxRetentionBody = 8'192;  // Fits the longest name, escaped.

core::Result<std::string> retention_name(const char* field, std::string name) {
  name = bare_stream_name(std::move(name));
  if (name.size() <= stream::kMaxNameBytes) return name;
  return core::fail(core::Errc::invalid, fmt::format("'{}' must have at most {} bytes, not {}",
                                                     field, stream::kMaxNameBytes, name.size()));
}

core::Result<void> check_retention_limits(const stream::Retention& limits) {
  if (stream::is_valid(limits)) return {};
  return core::fail(
      core::Errc::invalid,
      fmt::format(
          "invalid limits {}: max_age_ms is -1 or from {} to {}, and max_bytes is -1 or positive",
          core::json_of(limits).dump(), stream::kMinRetentionMs, stream::kMaxRetentionMs));
}

admin::RetentionDefaults get_retention(AdminParts& parts) {
  const stream::ViewPtr view = parts.node->engine()->view();
  const stream::RetentionDefaults& stored = view->retention_defaults;
  admin::RetentionDefaults defaults{
      .available = view->nodes.cluster.supports(stream::feature::kStreamRetention),
      .revision = stored.revision,
      .topics = stored.topics};
  for (const auto& [prefix, limits] : stored.prefixes)
    defaults.prefixes.push_back({prefix, limits});
  return defaults;
}

ports::Task<core::Result<admin::RetentionDefaults>> post_retention_default(
    AdminParts& parts, admin::DefaultRetentionRequest body) {
  if (body.prefix.has_value() == body.topics) {
    co_return body_must_be(R"(an object with either "prefix":PREFIX or "topics":true)");
  }
  if (body.prefix) {
    CO_TRY(body.prefix, retention_name("prefix", *body.prefix));
  }
  CO_TRY_VOID(check_retention_limits(body.limits));
  CO_TRY_VOID(co_await set_retention_default(*parts.node->engine(), body.prefix, body.limits));
  co_return get_retention(parts);
}

ports::Task<core::Result<admin::RetentionChange>> post_stream_retention(
    AdminParts& parts, admin::StreamRetentionRequest body) {
  CO_TRY(const std::string name, retention_name("stream", body.stream));
  CO_TRY_VOID(check_retention_limits(body.limits));
  co_return co_await set_stream_retention(*parts.node->engine(), name, body.limits, body.dry_run);
}

ports::Task<core::Result<admin::RetentionChange>> post_apply_retention(
    AdminParts& parts, admin::ApplyRetentionRequest body) {
  constexpr std::uint64_t kMaxCount = std::numeric_limits<std::int64_t>::max();
  if (std::max(body.from.value_or(0), body.revision.value_or(0)) > kMaxCount) {
    co_return core::fail(core::Errc::invalid,
                         fmt::format("'from' and 'revision' must be at most {}", kMaxCount));
  }
  CO_TRY(body.prefix, retention_name("prefix", body.prefix.value_or("")));
  co_return co_await apply_retention_defaults(*parts.node->engine(), body);
}

}  // namespace

AdminSection retention_section() {
  // clang-format off
  return {"Retention", {
    {http::kRead, "/admin/retention", http::kViewer, http::kNoBody, typed<get_retention>(),
     "Returns the default retention of new streams and topics. A limit of -1 is unlimited."},
    {http::kPost, "/admin/retention/default", http::kAdmin, kMaxRetentionBody,
     typed<post_retention_default>(),
     "Replaces the default of a prefix or of topics, or removes it if the body has no limit. "
     "Existing streams do not change."},
    {http::kPost, "/admin/retention/stream", http::kAdmin, kMaxRetentionBody,
     typed<post_stream_retention>(),
     "Replaces a stream's own retention, and estimates what that deletes."},
    {http::kPost, "/admin/retention/apply", http::kAdmin, kMaxRetentionBody,
     typed<post_apply_retention>(),
     "Estimates what the defaults would delete of up to 20,000 existing streams. With the "
     "`revision` of that response, it applies them. Repeat the request with `from` set to the "
     "response's `next`, until `next` is null."},
  }};
  // clang-format on
}

}  // namespace drivers
