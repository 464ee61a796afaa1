#include "base/cli/client/client_loop.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <exception>
#include <optional>

#include "base/cli/command.h"

namespace app {

namespace asio = boost::asio;

namespace {

using ClientBody = std::function<ports::Task<int>(asio::any_io_executor)>;

constexpr std::chrono::seconds kLastRequestGrace(5);

/// Returns nothing if `body` has not returned within `limit`.
std::optional<int> run_client_loop(const ClientBody& body,
                                   std::optional<std::chrono::microseconds> limit) {
  asio::io_context loop{1};
  std::optional<int> status;
  asio::co_spawn(loop, body(loop.get_executor()), [&](std::exception_ptr error, int result) {
    if (error) std::rethrow_exception(error);
    status = result;
    loop.stop();
  });
  if (limit) {
    loop.run_for(*limit);
  } else {
    loop.run();
  }
  return status;
}

}  // namespace

int run_client(const ClientBody& body) {
  return run_client_loop(body, std::nullopt).value_or(kFailed);
}

int run_client_within(const std::string& command, std::chrono::microseconds timeout,
                      const ClientBody& body) {
  if (const auto status = run_client_loop(body, timeout + kLastRequestGrace)) return *status;
  return complain(command,
                  "the node did not respond within --timeout, and the request may still take "
                  "effect; check the node, and run the command again",
                  kFailed);
}

ports::Task<void> pause_for(std::chrono::microseconds time) {
  asio::steady_timer timer(co_await asio::this_coro::executor, time);
  co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
}

}  // namespace app
