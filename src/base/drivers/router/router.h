#pragma once

#include <array>
#include <functional>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/core/json/message_codec.h"
#include "base/http/messages.h"
#include "base/http/route_table.h"
#include "base/http/target.h"
#include "base/ports/http.h"

namespace drivers {

using JsonResult = core::Result<nlohmann::ordered_json>;
using JsonTask = ports::Task<JsonResult>;

/// The decoded input of a JSON handler. It outlives the handler's task, which may modify it.
struct JsonRequest {
  core::HttpMethod method = core::HttpMethod::get;
  std::array<std::string, http::kMaxPathParameters> parameters{};
  std::string query{};
  nlohmann::ordered_json body = nlohmann::ordered_json::object();  // Empty with http::kNoBody.
};

/// A request and its row. Use it only on the connection's thread.
struct RouteCall {
  ports::HttpExchange& exchange;
  const http::RouteTable& table;
  http::Target target;
  http::RouteMatch match;

  /// invalid: a path parameter is badly encoded, or the body is not a JSON object.
  core::Result<JsonRequest> json_request() const;

  /// Responds with status 200, or with the status that the row gives the error.
  void respond(const JsonResult& result) const;
  void fail(const core::Error& error) const;
  /// Responds with status 400, because the request asks for a preview that it would not get.
  void refuse_dry_run() const;
};

/// The handler of a fallback row. It responds with 405 if documented rows have the path. For any
/// other path it responds with 405 if `assumed` has a method, and otherwise with 404.
struct NoRoute {
  http::Methods assumed = 0;
  bool is_always_404 = false;
};

/// One row of a route table. `Context` holds the objects that the table's handlers use.
template <class Context>
struct Route {
  /// Runs on the connection's thread and sends its own response.
  using Raw = ports::Task<void> (*)(Context&, RouteCall);
  /// These two run on the logic thread. The connection's thread parses and formats the JSON.
  using Immediate = JsonResult (*)(Context&, JsonRequest&);
  using Waiting = JsonTask (*)(Context&, JsonRequest&);

  /// A function with the messages of its signature. See base/drivers/router/typed_handler.h.
  struct Handler {
    template <class Function>
    Handler(Function plain, http::BodySpec takes = {}, http::BodySpec returns = {})
        : function(plain), request(takes), response(returns) {}

    std::variant<Raw, Immediate, Waiting, NoRoute> function;
    http::BodySpec request;
    http::BodySpec response;
  };

  http::Methods methods;
  std::string_view pattern;
  http::RouteGrant grant;
  std::size_t max_body_bytes;  // A longer body gets status 400.
  Handler handler;
  std::string_view summary{};
  http::RouteDetails details{};
};

/// Rows that share a heading in the API reference.
template <class Context>
struct RouteSection {
  std::string_view title;
  std::vector<Route<Context>> routes;
};

namespace router_detail {

ports::Task<void> refuse_route(RouteCall call, NoRoute how);
ports::Task<void> refuse_body(RouteCall call);
/// Whether the request asks for a dry run in a way that its handler would ignore.
bool has_ignored_dry_run(const RouteCall& call);
ports::Task<void> refuse_dry_run(RouteCall call);
ports::Task<void> serve_json(RouteCall call, ports::asio::any_io_executor logic,
                             std::function<JsonTask(JsonRequest&)> handler);
JsonTask completed(JsonResult result);

}  // namespace router_detail

/// A route table with its handlers. It is immutable, so all threads and nodes can share one.
template <class Context>
class Router {
 public:
  Router(http::ApiSpec api, std::initializer_list<RouteSection<Context>> sections)
      : table_{std::move(api)} {
    for (const RouteSection<Context>& section : sections) {
      for (const Row& row : section.routes) {
        http::RouteDetails details = row.details;
        if (!details.request.is_stated()) details.request = row.handler.request;
        if (!details.response.is_stated()) details.response = row.handler.response;
        table_.routes.push_back({row.methods, row.pattern, row.grant, row.max_body_bytes,
                                 row.summary, details, section.title});
        handlers_.push_back(row.handler);
      }
    }
  }

  const http::RouteTable& table() const { return table_; }

  /// Runs the handler of the first row that matches. The request must already be authorized, by an
  /// AccessHandler that uses table().needs().
  ports::Task<void> dispatch(Context& context, const ports::asio::any_io_executor& logic,
                             ports::HttpExchange& exchange) const {
    const core::HttpRequest& request = exchange.request();
    const http::Target target = http::split_target(request.target);
    const RouteCall call{exchange, table_, target, table_.match(request.method, target.path)};
    return dispatch(context, logic, call);
  }

  /// Runs the handler of a row of table(). It is no coroutine, so it adds no allocation to a raw
  /// handler.
  ports::Task<void> dispatch(Context& context, const ports::asio::any_io_executor& logic,
                             const RouteCall& call) const {
    const http::RouteSpec* route = call.match.route;
    if (route == nullptr) return router_detail::refuse_route(call, {});
    const auto& handler =
        handlers_[static_cast<std::size_t>(route - table_.routes.data())].function;
    if (const auto* how = std::get_if<NoRoute>(&handler)) {
      return router_detail::refuse_route(call, *how);
    }
    if (route->max_body_bytes != http::kNoBody &&
        call.exchange.request().body.size() > route->max_body_bytes) {
      return router_detail::refuse_body(call);
    }
    if (router_detail::has_ignored_dry_run(call)) return router_detail::refuse_dry_run(call);
    if (const auto* raw = std::get_if<typename Row::Raw>(&handler)) return (*raw)(context, call);
    return router_detail::serve_json(call, logic, [&context, &handler](JsonRequest& request) {
      if (const auto* immediate = std::get_if<typename Row::Immediate>(&handler)) {
        return router_detail::completed((*immediate)(context, request));
      }
      return std::get<typename Row::Waiting>(handler)(context, request);
    });
  }

 private:
  using Row = Route<Context>;

  http::RouteTable table_;
  std::vector<typename Row::Handler> handlers_;  // Parallel to table_.routes.
};

}  // namespace drivers
