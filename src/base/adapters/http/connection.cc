#include "base/adapters/http/connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>

#include "base/adapters/await.h"

namespace adapters {
namespace {

namespace asio = boost::asio;
constexpr std::uint64_t kSpared = 64 * 1024;
constexpr std::size_t kBodyProgress = 256 * 1024;  // A body that grows by less is stalled.
constexpr std::size_t kKeep = 1024;  // Larger buffers are given back between requests.
constexpr core::Time kLingerForBody = std::chrono::seconds(60);
constexpr core::Time kLingerAway = std::chrono::seconds(1);  // Each of these holds a descriptor.

bool is_from_this_machine(const Connection::Socket& socket) {
  boost::system::error_code error;
  const asio::ip::address peer = socket.remote_endpoint(error).address();
  if (error) return false;
  const bool is_mapped = peer.is_v6() && peer.to_v6().is_v4_mapped();
  if (!is_mapped) return peer.is_loopback();
  return asio::ip::make_address_v4(asio::ip::v4_mapped, peer.to_v6()).is_loopback();
}

}  // namespace

Connection::Connection(Socket socket, NetThread& thread, HttpListener& listener, HttpShared& shared,
                       bool turned_away)
    : thread_(thread),
      listener_(listener),
      is_local_(listener.local_handler != nullptr && is_from_this_machine(socket)),
      socket_(thread.poller, socket.release()),
      shared_(shared),
      turned_away_(turned_away) {
  close_ = thread_.stopping;
  broken_ = socket_.native_handle() < 0;
  place_ = thread_.connections.insert(thread_.connections.end(), this);
}

Connection::~Connection() {
  charge(0);
  stop_leaving();
  listener_.idle[thread_.index].remove(*this);
  thread_.deadlines.forget(*this);
  thread_.connections.erase(place_);
  --(turned_away_ ? listener_.turning_away : listener_.connections);
  if (--shared_.connections == 0) shared_.tell_drained();
}

ports::Task<void> Connection::run(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  c.open_account();
  bool is_understood = true;
  if (c.speaks_tls()) is_understood = co_await c.shake_hands();
  if (!is_understood) {
    // There is nothing more to say.
  } else if (c.turned_away_) {
    c.refuse(503, HttpListener::kTooMany);
    co_await c.send_answer();
  } else {
    co_await c.serve();
  }
  if (c.lingers_ && !c.broken_) co_await c.linger(c.turned_away_ ? kLingerAway : c.linger_);
  c.cut();
}

void Connection::open_account() {
  asio::ip::tcp::endpoint peer;
  auto size = static_cast<socklen_t>(peer.capacity());
  (void)::getpeername(socket_.native_handle(), peer.data(), &size);
  auto end = [io = &thread_.io, weak = weak_from_this()] {
    asio::post(*io, [weak] {
      if (const auto self = weak.lock()) self->give_up_memory();
    });
  };
  request_memory_ = ports::MemoryHold(
      ports::MemoryAccount(listener_.limits.memory, peer.address().to_string(), std::move(end)));
}

/// A request that is still arriving gets status 503 from next_request().
void Connection::give_up_memory() {
  if (idle_ || !parser_ || parser_->done()) return cut();
  cancel_waits();
}

ports::Task<void> Connection::serve() {
  for (;;) {
    const bool came = co_await next_request();
    if (!came) break;
    co_await handler().handle(*this);
    // As send_answer(), but without a coroutine if the socket takes the response at once.
    if (!compose_answer()) break;
    const Io io = send_some();
    if (io == Io::again) co_await send_all();
    if (io != Io::again) end_sending(io);
    if (broken_) break;
    reset_exchange();
    if (close_) break;
  }
}

void Connection::end_soon() {
  close_ = true;
  if (idle_) cancel_waits();
  if (answer_ == Answer::streamed) wake();  // Lets an endless response end before the shutdown.
}

/// Somebody needs its place. What it has sent already is answered.
bool Connection::make_room() {
  char byte = 0;
  if (::recv(socket_.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0) return false;
  listener_.closed_idle.fetch_add(1, std::memory_order_relaxed);
  leaving_ = true;
  end_soon();
  return true;
}

void Connection::stop_leaving() {
  if (std::exchange(leaving_, false)) --listener_.leaving;
}

void Connection::cut() {
  broken_ = true;
  // An answer whose end is the connection's must not look as if it had come to its end.
  const bool is_torn = answer_ == Answer::streamed && http_1_0_;
  const ::linger reset{.l_onoff = 1, .l_linger = 0};
  if (is_torn) ::setsockopt(socket_.native_handle(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  if (tls_ && !is_torn) tls_->finish();
  tls_.reset();  // It would go on with whoever is given the socket's number.
  socket_.close();
  if (waiting_) wake();
}

/// A connection that was cut is still here until those who wait for its socket have heard of it.
void Connection::cancel_waits() {
  socket_.cancel();
}

void Connection::on_deadline() {
  expired_ = true;
  cancel_waits();
}

// ---- coming in -------------------------------------------------------------------------------

ports::Task<bool> Connection::next_request() {
  const ParserLimits limits{listener_.limits.max_head, listener_.limits.max_body,
                            listener_.limits.max_body_of};
  parser_.emplace(limits, request_);
  continued_ = expired_ = false;
  idle_ = true;
  if (pending_.empty() || !begin_request({})) {
    if (close_) co_return false;
    begin_idling();
  }
  unsigned status = 0;
  std::string reason;
  std::optional<ports::MemoryStall> stall;
  std::size_t stalled_at = 0;  // The size of the body.
  for (;;) {
    bool has_memory = !over_budget();
    if (!has_memory) has_memory = co_await await_memory();
    status = read_failure(has_memory, reason);
    if (status != 0 || parser_->done()) break;
    if (parser_->head_done() && !continued_) {
      const bool goes_on = co_await welcome_body();
      if (!goes_on) co_return false;
    }
    set_read_deadline();
    if (stalled_at == 0 || request_.body.size() >= stalled_at + kBodyProgress) {
      stall.emplace(request_memory_.account());
      stalled_at = request_memory_.account().held_bytes() > 0 ? request_.body.size() : 0;
    }
    if (!has_unread()) co_await socket_.wait(PolledSocket::Wait::read);
    if (broken_) co_return false;
    if (expired_ && idle_) co_return false;
    if (expired_) continue;
    // A stop cancels the wait of an idle connection; what came before it is still answered.
    const Io io = receive();
    if (io == Io::gone || (io == Io::again && close_ && idle_)) co_return false;
  }
  thread_.deadlines.clear(*this);
  if (status != 0) {
    request_.body = std::string();
    request_.body.shrink_to_fit();
    request_memory_.release();
    refuse(status, reason);
    co_await send_answer();
    co_return false;
  }
  idle_ = false;
  judge_head();
  if (!parser_->keep_alive()) close_ = true;
  co_return true;
}

/// Reads nothing for a while, so that other requests can end or be ended. False: there is still
/// no room.
ports::Task<bool> Connection::await_memory() {
  const ports::MemoryStall stall(request_memory_.account());
  asio::steady_timer timer(thread_.io);
  const auto give_up = Deadlines::Clock::now() + ports::RequestMemory::kPatience;
  while (!broken_ && !request_memory_.account().is_ended() && Deadlines::Clock::now() < give_up) {
    timer.expires_after(ports::RequestMemory::kPollInterval);
    co_await timer.async_wait(kAwait);
    if (!over_budget()) co_return true;
  }
  co_return false;
}

void Connection::judge_head() {
  to_head_ = request_.method == core::HttpMethod::head;
  http_1_0_ = request_.http_1_0;
  // As a proxy says it that speaks TLS for a server: who answers knows nothing of sockets.
  constexpr std::string_view kScheme = "X-Forwarded-Proto";
  if (tls_ && !request_.fields.has(kScheme)) request_.fields.add(kScheme, "https");
}

/// The head came, and not all of the body. False: the body is not wanted, or the peer is gone.
ports::Task<bool> Connection::welcome_body() {
  continued_ = true;
  judge_head();
  if (is_body_worth_sparing()) {
    const bool refused = co_await handler().refuse(*this);
    if (refused) {
      response_.close = lingers_ = true;
      // There are clients that hear nothing before they have sent everything.
      linger_ = kLingerForBody;
      co_await send_answer();
    }
    if (refused || broken_) co_return false;
  }
  if (http_1_0_ || !request_.fields.has_token("Expect", "100-continue")) co_return true;
  head_ = "HTTP/1.1 100 Continue\r\n\r\n";
  co_return co_await send_all();
}

bool Connection::is_body_worth_sparing() const {
  if (request_.fields.has("Expect") || parser_->is_chunked()) return true;
  return parser_->body_left() > kSpared;
}

/// Why the request cannot go on, as a status; 0 if it can.
unsigned Connection::read_failure(bool has_memory, std::string& reason) {
  if (parser_->failure() != 0) {
    reason = parser_->reason();
    return parser_->failure();
  }
  if (expired_) {
    reason = "timed out waiting for the rest of the request";
    return 408;
  }
  if (!has_memory) {
    reason = "the server has no memory left for request bodies; retry later";
    return 503;
  }
  return 0;
}

void Connection::begin_idling() {
  IdleConnections& idle = listener_.idle[thread_.index];
  idle.remove(*this);
  began_ = Deadlines::Clock::now();
  idle.add(*this, began_);
}

/// Parses the beginning of a request: what is pending, then `bytes`. False: there were only empty
/// lines, which belong to none, so the connection idles on.
bool Connection::begin_request(std::string_view bytes) {
  std::swap(request_, thread_.spare_request);
  parse(bytes);
  if (!parser_->started()) {
    std::swap(request_, thread_.spare_request);
    return false;
  }
  idle_ = false;
  listener_.idle[thread_.index].remove(*this);
  stop_leaving();  // The request that it came with is answered first, which may take long.
  if (!parser_->done()) began_ = Deadlines::Clock::now();
  return true;
}

Connection::Io Connection::receive() {
  for (;;) {
    std::vector<char>& scratch = thread_.scratch;
    const ssize_t n = take(scratch.data(), scratch.size());
    if (n == 0) return Io::gone;
    if (n < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN || errno == EWOULDBLOCK ? Io::again : Io::gone;
    }
    const auto size = static_cast<std::size_t>(n);
    const std::string_view bytes(scratch.data(), size);
    if (size < scratch.size() && !tls_) socket_.note_empty();
    if (!idle_) {
      parse(bytes);
    } else if (!begin_request(bytes)) {
      begin_idling();
    }
    if (parser_->done() || parser_->failure() != 0) return Io::done;
    if (size < scratch.size() && !tls_) return Io::done;  // Of TLS each piece is a record.
    if (over_budget()) return Io::done;
  }
}

/// Feeds the parser what is pending and then `bytes`; keeps what it does not take.
void Connection::parse(std::string_view bytes) {
  if (pending_.empty()) {
    pending_.append(bytes.substr(parser_->take(bytes)));
    return;
  }
  if (parsed_ > 0 && !bytes.empty()) {
    pending_.erase(0, parsed_);
    parsed_ = 0;
  }
  pending_.append(bytes);
  parsed_ += parser_->take(std::string_view(pending_).substr(parsed_));
  if (parsed_ < pending_.size()) return;
  parsed_ = 0;
  pending_.clear();
  if (pending_.capacity() > kKeep) pending_.shrink_to_fit();
}

/// Counts what this connection has received and holds. True: the budget has no room for that, or
/// has ended the request.
bool Connection::over_budget() {
  const std::string& body = request_.body;
  // A buffer is up to twice as large as its content. No page beyond the body's length is used.
  std::size_t held = body.capacity() > kKeep ? body.capacity() : body.size();
  if (held > kKeep && parser_->head_done() && !parser_->is_chunked()) {
    held = std::min<std::uint64_t>(held, body.size() + parser_->body_left());
  }
  charge(held + pending_.size());
  return !request_memory_.resize(charged_) || request_memory_.account().is_ended();
}

void Connection::charge(std::uint64_t bytes) {
  if (bytes > charged_) shared_.buffered += bytes - charged_;
  if (bytes < charged_) shared_.buffered -= charged_ - bytes;
  charged_ = bytes;
}

void Connection::set_read_deadline() {
  const HttpLimits& limits = listener_.limits;
  if (idle_) return thread_.deadlines.set(*this, began_ + limits.idle_timeout);
  if (!parser_->head_done()) return thread_.deadlines.set(*this, began_ + limits.head_timeout);
  const std::chrono::seconds earned(request_.body.size() / limits.min_rate);
  const auto total = began_ + limits.head_timeout + limits.body_timeout + earned;
  thread_.deadlines.set(*this, std::min(total, Deadlines::Clock::now() + limits.body_timeout));
}

/// Between two requests a connection holds next to nothing.
void Connection::reset_exchange() {
  if (watching_) cancel_waits();
  idle_ = true;
  woken_ = false;
  wake_timer_.reset();
  answer_ = Answer::none;
  response_ = {};
  charge(0);
  request_memory_.release();
  request_.fields.clear();
  request_.target.clear();
  request_.body.clear();
  if (request_.body.capacity() > kKeep) request_.body.shrink_to_fit();
  std::swap(request_, thread_.spare_request);
  request_ = {};
  parser_.reset();
}

// ---- a handler that waits --------------------------------------------------------------------

ports::Task<ports::HttpWake> Connection::wait(core::Time timeout) {
  if (!broken_ && !woken_) {
    watch_peer();
    if (!wake_timer_) wake_timer_.emplace(thread_.io);
    wake_timer_->expires_after(timeout);
    waiting_ = true;
    const ports::MemoryStall stall(request_memory_.account());
    co_await wake_timer_->async_wait(kAwait);
    waiting_ = false;
  }
  if (broken_) co_return ports::HttpWake::peer_gone;
  co_return std::exchange(woken_, false) ? ports::HttpWake::woken : ports::HttpWake::timeout;
}

void Connection::wake() {
  woken_ = true;
  if (waiting_) wake_timer_->cancel();
}

/// Notices when the peer closes. Once it sends something (its next request), that is what stays
/// readable, and its end shows only when something is written to it.
void Connection::watch_peer() {
  if (watching_ || !pending_.empty() || has_unread()) return;
  watching_ = true;
  socket_.wait(PolledSocket::Wait::read, [self = shared_from_this()](bool is_ready) {
    self->watching_ = false;
    if (!is_ready) return;
    const ssize_t n = self->peek();
    if (n > 0) return;
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return self->watch_peer();
    self->broken_ = true;
    self->wake();
  });
}

}  // namespace adapters
