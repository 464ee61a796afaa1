#include "streams/adapters/frames/frame_server.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <optional>
#include <utility>

#include "base/adapters/await.h"
#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "streams/adapters/frames/frame_connection.h"

namespace adapters {
namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;

constexpr auto kAcceptPause = std::chrono::milliseconds(50);
constexpr auto kLookInterval = std::chrono::seconds(2);  // Bounds the use of a revoked token.
constexpr int kMaxUnsentBytes = 256 << 10;  // In the kernel, for a client that does not read.
constexpr auto kDrainLook = std::chrono::milliseconds(20);

}  // namespace

struct FrameServer::State : std::enable_shared_from_this<State> {
  std::vector<asio::any_io_executor> executors;
  std::optional<tcp::acceptor> acceptor;
  std::optional<asio::steady_timer> next_look;  // On the acceptor's executor.
  std::shared_ptr<FrameShared> shared = std::make_shared<FrameShared>();
  ports::FrameHandler* handler = nullptr;
  std::size_t next = 0;

  std::mutex mutex;
  struct Known {
    std::weak_ptr<FrameConnection> connection;
    asio::any_io_executor executor;
  };
  std::vector<Known> known;  // Guarded by mutex.

  asio::awaitable<void> accept_all();
  asio::awaitable<void> look_after();
  void take(tcp::socket socket, const asio::any_io_executor& executor);
  template <class Action>
  void for_each(Action action);
};

/// Calls `action` with each connection on its own thread.
template <class Action>
void FrameServer::State::for_each(Action action) {
  const std::lock_guard lock(mutex);
  std::erase_if(known, [](const Known& one) { return one.connection.expired(); });
  for (const Known& one : known) {
    asio::post(one.executor, [weak = one.connection, action] {
      if (const auto connection = weak.lock()) action(*connection);
    });
  }
}

void FrameServer::State::take(tcp::socket socket, const asio::any_io_executor& executor) {
  if (shared->connections.load() >= shared->limits.max_connections) {
    shared->turned_away += 1;
    return;
  }
  shared->connections += 1;
  boost::system::error_code ignored;
  socket.set_option(tcp::no_delay(true), ignored);
  socket.set_option(asio::socket_base::keep_alive(true), ignored);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kMaxUnsentBytes,
               sizeof kMaxUnsentBytes);
  auto connection =
      std::make_shared<FrameConnection>(std::move(socket), executor, shared, *handler);
  {
    const std::lock_guard lock(mutex);
    known.push_back({connection, executor});
  }
  asio::post(executor, [connection] { connection->start(); });
}

asio::awaitable<void> FrameServer::State::accept_all() {
  const auto self = shared_from_this();
  while (!shared->is_stopping) {
    const asio::any_io_executor executor = executors[next++ % executors.size()];
    tcp::socket socket(executor);
    const auto [error] = co_await acceptor->async_accept(socket, kAwait);
    if (shared->is_stopping) break;
    if (!error) {
      take(std::move(socket), executor);
      continue;
    }
    // Out of descriptors or memory: wait for connections to end instead of spinning.
    asio::steady_timer pause(acceptor->get_executor(), kAcceptPause);
    co_await pause.async_wait(kAwait);
  }
}

asio::awaitable<void> FrameServer::State::look_after() {
  const auto self = shared_from_this();
  while (!shared->is_stopping) {
    next_look->expires_after(kLookInterval);
    co_await next_look->async_wait(kAwait);
    if (shared->is_stopping) break;
    const auto now = FrameConnection::Clock::now();
    for_each([now](FrameConnection& connection) { connection.look(now); });
  }
}

FrameServer::FrameServer(std::vector<asio::any_io_executor> executors)
    : state_(std::make_shared<State>()) {
  CHECK(!executors.empty());
  state_->executors = std::move(executors);
}

FrameServer::~FrameServer() {
  state_->shared->is_stopping = true;
}

core::Result<std::uint16_t> FrameServer::listen(const std::string& host, std::uint16_t port,
                                                FrameLimits limits,
                                                const CertificateFiles* certificate) {
  state_->shared->limits = limits;
  state_->shared->certificate = certificate;
  boost::system::error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (error) {
    return core::fail(core::Errc::unavailable, fmt::format("{} is not an IP address", host));
  }
  const tcp::endpoint endpoint(address, port);
  tcp::acceptor acceptor(state_->executors.front());
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) {
    const bool is_taken = error == asio::error::address_in_use;
    return core::fail(is_taken ? core::Errc::conflict : core::Errc::unavailable,
                      fmt::format("cannot listen on {}:{}: {}", host, port, error.message()));
  }
  const std::uint16_t given = acceptor.local_endpoint().port();
  state_->acceptor.emplace(std::move(acceptor));
  return given;
}

void FrameServer::serve(ports::FrameHandler& handler) {
  CHECK(state_->acceptor);
  state_->handler = &handler;
  const auto executor = state_->acceptor->get_executor();
  state_->next_look.emplace(executor);
  ports::spawn(executor, state_->accept_all());
  ports::spawn(executor, state_->look_after());
}

FrameServerStats FrameServer::stats() const {
  const FrameShared& shared = *state_->shared;
  return {shared.connections.load(), shared.turned_away.load(), shared.cut.load()};
}

void FrameServer::stop() {
  state_->shared->is_stopping = true;
  asio::post(state_->executors.front(), [state = state_] {
    boost::system::error_code ignored;
    if (state->acceptor) state->acceptor->close(ignored);
    if (state->next_look) state->next_look->cancel();
  });
  state_->for_each([](FrameConnection& connection) { connection.finish(); });
}

ports::Task<bool> FrameServer::drain(core::Time timeout) {
  const std::shared_ptr<State> state = state_;
  const auto give_up = FrameConnection::Clock::now() + timeout;
  asio::steady_timer timer(co_await asio::this_coro::executor);
  while (state->shared->connections > 0) {
    if (FrameConnection::Clock::now() >= give_up) {
      state->for_each([](FrameConnection& connection) { connection.cut(); });
      co_return false;
    }
    timer.expires_after(kDrainLook);
    co_await timer.async_wait(kAwait);
  }
  co_return true;
}

}  // namespace adapters
