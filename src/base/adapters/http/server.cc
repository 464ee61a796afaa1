#include "base/adapters/http/server.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <cctype>
#include <thread>

#include "base/adapters/await.h"
#include "base/adapters/http/connection.h"
#include "base/adapters/http/net_thread.h"
#include "base/core/check.h"
#include "base/ports/concurrency.h"

namespace adapters {
namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;
using Acceptor = asio::basic_socket_acceptor<tcp, asio::io_context::executor_type>;

/// Out of descriptors or memory: wait for connections to end instead of spinning.
constexpr auto kAcceptPause = std::chrono::milliseconds(50);

/// Idle connections end before the last places are taken, so that new ones need not wait.
constexpr std::size_t kMostSlack = 64;
/// At the limit, how long and how often to wait until an idle connection has ended.
constexpr auto kRoomPause = std::chrono::milliseconds(2);
constexpr int kRoomTries = 500;

/// So much of an answer lies in the system beyond what is on its way: it is copied there when it
/// can soon be sent. Otherwise each client that does not read has up to 4 MiB of the system's
/// memory, and the others wait while it is filled.
constexpr int kUnsent = 128 * 1024;

/// An event loop with a thread of its own.
struct Loop {
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
  std::thread thread{[this] { io.run(); }};
};

struct Listening {
  Listening(asio::io_context& io, std::shared_ptr<HttpListener> what)
      : acceptor(io), listener(std::move(what)) {}
  Acceptor acceptor;
  std::shared_ptr<HttpListener> listener;
};

}  // namespace

void HttpShared::tell_drained() {
  const std::scoped_lock lock(mutex);
  if (!drained) return;
  asio::post(drained->get_executor(), [timer = drained] { timer->cancel(); });
}

const std::string& NetThread::date() {
  const std::time_t now = std::time(nullptr);
  if (now != date_made_) {
    date_made_ = now;
    std::tm parts{};
    gmtime_r(&now, &parts);
    char text[64];
    const std::size_t n = std::strftime(text, sizeof text, "Date: %a, %d %b %Y %T GMT\r\n", &parts);
    date_.assign(text, n);
  }
  return date_;
}

struct HttpServer::State {
  HttpShared shared;
  std::vector<std::unique_ptr<Loop>> loops;  // None if somebody else runs the only one.
  std::vector<std::unique_ptr<NetThread>> threads;
  std::vector<std::unique_ptr<Listening>> listening;     // Closed on threads[0], freed at the end.
  std::vector<std::shared_ptr<HttpListener>> listeners;  // Of whoever calls listen().
  std::size_t turn = 0;                                  // Of threads, for the next connection.
  bool is_destroying = false;                            // Set after the threads have ended.

  ports::Task<void> accept_loop(Listening& from) {
    asio::steady_timer pause(threads[0]->io);
    while (from.acceptor.is_open()) {
      NetThread& thread = *threads[turn++ % threads.size()];
      auto [error, socket] = co_await from.acceptor.async_accept(thread.io.get_executor(), kAwait);
      if (!from.acceptor.is_open()) co_return;
      if (error) {
        close_oldest_idle(*from.listener);
        pause.expires_after(kAcceptPause);
        co_await pause.async_wait(kAwait);
        continue;
      }
      co_await make_room(*from.listener, pause);
      admit(*from.listener, thread, std::move(socket));
    }
  }

  /// Near the limit each new connection costs one idle connection, the oldest, if there is any.
  ports::Task<void> make_room(HttpListener& listener, asio::steady_timer& pause) {
    const std::size_t limit = listener.limits.max_connections;
    const std::size_t slack = std::min(kMostSlack, limit / 16);
    if (listener.connections + slack < limit + listener.leaving) co_return;
    close_oldest_idle(listener);
    for (int i = 0; i < kRoomTries && listener.connections >= limit; ++i) {
      if (listener.leaving == 0 && !close_oldest_idle(listener)) co_return;
      pause.expires_after(kRoomPause);
      co_await pause.async_wait(kAwait);
    }
  }

  /// False: no connection is idle.
  bool close_oldest_idle(HttpListener& listener) {
    std::size_t chosen = 0;
    for (std::size_t i = 1; i < threads.size(); ++i) {
      if (listener.idle[i].oldest() < listener.idle[chosen].oldest()) chosen = i;
    }
    if (listener.idle[chosen].oldest() == IdleConnections::Clock::time_point::max()) return false;
    ++listener.leaving;
    asio::post(threads[chosen]->io, [&listener, &idle = listener.idle[chosen]] {
      if (!idle.close_oldest()) --listener.leaving;
    });
    return true;
  }

  void admit(HttpListener& listener, NetThread& thread, Connection::Socket socket) {
    const bool is_full = listener.connections >= listener.limits.max_connections;
    if (is_full) listener.turned_away.fetch_add(1, std::memory_order_relaxed);
    boost::system::error_code ignored;
    if (is_full && listener.turning_away >= HttpServer::kTurningAway) {
      if (listener.certificate != nullptr) return;
      socket.non_blocking(true, ignored);
      socket.write_some(asio::buffer(listener.too_many), ignored);
      return;
    }
    ++(is_full ? listener.turning_away : listener.connections);
    ++shared.connections;
    socket.set_option(tcp::no_delay(true), ignored);
    const int unsent = kUnsent;
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
    asio::post(
        thread.io, [this, &listener, &thread, is_full, socket = std::move(socket)]() mutable {
          if (is_destroying) return;
          auto connection =
              std::make_shared<Connection>(std::move(socket), thread, listener, shared, is_full);
          ports::spawn(thread.io.get_executor(), Connection::run(std::move(connection)));
        });
  }
};

