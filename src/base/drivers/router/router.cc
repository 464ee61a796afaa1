#include "base/drivers/router/router.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/percent.h"
#include "base/core/json/json_reader.h"
#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

constexpr std::array<const char*, 3> kDryRunSpellings{"dry_run", "dry-run", "dryRun"};

/// Avoids a second parse of a large body. A JSON key is either spelled out or has an escape.
bool may_name_dry_run(std::string_view body) {
  const auto has = [body](const char* text) { return body.find(text) != std::string_view::npos; };
  return has("\\") || std::ranges::any_of(kDryRunSpellings, has);
}

core::Error bad_path_encoding(std::string_view path) {
  return {core::Errc::invalid, fmt::format("path '{}' has invalid percent-encoding", path)};
}

core::HttpResponse no_route_response(const RouteCall& call, NoRoute how) {
  const std::string_view path = call.target.path;
  if (call.match.route == nullptr && !core::percent_decode(path)) {
    return error_answer(bad_path_encoding(path));
  }
  const http::Methods documented = call.table.allowed_methods(path);
  const std::string allowed = fmt::format(
      "{}", fmt::join(http::method_names(documented != 0 ? documented : how.assumed), ", "));
  const std::string message = allowed.empty()
                                  ? fmt::format("path {} does not exist", path)
                                  : fmt::format("{} allows only these methods: {}", path, allowed);
  if (allowed.empty() || how.is_always_404) return error_answer(404, "not_found", message);
  core::HttpResponse response = error_answer(405, "method_not_allowed", message);
  response.headers.add("Allow", allowed);
  return response;
}

/// Delays the call until the task runs, so that all of the handler runs on the task's executor.
JsonTask call_json_handler(const std::function<JsonTask(JsonRequest&)>& handler,
                           JsonRequest& request) {
  co_return co_await handler(request);
}

}  // namespace

core::Result<JsonRequest> RouteCall::json_request() const {
  const core::HttpRequest& http = exchange.request();
  JsonRequest request{.method = http.method, .query = std::string(target.query)};
  for (std::size_t i = 0; i < match.parameters.size(); ++i) {
    auto decoded = core::percent_decode(match.parameters[i]);
    if (!decoded) return std::unexpected(bad_path_encoding(target.path));
    request.parameters[i] = std::move(*decoded);
  }
  const bool is_omitted = http.body.empty() && table.api.allows_empty_body;
  if (match.route->max_body_bytes != http::kNoBody && !is_omitted) {
    TRY(request.body, core::read_json_body(http.body));
  }
  return request;
}

void RouteCall::respond(const JsonResult& result) const {
  if (result) {
    exchange.respond(json_answer(200, *result));
  } else {
    fail(result.error());
  }
}

void RouteCall::fail(const core::Error& error) const {
  exchange.respond(error_answer(error, table.errors_of(*match.route)));
}

void RouteCall::refuse_dry_run() const {
  std::string message =
      table.has_preview(*match.route)
          ? fmt::format(R"(nothing was changed; to preview {}, send "dry_run":true in the body)",
                        target.path)
          : fmt::format("'dry_run' is not supported for {}, so nothing was changed", target.path);
  exchange.respond(error_answer(400, "invalid", std::move(message)));
}

namespace router_detail {

ports::Task<void> refuse_route(RouteCall call, NoRoute how) {
  co_return call.exchange.respond(no_route_response(call, how));
}

ports::Task<void> refuse_body(RouteCall call) {
  std::string message = fmt::format("the body's {} bytes exceed the limit of {} bytes for {}",
                                    call.exchange.request().body.size(),
                                    call.match.route->max_body_bytes, call.target.path);
  co_return call.exchange.respond(error_answer(400, "invalid", std::move(message)));
}

bool has_ignored_dry_run(const RouteCall& call) {
  const core::HttpRequest& request = call.exchange.request();
  if ((http::method_bit(request.method) & (http::kRead | http::kOptions)) != 0) return false;
  if (call.target.query.find("dry") != std::string_view::npos) {
    const auto query = http::Query::parse(call.target.query);
    for (const char* name : kDryRunSpellings) {
      if (query && query->has(name) && query->first(name) != "false") return true;
    }
  }
  // The body of a stream or of an upload is the user's data.
  const http::RouteSpec& route = *call.match.route;
  const bool is_data = !call.table.api.has_json_errors && route.max_body_bytes != http::kNoBody;
  if (is_data || !route.details.request.media_types.empty()) return false;
  if (call.table.has_preview(route) || !may_name_dry_run(request.body)) return false;
  const auto body = core::read_json_body(request.body);
  return body && std::ranges::any_of(kDryRunSpellings, [&body](const char* name) {
           return body->contains(name) && (*body)[name] != false;
         });
}

ports::Task<void> refuse_dry_run(RouteCall call) {
  co_return call.refuse_dry_run();
}

ports::Task<void> serve_json(RouteCall call, ports::asio::any_io_executor logic,
                             std::function<JsonTask(JsonRequest&)> handler) {
  auto request = call.json_request();
  if (!request) co_return call.fail(request.error());
  auto calling = call_json_handler(handler, *request);
  const JsonResult result = co_await ports::run_on(logic, std::move(calling));
  call.respond(result);
}

JsonTask completed(JsonResult result) {
  co_return result;
}

}  // namespace router_detail
}  // namespace drivers
