#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "base/permit/grant.h"
#include "base/ports/http.h"

namespace app {

/// Implements `api.loopback: docker-users`. Requests of root, of the daemon's user and of users who
/// may use Docker's socket go to `trusted`, and all others go to `restricted`. This handler must be
/// the first one of a server with one thread.
class LocalUserHandler final : public ports::HttpHandler {
 public:
  LocalUserHandler(ports::HttpHandler& trusted, ports::HttpHandler& restricted,
                   std::string docker_socket)
      : trusted_(trusted), restricted_(restricted), docker_socket_(std::move(docker_socket)) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

 private:
  ports::Task<bool> is_trusted(ports::HttpExchange& exchange);

  ports::HttpHandler& trusted_;
  ports::HttpHandler& restricted_;
  const std::string docker_socket_;
  bool has_warned_ = false;
  adapters::WorkerPool lookups_{1};  // Its queue has at most one entry per connection.
};

/// The grants that a restricted local user's token needs for a request. Metrics need no token.
std::vector<permit::Need> restricted_user_needs(const core::HttpRequest& request);

/// The 401 or 403 response for a restricted local user.
core::HttpResponse restricted_user_rejection(unsigned status, std::string_view why);

}  // namespace app
