#include "streams/http/operator_handler.h"

#include <algorithm>
#include <string_view>

#include "base/drivers/http/json_answer.h"
#include "base/drivers/http/stranger.h"
#include "base/http/target.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

std::string_view path_of(const core::HttpRequest& request) {
  return http::split_target(request.target).path;
}

bool is_for_streams(const core::HttpRequest& request) {
  return path_of(request).starts_with(durable::kStreamRoot);
}

/// Whoever watches a node knows it by any name, and learns nothing but whether it lives. Who names
/// no host at all is no browser.
bool is_for_everybody(const core::HttpRequest& request) {
  const std::string_view path = path_of(request);
  return path == "/health" || path == "/ready" || !request.fields.has("Host");
}

}  // namespace

/// Whether the operator named the page that this comes from, or the host that was asked for.
bool OperatorHandler::is_reader(const core::HttpRequest& request) const {
  const auto origin = request.fields.find("Origin");
  const std::string_view host = request.fields.find("Host").value_or("");
  return std::any_of(options_.readers.begin(), options_.readers.end(),
                     [&](std::string_view reader) {
                       if (reader == "*") return true;
                       if (origin) return core::equal_without_case(*origin, reader);
                       return core::equal_without_case(host, reader.substr(reader.find("//") + 2));
                     });
}

std::string OperatorHandler::why_refused(const core::HttpRequest& request) const {
  using core::HttpMethod;
  const bool is_read = request.method == HttpMethod::get || request.method == HttpMethod::head ||
                       request.method == HttpMethod::options;
  const bool may_be_granted = is_read && !is_for_streams(request);
  if (may_be_granted && (is_for_everybody(request) || is_reader(request))) return "";
  std::string why = stranger_in(request, options_.is_loopback);
  if (!why.empty() && may_be_granted) why += "; use --admin-origin to allow reads from this origin";
  return why;
}

ports::Task<void> OperatorHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const std::string why = why_refused(request);
  if (!why.empty()) co_return exchange.respond(error_answer(403, "forbidden", why));
  if (is_for_streams(request)) co_return co_await streams_.handle(exchange);
  co_await admin_.handle(exchange);
}

ports::Task<bool> OperatorHandler::refuse(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  if (!is_for_streams(request) || !why_refused(request).empty()) co_return false;
  co_return co_await streams_.refuse(exchange);
}

}  // namespace drivers
