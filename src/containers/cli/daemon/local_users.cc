#include "containers/cli/daemon/local_users.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "base/adapters/http/peer_user.h"
#include "base/drivers/http/json_answer.h"
#include "base/http/target.h"
#include "containers/adapters/users/socket_access.h"
#include "containers/service/api/api_routes.h"

namespace app {

ports::Task<void> LocalUserHandler::handle(ports::HttpExchange& exchange) {
  const bool trusts = co_await is_trusted(exchange);
  ports::HttpHandler& next = trusts ? trusted_ : restricted_;
  co_await next.handle(exchange);
}

ports::Task<bool> LocalUserHandler::refuse(ports::HttpExchange& exchange) {
  const bool trusts = co_await is_trusted(exchange);
  ports::HttpHandler& next = trusts ? trusted_ : restricted_;
  co_return co_await next.refuse(exchange);
}

ports::Task<bool> LocalUserHandler::is_trusted(ports::HttpExchange& exchange) {
  // A health check must not wait for the user database.
  if (restricted_user_needs(exchange.request()).empty()) co_return false;
  const core::Result<uid_t> user = adapters::peer_user(exchange);
  if (!user) {
    if (user.error().code != core::Errc::not_found && !std::exchange(has_warned_, true)) {
      spdlog::warn("cannot identify the user of a local client, which therefore needs a token: {}",
                   user.error().context);
    }
    co_return false;
  }
  if (*user == 0 || *user == ::geteuid()) co_return true;
  const auto look_up = [this, id = *user]() -> core::Result<bool> {
    return adapters::may_use_socket(id, docker_socket_);
  };
  const core::Result<bool> may_use_docker = co_await lookups_.run(look_up);
  co_return may_use_docker.value_or(false);
}

std::vector<permit::Need> restricted_user_needs(const core::HttpRequest& request) {
  const std::string_view path = http::split_target(request.target).path;
  const http::RouteSpec* route = drivers::container_routes().match(request.method, path).route;
  if (route != nullptr && route->methods == http::kRead && route->pattern == "/metrics") return {};
  return drivers::api_needs(request);
}

core::HttpResponse restricted_user_rejection(unsigned status, std::string_view why) {
  if (status != 401) return drivers::error_answer(status, "forbidden", std::string(why));
  return drivers::error_answer(
      status, "unauthorized",
      fmt::format("{}. Only root, the daemon's user and users who may use Docker's socket need no "
                  "token (api.loopback: docker-users). Use sudo, join the socket's group, or pass "
                  "a token from `sudo clouduler token create --api URL` with --token-file",
                  why));
}

}  // namespace app