HttpServer::HttpServer(std::size_t threads) : state_(std::make_unique<State>()) {
  CHECK(threads > 0);
  for (std::size_t i = 0; i < threads; ++i) {
    state_->loops.push_back(std::make_unique<Loop>());
    state_->threads.push_back(std::make_unique<NetThread>(i, state_->loops.back()->io));
  }
}

HttpServer::HttpServer(asio::io_context& loop) : state_(std::make_unique<State>()) {
  state_->threads.push_back(std::make_unique<NetThread>(0, loop));
}

HttpServer::~HttpServer() {
  for (auto& loop : state_->loops) loop->io.stop();
  for (auto& loop : state_->loops) loop->thread.join();
  // The polls below must not start new connections, which nothing would close.
  state_->is_destroying = true;
  stop();
  for (auto& thread : state_->threads) {
    for (Connection* connection : thread->connections) connection->cut();
    thread->io.restart();
    thread->io.poll();  // Lets what waits for sockets and timers end.
  }
}

std::vector<asio::any_io_executor> HttpServer::executors() const {
  std::vector<asio::any_io_executor> all;
  for (const auto& thread : state_->threads) all.emplace_back(thread->io.get_executor());
  return all;
}

std::size_t HttpServer::connections() const {
  return state_->shared.connections;
}

std::uint64_t HttpServer::buffered() const {
  return state_->shared.buffered;
}

std::vector<HttpListenerStats> HttpServer::stats() const {
  std::vector<HttpListenerStats> all;
  for (const auto& listener : state_->listeners) {
    std::size_t idle = 0;
    for (std::size_t i = 0; i < listener->threads; ++i) idle += listener->idle[i].size();
    all.push_back({.connections = listener->connections,
                   .idle = idle,
                   .max_connections = listener->limits.max_connections,
                   .closed_idle = listener->closed_idle,
                   .turned_away = listener->turned_away,
                   .refused = listener->refused});
  }
  return all;
}

core::Result<std::uint16_t> HttpServer::listen(const std::string& host, std::uint16_t port,
                                               ports::HttpHandler& handler, HttpLimits limits,
                                               std::string own_headers,
                                               const CertificateFiles* certificate,
                                               ports::HttpHandler* local) {
  const auto refused = [&](const boost::system::error_code& error) {
    const bool is_taken = error == asio::error::address_in_use;
    return core::fail(is_taken ? core::Errc::conflict : core::Errc::unavailable,
                      fmt::format("cannot listen on {}:{}: {}", host, port, error.message()));
  };
  asio::io_context& io = state_->threads[0]->io;
  boost::system::error_code error;
  tcp::resolver resolver(io);
  const auto found = resolver.resolve(host, std::to_string(port), tcp::resolver::passive, error);
  if (error) return refused(error);
  const tcp::endpoint endpoint = *found.begin();

  if (!limits.memory) limits.memory = make_request_memory(kDefaultRequestMemoryBytes);
  auto listener = std::make_shared<HttpListener>(handler, limits, std::move(own_headers),
                                                 certificate, local, state_->threads.size());
  auto listening = std::make_unique<Listening>(io, listener);
  Acceptor& acceptor = listening->acceptor;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(Acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(4096, error);
  if (error) return refused(error);
  const std::uint16_t bound = acceptor.local_endpoint().port();
  state_->listeners.push_back(std::move(listener));
  asio::post(io, [state = state_.get(), raw = listening.release()] {
    state->listening.emplace_back(raw);
    ports::spawn(state->threads[0]->io.get_executor(), state->accept_loop(*raw));
  });
  return bound;
}

void HttpServer::stop() {
  asio::post(state_->threads[0]->io, [state = state_.get()] {
    boost::system::error_code ignored;
    for (auto& listening : state->listening) listening->acceptor.close(ignored);
    // Connections that were admitted before this are posted to their threads before what follows.
    for (auto& thread : state->threads) {
      asio::post(thread->io, [&thread = *thread] {
        thread.stopping = true;
        for (Connection* connection : thread.connections) connection->end_soon();
      });
    }
  });
}

ports::Task<bool> HttpServer::drain(core::Time timeout) {
  HttpShared& shared = state_->shared;
  auto timer = std::make_shared<asio::steady_timer>(co_await asio::this_coro::executor, timeout);
  {
    const std::scoped_lock lock(shared.mutex);
    shared.drained = timer;
  }
  if (shared.connections != 0) co_await timer->async_wait(kAwait);
  {
    const std::scoped_lock lock(shared.mutex);
    shared.drained.reset();
  }
  if (shared.connections == 0) co_return true;
  for (auto& thread : state_->threads) {
    asio::post(thread->io, [&thread = *thread] {
      for (Connection* connection : thread.connections) connection->cut();
    });
  }
  co_return false;
}

std::shared_ptr<ports::RequestMemory> make_request_memory(std::size_t limit_bytes) {
  return std::make_shared<ports::RequestMemory>(limit_bytes, [] {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    return std::chrono::duration_cast<core::Time>(now);
  });
}

}  // namespace adapters
