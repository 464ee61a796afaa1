#pragma once

#include <memory>

#include "base/drivers/access/token_book.h"
#include "base/drivers/access/token_keeper.h"
#include "base/drivers/router/router.h"
#include "containers/service/api/api_call.h"

namespace drivers {

/// A container node's API. Reads use the node's own view, and changes go through the command log.
/// api_routes.cc has the route table. Requests must already be authorized with api_needs().
class ContainerApi final : public ports::HttpHandler {
 public:
  // A handler's type selects its thread and the treatment of the request's body.

  /// Formats an immutable view on the connection's thread, so that it cannot delay a failover.
  using Read = core::Result<ApiJson> (*)(const ApiMoment&, const ApiCall&);
  /// Its task runs on the logic thread. The fields of the body are ignored.
  using Operation = ApiTask (*)(ApiCall&);
  /// Parses the body itself on the connection's thread, and returns the task for the logic thread.
  using Parser = core::Result<ApiTask> (*)(ApiCall&);
  /// Runs on the connection's thread, and sends its own response.
  using Responder = ports::Task<void> (*)(ApiCall&);

  ContainerApi(ContainerService& service, ports::Timers& timers, ports::asio::any_io_executor logic,
               const TokenBook& tokens, ContainerApiOptions options);

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

  ports::Task<void> serve(RouteCall route, Read handler);
  ports::Task<void> serve(RouteCall route, Operation handler);
  ports::Task<void> serve(RouteCall route, Parser handler);
  ports::Task<void> serve(RouteCall route, Responder handler);

  // For token_routes().
  const std::unique_ptr<TokenKeeper> token_keeper;
  const TokenBook* const token_book;

 private:
  ApiCall call_of(const RouteCall& route) const;

  ContainerService& service_;
  ports::Timers& timers_;
  const ports::asio::any_io_executor logic_;
  ContainerApiOptions options_;
};

const Router<ContainerApi>& container_router();

}  // namespace drivers
