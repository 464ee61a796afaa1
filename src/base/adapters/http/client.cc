#include "base/adapters/http/client.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <utility>
#include <vector>

#include "base/adapters/await.h"
#include "base/adapters/http/parser.h"
#include "base/adapters/tls/channel.h"

namespace adapters {
namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;
using Socket = asio::generic::stream_protocol::socket;
using Clock = std::chrono::steady_clock;

/// What recv gave, until it is parsed: never across a suspension, so one for each thread will do.
std::vector<char>& scratch() {
  thread_local std::vector<char> bytes(64 * 1024);
  return bytes;
}

std::string_view name_of(core::HttpMethod method) {
  switch (method) {
    case core::HttpMethod::head: return "HEAD";
    case core::HttpMethod::put: return "PUT";
    case core::HttpMethod::post: return "POST";
    case core::HttpMethod::remove: return "DELETE";
    case core::HttpMethod::options: return "OPTIONS";
    default: return "GET";
  }
}

/// May be sent again when nobody knows whether the first one arrived.
bool is_repeatable(core::HttpMethod method) {
  return method != core::HttpMethod::post;
}

/// Sent again, it finds nothing changed by the first one.
bool is_read(core::HttpMethod method) {
  return method != core::HttpMethod::post && method != core::HttpMethod::put &&
         method != core::HttpMethod::remove;
}

bool is_interim(unsigned status) {
  return status >= 100 && status < 200;
}

/// An IPv6 address needs brackets. A Unix socket has no port.
std::string authority_of(const std::string& host, const std::string& port) {
  if (port.empty()) return host;
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port;
}

}  // namespace

