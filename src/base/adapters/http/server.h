#pragma once

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/http.h"
#include "base/ports/task.h"

namespace adapters {

class CertificateFiles;

inline constexpr std::size_t kDefaultRequestMemoryBytes = std::size_t{512} << 20;

/// A budget that uses the system's monotonic clock.
std::shared_ptr<ports::RequestMemory> make_request_memory(std::size_t limit_bytes);

/// What one listener allows its clients. Each bound closes a way to hold this server's memory or
/// connections for nothing.
struct HttpLimits {
  std::uint32_t max_head = 16 * 1024;
  std::uint64_t max_body = 10 * 1024 * 1024;
  std::shared_ptr<ports::RequestMemory> memory{};       // Null: the listener has a default budget.
  std::size_t max_connections = 60'000;                 // Idle ones end for new ones; then 503.
  core::Time idle_timeout = std::chrono::seconds(75);   // Between requests.
  core::Time head_timeout = std::chrono::seconds(10);   // From a head's first byte to its last.
  core::Time body_timeout = std::chrono::seconds(20);   // Plus what min_rate grants.
  core::Time write_timeout = std::chrono::seconds(20);  // Plus what min_rate grants.
  std::uint64_t min_rate = 16 * 1024;                   // Bytes a second that buy more time.
  /// If set, replaces `max_body`. It gets a request that has only its method and target.
  std::uint64_t (*max_body_of)(const core::HttpRequest&) = nullptr;
};

/// What became of the connections of one listener.
struct HttpListenerStats {
  std::size_t connections = 0;
  std::size_t idle = 0;  // Of them: between two requests.
  std::size_t max_connections = 0;
  std::uint64_t closed_idle = 0;  // To make room for new ones.
  std::uint64_t turned_away = 0;  // There was no room.
  std::uint64_t refused = 0;      // Answers of the server's own, to what reached no handler.
};

/// HTTP/1.1: keep-alive, pipelining in order, chunked bodies both ways. A connection belongs to one
/// network thread for good; a handler runs on it.
///
/// Destroy it when no handler waits for another thread any more (after drain() said so), and after
/// that thread's io_context has stopped otherwise.
class HttpServer {
 public:
  /// So many connections of a listener, beyond its limit, may be busy hearing that there is no
  /// room. Those beyond that are closed without a word.
  static constexpr std::size_t kTurningAway = 16;

  /// On network threads of its own, at least one.
  explicit HttpServer(std::size_t threads);

  /// On the one thread that runs `loop`, which outlives the server and is not running when the
  /// server is destroyed.
  explicit HttpServer(ports::asio::io_context& loop);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;
  ~HttpServer();

  /// One for each network thread; the index is HttpExchange::thread().
  std::vector<ports::asio::any_io_executor> executors() const;

  /// Listens on an address and port (0: any free one) and returns the port. `handler` must outlive
  /// the server. `own_headers`: whole lines for every answer that comes from no handler.
  /// `certificate`: clients must speak TLS; it must outlive the server, too. `local`: answers who
  /// comes from this machine's loopback address instead, without TLS.
  ///
  /// conflict: somebody else has the port. unavailable: the address cannot be had at all. The
  /// context says why.
  core::Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                     ports::HttpHandler& handler, HttpLimits limits = {},
                                     std::string own_headers = {},
                                     const CertificateFiles* certificate = nullptr,
                                     ports::HttpHandler* local = nullptr);

  std::size_t connections() const;

  /// Bytes of requests in memory that are not answered yet.
  std::uint64_t buffered() const;

  /// Of each listener, in the order of listen(). From the thread that called it.
  std::vector<HttpListenerStats> stats() const;

  /// Takes no more connections, closes the idle ones, and the others after their answer.
  void stop();

  /// Returns when all connections are closed after stop(), true, or when `timeout` is over, false;
  /// then the rest are cut. Called on any one executor.
  ports::Task<bool> drain(core::Time timeout);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace adapters
