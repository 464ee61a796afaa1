#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <memory>

#include "base/drivers/access/token_book.h"
#include "base/ports/http.h"

namespace drivers {

/// Aborts an exchange shortly after its access token is revoked or expires, unless the guard has
/// been destroyed by then. Create and destroy it on `executor`, the exchange's thread.
class RevocationGuard {
 public:
  /// `token` and `exchange` must outlive the guard.
  RevocationGuard(const TokenBook& book, const permit::Token& token, ports::HttpExchange& exchange,
                  ports::asio::any_io_executor executor);

 private:
  void schedule_abort() const;

  const ports::asio::any_io_executor executor_;
  const std::shared_ptr<ports::HttpExchange*> exchange_;  // A pending abort refers to it weakly.
  TokenBook::Watch watch_;  // Last, because its callback uses the other members.
};

}  // namespace drivers