class HttpClient::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(asio::any_io_executor executor, std::string host, std::string port,
             HttpClientOptions options)
      : executor_(executor),
        socket_(executor),
        timer_(executor),
        authority_(authority_of(host, port)),
        name_(options.server_name.empty() ? authority_ : options.server_name),
        host_(std::move(host)),
        port_(std::move(port)),
        options_(std::move(options)) {}

  ports::Task<core::Result<HttpAnswer>> begin(HttpCall call) {
    const auto self = shared_from_this();
    if (parser_ && !parser_->done()) close();
    const bool was_usable = is_usable();
    for (bool reused = was_usable;; reused = false) {
      if (!reused) {
        auto connected = co_await connect();
        // What was sent on the connection that broke may have been acted on.
        const bool was_sent = was_usable && !is_read(call.method);
        if (!connected && was_sent) connected.error().code = core::Errc::unknown;
        if (!connected) co_return std::unexpected<core::Error>(connected.error());
      }
      auto answer = co_await exchange(call);
      if (answer) co_return answer;
      close();
      const bool stale = reused && !answered_ && !expired_ && !closed_by_us_;
      // A dialed connection can break between the two ends, after the server has made the change.
      const bool is_safe = options_.dial ? is_read(call.method) : is_repeatable(call.method);
      const bool repeats = options_.repeats && is_safe;
      if (!stale || !repeats) co_return answer;
    }
  }

  ports::Task<core::Result<HttpAnswer>> request(HttpCall call) {
    const auto self = shared_from_this();
    CO_TRY(HttpAnswer answer, co_await begin(std::move(call)));
    while (!parser_->done() && parser_->body.size() <= options_.max_body) {
      CO_TRY_VOID(co_await receive());
    }
    if (parser_->body.size() > options_.max_body) {
      close();
      co_return core::fail(
          core::Errc::limit,
          fmt::format("the response is larger than the limit of {} bytes", options_.max_body));
    }
    answer.body = std::move(parser_->body);
    if (!parser_->keep_alive()) close();
    co_return answer;
  }

  ports::Task<core::Result<std::string>> read_some() {
    const auto self = shared_from_this();
    if (!parser_) co_return std::string();
    if (is_upgraded()) co_return co_await read_upgraded();
    while (parser_->body.empty() && !parser_->done()) CO_TRY_VOID(co_await receive());
    std::string piece = std::move(parser_->body);
    parser_->body.clear();
    if (piece.empty() && !parser_->keep_alive()) close();
    co_return piece;
  }

  ports::Task<core::Result<void>> write(std::string bytes) {
    const auto self = shared_from_this();
    std::size_t sent = 0;
    while (sent < bytes.size() && socket_.is_open()) {
      const iovec rest{bytes.data() + sent, bytes.size() - sent};
      const ssize_t n = tls_ ? tls_->send({&rest, 1})
                             : ::send(socket_.native_handle(), rest.iov_base, rest.iov_len,
                                      MSG_DONTWAIT | MSG_NOSIGNAL);
      if (n >= 0) {
        sent += static_cast<std::size_t>(n);
        continue;
      }
      if (errno != EAGAIN && errno != EINTR) break;
      co_await socket_.async_wait(Socket::wait_write, kAwait);
    }
    if (sent == bytes.size()) co_return core::Result<void>();
    co_return std::unexpected<core::Error>(lost("the connection was closed"));
  }

  void shutdown_send() {
    boost::system::error_code ignored;
    socket_.shutdown(Socket::shutdown_send, ignored);
  }

  void finish_within(core::Time limit) { finish_by_ = Clock::now() + limit; }

  /// By the user.
  void shut() {
    closed_by_us_ = true;
    close();
  }

 private:
  bool is_upgraded() const { return asked_upgrade_ && parser_->status == 101; }

  ports::Task<core::Result<std::string>> read_upgraded() {
    if (!pending_.empty()) co_return std::exchange(pending_, std::string());
    while (socket_.is_open()) {
      std::vector<char>& bytes = scratch();
      const ssize_t n =
          tls_ ? tls_->receive(bytes.data(), bytes.size())
               : ::recv(socket_.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (n >= 0) co_return std::string(bytes.data(), static_cast<std::size_t>(n));
      // A server that closes without reading all our bytes resets the connection.
      if (errno == ECONNRESET) co_return std::string();
      if (errno != EAGAIN && errno != EINTR) break;
      CO_TRY_VOID(co_await wait(Socket::wait_read, options_.silence_timeout));
    }
    co_return std::unexpected<core::Error>(lost("the connection was closed"));
  }

  void close() {
    boost::system::error_code ignored;
    if (tls_) tls_->finish();
    tls_.reset();
    socket_.close(ignored);
    pending_.clear();
  }

  core::Error lost(const char* what) const {
    const char* why = expired_ ? "timed out waiting for a response" : what;
    return {core::Errc::unknown, fmt::format("{}: {}", name_, why)};
  }

  /// Open, and the server neither closed it nor said anything that nobody asked for.
  bool is_usable() {
    if (!socket_.is_open() || !pending_.empty()) return false;
    char byte = 0;
    const ssize_t n =
        tls_ ? tls_->peek() : ::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK);
  }

  /// One timer serves all waits: it looks at the deadline when it fires.
  void set_deadline(core::Time timeout) {
    deadline_ = finish_by_ ? *finish_by_ : Clock::now() + timeout;
    expired_ = false;
    if (!timing_ || deadline_ < timer_.expiry()) arm();
  }

  void arm() {
    timing_ = true;
    timer_.expires_at(deadline_);
    timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
      const auto self = weak.lock();
      if (error || !self) return;  // Armed anew, or gone.
      self->timing_ = false;
      if (!self->busy_) return;
      if (Clock::now() < self->deadline_) return self->arm();
      self->expired_ = true;
      boost::system::error_code ignored;
      self->socket_.cancel(ignored);
    });
  }

  core::Result<void> dial() {
    TRY(const int descriptor, options_.dial());
    boost::system::error_code error;
    socket_.assign(Socket::protocol_type(AF_UNIX, 0), descriptor, error);
    if (!error) return {};
    ::close(descriptor);
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot connect to {}: {}", name_, error.message()));
  }

  ports::Task<core::Result<void>> connect() {
    close();
    closed_by_us_ = false;
    if (options_.dial) co_return dial();
    const auto fail = [this](const boost::system::error_code& error) {
      return core::fail(
          core::Errc::unavailable,
          fmt::format("cannot connect to {}: {}", name_,
                      expired_ ? "timed out waiting for a response" : error.message()));
    };
    std::vector<Socket::endpoint_type> endpoints;
    const std::string& path = options_.socket_path;
    if (path.empty()) {
      tcp::resolver resolver(executor_);
      const auto [error, found] = co_await resolver.async_resolve(host_, port_, kAwait);
      if (error) co_return fail(error);
      for (const auto& entry : found) endpoints.emplace_back(entry.endpoint());
    } else if (path.size() < sizeof(sockaddr_un::sun_path)) {
      endpoints.emplace_back(asio::local::stream_protocol::endpoint(path));
    } else {
      co_return core::fail(core::Errc::invalid,
                           fmt::format("the path {} is too long for a Unix socket", path));
    }
    boost::system::error_code failed = asio::error::host_not_found;
    for (const Socket::endpoint_type& endpoint : endpoints) {
      close();
      socket_.open(endpoint.protocol(), failed);
      if (failed) continue;
      busy_ = true;
      set_deadline(options_.connect_timeout);
      const auto [refused] = co_await socket_.async_connect(endpoint, kAwait);
      busy_ = false;
      failed = refused;
      if (failed) continue;
      if (path.empty()) socket_.set_option(tcp::no_delay(true), failed);
      socket_.non_blocking(true, failed);
      if (options_.tls) co_return co_await shake_hands();
      co_return core::Result<void>();
    }
    close();
    co_return fail(failed);
  }

  ports::Task<core::Result<void>> shake_hands() {
    CO_TRY(const auto context, options_.tls->context());
    boost::system::error_code ignored;
    socket_.native_non_blocking(true, ignored);
    tls_ = std::make_unique<TlsChannel>(*context, socket_.native_handle(), host_);
    TlsChannel::Step step = tls_->shake_hands();
    while (step == TlsChannel::Step::wants_read || step == TlsChannel::Step::wants_write) {
      const bool reads = step == TlsChannel::Step::wants_read;
      const auto ready =
          co_await wait(reads ? Socket::wait_read : Socket::wait_write, options_.connect_timeout);
      if (!ready) co_return core::fail(core::Errc::unavailable, ready.error().context);
      step = tls_->shake_hands();
    }
    if (step == TlsChannel::Step::done) co_return core::Result<void>();
    const std::string why = tls_->failure();
    close();
    co_return core::fail(core::Errc::unavailable, fmt::format("{}: {}", name_, why));
  }

  ports::Task<core::Result<HttpAnswer>> exchange(const HttpCall& call) {
    parser_.emplace(call.method == core::HttpMethod::head);
    answered_ = expired_ = false;
    asked_upgrade_ = !call.headers.value_of("Upgrade").empty();
    CO_TRY_VOID(co_await send(call));
    while (!parser_->head_done() || (is_interim(parser_->status) && !is_upgraded())) {
      if (parser_->head_done()) {
        parser_.emplace(call.method == core::HttpMethod::head);
        std::string rest;
        rest.swap(pending_);
        CO_TRY_VOID(parse(rest));
        continue;
      }
      CO_TRY_VOID(co_await receive());
    }
    HttpAnswer answer;
    answer.status = parser_->status;
    answer.fields = std::move(parser_->fields);
    co_return answer;
  }

  ports::Task<core::Result<void>> send(const HttpCall& call) {
    std::string head = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}", name_of(call.method),
                                   call.target, authority_, call.headers.text());
    if (!call.body.empty() || call.method == core::HttpMethod::post ||
        call.method == core::HttpMethod::put) {
      head += fmt::format("Content-Length: {}\r\n", call.body.size());
    }
    head += "\r\n";
    std::size_t sent = 0;
    const std::size_t size = head.size() + call.body.size();
    while (sent < size) {
      const std::string_view a = std::string_view(head).substr(std::min(sent, head.size()));
      const std::string_view b =
          std::string_view(call.body).substr(sent > head.size() ? sent - head.size() : 0);
      std::array<iovec, 2> list{iovec{const_cast<char*>(a.data()), a.size()},
                                iovec{const_cast<char*>(b.data()), b.size()}};
      msghdr message{};
      message.msg_iov = list.data();
      message.msg_iovlen = list.size();
      const ssize_t n =
          tls_ ? tls_->send(list)
               : ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
      if (n >= 0) {
        sent += static_cast<std::size_t>(n);
        continue;
      }
      if (errno == EINTR) continue;
      // A server that refuses a body early answers before it has all of it: look for that answer.
      if (errno != EAGAIN && errno != EWOULDBLOCK) break;
      CO_TRY_VOID(co_await wait(Socket::wait_write, options_.silence_timeout));
    }
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> wait(Socket::wait_type what, core::Time at_most) {
    busy_ = true;
    set_deadline(at_most);
    const auto [error] = co_await socket_.async_wait(what, kAwait);
    busy_ = false;
    // A server that never pauses can win every race against the timer.
    const bool is_late = finish_by_ && Clock::now() >= *finish_by_;
    expired_ = expired_ || is_late;
    if (error || is_late || !socket_.is_open()) {
      const core::Error why = lost("the connection was closed");
      close();
      co_return std::unexpected<core::Error>(why);
    }
    co_return core::Result<void>();
  }

  ports::Task<core::Result<void>> receive() {
    if (!socket_.is_open())
      co_return std::unexpected<core::Error>(lost("the connection is closed"));
    CO_TRY_VOID(co_await wait(Socket::wait_read, options_.silence_timeout));
    std::vector<char>& bytes = scratch();
    const ssize_t n =
        tls_ ? tls_->receive(bytes.data(), bytes.size())
             : ::recv(socket_.native_handle(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) co_return core::Result<void>();
    if (n <= 0) {
      const bool whole = n == 0 && parser_->take_end();
      close();
      if (whole) co_return core::Result<void>();
      co_return std::unexpected<core::Error>(lost("the server closed the connection"));
    }
    answered_ = true;
    co_return parse(std::string_view(bytes.data(), static_cast<std::size_t>(n)));
  }

  core::Result<void> parse(std::string_view bytes) {
    if (pending_.empty()) {
      pending_.append(bytes.substr(parser_->take(bytes)));
    } else {
      pending_.append(bytes);
      pending_.erase(0, parser_->take(pending_));
    }
    if (!parser_->failed()) return {};
    const std::string why = parser_->reason();
    close();
    return std::unexpected<core::Error>(lost(why.c_str()));
  }

  asio::any_io_executor executor_;
  Socket socket_;
  asio::steady_timer timer_;
  std::string authority_;  // The Host header.
  std::string name_;
  std::string host_;
  std::string port_;
  HttpClientOptions options_;
  std::unique_ptr<TlsChannel> tls_;  // Null: the bytes go as they are.
  std::optional<ResponseParser> parser_;
  std::string pending_;  // Received, not yet parsed.
  Clock::time_point deadline_{};
  std::optional<Clock::time_point> finish_by_;
  bool timing_ = false;  // The timer is armed.
  bool busy_ = false;    // Somebody waits for the socket.
  bool expired_ = false;
  bool answered_ = false;  // The server has said something.
  bool closed_by_us_ = false;
  bool asked_upgrade_ = false;
};

HttpClient::HttpClient(asio::any_io_executor executor, std::string host, std::string port,
                       HttpClientOptions options)
    : connection_(std::make_shared<Connection>(std::move(executor), std::move(host),
                                               std::move(port), std::move(options))) {}

HttpClient::~HttpClient() {
  connection_->shut();
}

ports::Task<core::Result<HttpAnswer>> HttpClient::request(HttpCall call) {
  return connection_->request(std::move(call));
}

ports::Task<core::Result<HttpAnswer>> HttpClient::begin(HttpCall call) {
  return connection_->begin(std::move(call));
}

ports::Task<core::Result<std::string>> HttpClient::read_some() {
  return connection_->read_some();
}

ports::Task<core::Result<void>> HttpClient::write(std::string bytes) {
  return connection_->write(std::move(bytes));
}

void HttpClient::shutdown_send() {
  connection_->shutdown_send();
}

void HttpClient::finish_within(core::Time limit) {
  connection_->finish_within(limit);
}

void HttpClient::close() {
  connection_->shut();
}

}  // namespace adapters
