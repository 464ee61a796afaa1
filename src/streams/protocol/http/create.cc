#include "streams/protocol/http/create.h"

#include <fmt/format.h>

#include <limits>
#include <optional>

#include "base/core/encoding/number.h"
#include "base/http/target.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/date.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/stored_name.h"
#include "streams/protocol/http/target.h"

namespace durable {
namespace {

constexpr std::string_view kDefaultType = "application/octet-stream";

bool is_placed(std::string_view target) {
  const auto query = http::Query::parse(http::split_target(target).query);
  return query && query->first("placed") == "true";
}

/// A number as the protocol writes them: digits without leading zeros.
std::optional<std::uint64_t> parse_count(std::string_view text) {
  if (text.starts_with('0') && text.size() > 1) return std::nullopt;
  return core::parse_number<std::uint64_t>(text);
}

bool is_media_type(std::string_view text) {
  const std::size_t slash = text.find('/');
  return slash != std::string_view::npos && slash > 0 && slash + 1 < text.size();
}

Parsed<void> parse_expiry(const core::HttpFields& fields, stream::StreamConfig& config) {
  constexpr std::uint64_t kMostSeconds = 1'000'000'000'000;
  const auto ttl = fields.find(kTtl);
  const auto expires = fields.find(kExpiresAt);
  if (ttl && expires)
    return refuse(400, "Stream-TTL and Stream-Expires-At cannot be used together");
  if (ttl) {
    config.ttl_s = parse_count(*ttl);
    if (!config.ttl_s || *config.ttl_s > kMostSeconds) {
      return refuse(400, fmt::format("Stream-TTL '{}' is not a valid number of seconds", *ttl));
    }
  }
  if (expires) {
    config.expires_at = std::string(*expires);
    config.expires_at_ms = parse_rfc3339(*expires);
    if (!config.expires_at_ms) {
      return refuse(400, fmt::format("Stream-Expires-At '{}' is not an RFC 3339 time", *expires));
    }
  }
  return {};
}

/// Returns the header's number times `unit`, or kUnlimitedRetention.
Parsed<std::optional<std::int64_t>> parse_retention_limit(const core::HttpFields& fields,
                                                          std::string_view header,
                                                          std::int64_t unit, std::int64_t most) {
  const auto text = fields.find(header);
  if (!text) return std::optional<std::int64_t>();
  if (core::equal_without_case(*text, "unlimited")) return stream::kUnlimitedRetention;
  const auto count = core::parse_number<std::int64_t>(*text);
  if (count && *count >= 1 && *count <= most / unit) return *count * unit;
  return refuse(400, fmt::format("invalid {} '{}': use a whole number from 1 to {}, or unlimited",
                                 header, *text, most / unit));
}

Parsed<stream::Retention> parse_retention(const core::HttpFields& fields) {
  const auto age = parse_retention_limit(fields, kRetentionSeconds, 1'000, stream::kMaxRetentionMs);
  if (!age) return std::unexpected<Refusal>(age.error());
  const auto bytes =
      parse_retention_limit(fields, kRetentionBytes, 1, std::numeric_limits<std::int64_t>::max());
  if (!bytes) return std::unexpected<Refusal>(bytes.error());
  return stream::Retention{*age, *bytes};
}

Parsed<std::optional<stream::ForkRequest>> parse_fork(const core::HttpFields& fields,
                                                      const StreamRoots& roots) {
  const auto source = fields.find(kForkedFrom);
  const auto offset = fields.find(kForkOffset);
  const auto sub_offset = fields.find(kForkSubOffset);
  stream::ForkRequest fork;
  if (sub_offset) {
    const auto count = parse_count(*sub_offset);
    if (!count) {
      return refuse(400, fmt::format("Stream-Fork-Sub-Offset '{}' is not a non-negative integer",
                                     *sub_offset));
    }
    fork.sub_offset = *count;
  }
  if (!source) {
    if (offset || sub_offset) return refuse(400, "a fork needs Stream-Forked-From");
    return std::optional<stream::ForkRequest>();
  }
  if (offset) {
    fork.from_start = *offset == "-1";
    fork.offset = fork.from_start ? core::Offset{0} : parse_offset(*offset);
    if (!fork.offset) {
      return refuse(400, fmt::format("Stream-Fork-Offset '{}' is not a valid offset", *offset));
    }
  } else if (fork.sub_offset > 0) {
    return refuse(400, "Stream-Fork-Sub-Offset needs Stream-Fork-Offset");
  }
  auto name = roots.parse_stream_name(http::split_target(*source).path);
  if (name) name = stored_name(std::move(*name));
  if (!name || is_reserved(*name)) {
    return refuse(400, fmt::format("Stream-Forked-From '{}' is not the path of a stream", *source));
  }
  fork.source = std::move(*name);
  return std::optional<stream::ForkRequest>(std::move(fork));
}

}  // namespace

Parsed<stream::CreateRequest> parse_create(std::string name, const core::HttpRequest& request,
                                           core::WallMs now, const StreamRoots& roots) {
  const core::HttpFields& fields = request.fields;
  stream::CreateRequest create;
  create.name = std::move(name);
  create.at_ms = now;
  auto expiry = parse_expiry(fields, create.config);
  if (!expiry) return std::unexpected<Refusal>(expiry.error());
  const auto retention = parse_retention(fields);
  if (!retention) return std::unexpected<Refusal>(retention.error());
  create.retention = *retention;
  auto fork = parse_fork(fields, roots);
  if (!fork) return std::unexpected<Refusal>(fork.error());
  create.fork = std::move(*fork);
  const auto type = fields.find("Content-Type");
  if (type && is_media_type(*type)) {
    create.config.content_type = std::string(*type);
  } else if (!create.fork) {
    create.config.content_type = std::string(kDefaultType);
  }
  create.closed = core::equal_without_case(fields.find(kClosed).value_or(""), "true");
  create.is_placed = is_placed(request.target);
  return create;
}

std::string placed_target(std::string_view target) {
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return std::string(target) + "?placed=true";
  if (is_placed(target)) return std::string(target);
  return fmt::format("{}?placed=true&{}", target.substr(0, mark), target.substr(mark + 1));
}

bool needs_source_type(const stream::CreateRequest& create, const core::HttpRequest& request) {
  return create.config.content_type.empty() && !request.body.empty();
}

void add_content(stream::CreateRequest& create, std::string_view body, BodyFramer& framer) {
  auto batch = framer.frame(create.config.content_type, body, create.at_ms);
  if (batch) {
    create.content = std::move(*batch);
  } else {
    create.invalid_body = std::move(batch.error().context);
  }
}

core::HttpResponse answer_create(const stream::CreateReply& reply, std::string_view location) {
  switch (reply.status) {
    case stream::CreateStatus::created:
    case stream::CreateStatus::existed: break;
    case stream::CreateStatus::conflict:
      return answer_text(409, "the stream already exists with a different configuration");
    case stream::CreateStatus::source_not_found:
      return answer_text(404, "the stream to fork does not exist");
    case stream::CreateStatus::source_deleted:
      return answer_text(409, "the stream to fork was deleted");
    case stream::CreateStatus::source_type_differs:
      return answer_text(409, "a fork must have the same content type as its source");
    case stream::CreateStatus::bad_fork_offset:
      return answer_text(400, "Stream-Fork-Offset is beyond the source's tail");
    case stream::CreateStatus::fork_offset_trimmed:
      return answer_text(
          410,
          "Stream-Fork-Offset is before the source's start offset; those records were trimmed");
    case stream::CreateStatus::bad_sub_offset:
      return answer_text(400, "Stream-Fork-Sub-Offset is beyond the next append of the source");
    case stream::CreateStatus::invalid_body: return answer_text(400, reply.reason);
    case stream::CreateStatus::needs_upgrade: return answer_text(409, reply.reason);
  }
  const bool created = reply.status == stream::CreateStatus::created;
  core::HttpResponse response = answer(created ? 201 : 200);
  response.headers.add("Content-Type", reply.content_type);
  response.headers.add(kNextOffset, offset_text(reply.next_offset));
  if (reply.closed) response.headers.add(kClosed, "true");
  if (created) response.headers.add("Location", location);
  return response;
}

std::string location_of(std::string_view path, const core::HttpFields& fields) {
  // Of several proxies, each of which adds what it was asked, the client met the first.
  const auto first_of = [&fields](std::string_view name) {
    const std::string_view all = fields.find(name).value_or("");
    return core::trimmed(all.substr(0, all.find(',')));
  };
  const bool is_secure = core::equal_without_case(first_of("X-Forwarded-Proto"), "https");
  std::string_view host = first_of("X-Forwarded-Host");
  if (host.empty()) host = fields.find("Host").value_or("localhost");
  return fmt::format("{}://{}{}", is_secure ? "https" : "http", host, path);
}

}  // namespace durable
