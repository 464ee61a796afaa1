#pragma once

#include <utility>
#include <vector>

#include "base/http/route_table.h"
#include "base/ports/http.h"
#include "streams/protocol/http/target.h"

namespace drivers {

class AdminService;
class BackupCoordinator;
class Node;
class TokenBook;
class TokenKeeper;
class HttpMetrics;

/// The parts of a started node that the admin routes use. They outlive the handler. A test may omit
/// the parts that its routes do not use.
struct AdminParts {
  ports::asio::any_io_executor logic;
  AdminService* service = nullptr;
  const HttpMetrics* metrics = nullptr;
  Node* node = nullptr;
  BackupCoordinator* backups = nullptr;
  TokenKeeper* token_keeper = nullptr;
  const TokenBook* token_book = nullptr;
};

/// Serves the admin API (docs/reference/admin-api.md).
class AdminHandler final : public ports::HttpHandler {
 public:
  explicit AdminHandler(AdminParts parts) : parts_(std::move(parts)) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;

 private:
  AdminParts parts_;
};

/// The routes of the admin listener: those of the admin API, and those of the stream listener.
std::vector<const http::RouteTable*> admin_listener_routes();

/// The rights that a request to the admin listener needs.
std::vector<permit::Need> admin_needs(const core::HttpRequest& request,
                                      const durable::StreamRoots& roots);

}  // namespace drivers
