#include "base/drivers/access/revocation_guard.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

namespace drivers {
namespace {

/// Lets short requests finish, such as the request with which a client revokes its own token.
constexpr std::chrono::seconds kRevocationGrace(1);

}  // namespace

RevocationGuard::RevocationGuard(const TokenBook& book, const permit::Token& token,
                                 ports::HttpExchange& exchange,
                                 ports::asio::any_io_executor executor)
    : executor_(std::move(executor)),
      exchange_(std::make_shared<ports::HttpExchange*>(&exchange)),
      watch_(book, token, [this] { schedule_abort(); }) {}

/// Runs on any thread. The Timers port can wait only on the logic thread, so this uses Asio's
/// timer.
void RevocationGuard::schedule_abort() const {
  const std::weak_ptr<ports::HttpExchange*> weak = exchange_;
  ports::asio::post(executor_, [executor = executor_, weak] {
    const auto timer = std::make_shared<ports::asio::steady_timer>(executor, kRevocationGrace);
    timer->async_wait([timer, weak](const boost::system::error_code&) {
      if (const auto exchange = weak.lock()) (*exchange)->abort();
    });
  });
}

}  // namespace drivers
