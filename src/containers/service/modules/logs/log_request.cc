#include "containers/service/modules/logs/log_request.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"
#include "base/http/target.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

constexpr std::uint32_t kMaxLogTail = 100'000;
constexpr std::uint32_t kDefaultTextLines = 100;

core::Result<LogSelector> parse_log_selector(LogScope scope, const std::string& name) {
  if (scope == LogScope::stack) return LogSelector{.stack = name};
  if (scope == LogScope::instance) {
    const auto key = container::parse_instance_key(name);
    if (key && key->slot != 0) return LogSelector{key->stack, key->service, key->slot};
    return no_such("instance", name);
  }
  const std::size_t dot = name.find('.');
  if (dot == std::string::npos || dot + 1 == name.size()) {
    return core::fail(
        core::Errc::not_found,
        fmt::format("service '{}' does not exist; specify it as STACK.SERVICE", name));
  }
  return LogSelector{.stack = name.substr(0, dot), .service = name.substr(dot + 1)};
}

core::Result<bool> parse_log_switch(const http::Query& query, const char* name) {
  const std::string text = query.first(name);
  if (text.empty() || text == "0" || text == "1") return text == "1";
  return core::fail(core::Errc::invalid, fmt::format("{} '{}' must be 0 or 1", name, text));
}

core::Result<std::optional<std::uint32_t>> parse_log_tail(const http::Query& query) {
  const char* name = query.first("tail").empty() ? "lines" : "tail";
  const std::string text = query.first(name);
  if (text.empty() || text == "all") return std::nullopt;
  const auto count = core::parse_number<std::uint32_t>(text);
  if (count && *count <= kMaxLogTail) return count;
  return core::fail(core::Errc::invalid, fmt::format("{} '{}' must be all or a number from 0 to {}",
                                                     name, text, kMaxLogTail));
}

core::Result<LogRequest> read_log_request(const LogSelector& selector, const http::Query& query,
                                          core::WallMs now) {
  LogRequest request{.query = {.selector = selector}};
  TRY(request.query.follows, parse_log_switch(query, "follow"));
  TRY(request.query.tail, parse_log_tail(query));
  TRY(request.ends_when_done, parse_log_switch(query, "until_done"));
  TRY(const bool is_previous, parse_log_switch(query, "previous"));
  const std::string since = query.first("since");
  if (!since.empty()) {
    TRY(request.query.since_ns, container::parse_log_since(since, now));
  }
  const std::string format = query.first("format");
  if (!format.empty() && format != "ndjson") {
    return core::fail(core::Errc::invalid, fmt::format("format '{}' must be ndjson", format));
  }
  if (!is_previous) return request;
  request.kind = LogRequest::Kind::previous;
  if (selector.slot == 0 || request.query.follows || !since.empty() || !format.empty()) {
    return core::fail(core::Errc::invalid,
                      "previous applies only to an instance, without follow, since or format");
  }
  if (!request.query.tail) {
    const bool is_given = !query.first("tail").empty() || !query.first("lines").empty();
    request.query.tail = is_given ? kMaxLogTail : kDefaultTextLines;
  }
  return request;
}

}  // namespace

core::Result<LogRequest> parse_log_request(LogScope scope, const std::string& name,
                                           const std::string& query, core::WallMs now) {
  const auto parsed = http::Query::parse(query);
  if (!parsed) return core::fail(core::Errc::invalid, "the query has invalid percent-encoding");
  TRY(const LogSelector selector, parse_log_selector(scope, name));
  const auto is_on = [&parsed](const char* parameter) {
    const std::string text = parsed->first(parameter);
    return !text.empty() && text != "0";
  };
  const bool is_text =
      !is_on("format") && !is_on("follow") && !is_on("since") && !is_on("previous");
  if (scope != LogScope::instance || !is_text) return read_log_request(selector, *parsed, now);
  TRY(const auto lines, number_in(query, "lines", kMaxLogTail));
  TRY(const auto exited, number_in(query, "exited", 1));
  const auto tail = static_cast<std::uint32_t>(lines.value_or(kDefaultTextLines));
  return LogRequest{.kind = exited == 1U ? LogRequest::Kind::exited : LogRequest::Kind::current,
                    .query = {.selector = selector, .tail = tail}};
}

}  // namespace drivers
