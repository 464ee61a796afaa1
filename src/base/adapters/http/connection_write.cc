#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <span>

#include "base/adapters/http/connection.h"
#include "base/adapters/http/refusal.h"

namespace adapters {
namespace {

constexpr std::size_t kPiecesAtOnce = 320;
constexpr std::size_t kKeptOutput = 4096;
bool has_no_body(unsigned status) {
  return status == 204 || status == 304 || status < 200;
}

ssize_t send_plain(int socket, std::span<iovec> pieces) {
  constexpr int kFlags = MSG_DONTWAIT | MSG_NOSIGNAL;
  if (pieces.size() == 1) return ::send(socket, pieces[0].iov_base, pieces[0].iov_len, kFlags);
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return ::sendmsg(socket, &message, kFlags);
}

}  // namespace

void Connection::respond(ports::HttpResponse response) {
  answer_ = Answer::whole;
  response_ = std::move(response);
}

void Connection::begin(ports::HttpResponse head) {
  if (head.status == 101) return upgrade(head);
  answer_ = Answer::streamed;
  if (http_1_0_) close_ = true;  // Its end is the connection's end.
  compose_head(head, true);
}

ports::Task<bool> Connection::write(std::vector<core::Bytes> parts) {
  const std::size_t size = core::total_size(parts);
  if (broken_) co_return false;
  if (size == 0 || to_head_) co_return true;
  parts_ = std::move(parts);
  if (!http_1_0_ && answer_ != Answer::upgraded) {
    fmt::format_to(std::back_inserter(head_), "{:x}\r\n", size);
    tail_ = "\r\n";
  }
  sent_ = 0;
  co_return co_await send_all();
}

ports::Task<bool> Connection::send_answer() {
  if (!compose_answer()) co_return false;
  co_return co_await send_all();
}

/// Prepares the rest of the response for sending. Returns false if the connection is broken.
bool Connection::compose_answer() {
  if (broken_) return false;
  if (answer_ == Answer::streamed || answer_ == Answer::upgraded) {
    if (answer_ == Answer::streamed && !http_1_0_ && !to_head_) head_ += "0\r\n\r\n";
    return true;
  }
  if (answer_ == Answer::none)
    refuse(500, "internal error: the request handler produced no response");
  if (response_.close) close_ = true;
  compose_head(response_, false);
  if (!to_head_ && !has_no_body(response_.status)) {
    parts_ = std::move(response_.body);
  }
  sent_ = 0;
  return true;
}

void Connection::refuse(unsigned status, std::string_view reason) {
  listener_.refused.fetch_add(1, std::memory_order_relaxed);
  to_head_ = false;
  lingers_ = true;
  respond(make_refusal(listener_.own_headers, status, reason));
}

void Connection::compose_head(const ports::HttpResponse& response, bool streamed) {
  if (head_.empty()) head_.swap(thread_.head);
  auto out = std::back_inserter(head_);
  const fmt::format_int status(response.status);
  head_.append("HTTP/1.1 ").append(status.data(), status.size()).append(" ");
  head_.append(core::http_reason(response.status)).append("\r\n");
  head_ += response.headers.text();
  head_ += thread_.date();
  if (streamed) {
    if (!http_1_0_) head_ += "Transfer-Encoding: chunked\r\n";
  } else if (!has_no_body(response.status) && !to_head_) {
    fmt::format_to(out, "Content-Length: {}\r\n", core::total_size(response.body));
  }
  if (close_) {
    head_ += "Connection: close\r\n";
  } else if (http_1_0_) {
    head_ += "Connection: keep-alive\r\n";
  }
  head_ += "\r\n";
}

std::string_view Connection::piece(std::size_t index) const {
  if (index == 0) return head_;
  return index <= parts_.size() ? parts_[index - 1].view() : tail_;
}

/// Sends what is there to send; false if the peer is gone or takes it too slowly.
ports::Task<bool> Connection::send_all() {
  const auto began = Deadlines::Clock::now();
  bool waited = false;
  Io io = send_some();
  ports::MemoryHold unsent(request_memory_.account());
  if (io == Io::again && !unsent.cover(core::total_size(parts_))) cut();
  while (io == Io::again && !broken_ && !expired_) {
    const ports::MemoryStall stall(unsent.account());
    const HttpLimits& limits = listener_.limits;
    const std::chrono::seconds earned(sent_ / limits.min_rate);
    const auto now = Deadlines::Clock::now();
    // The deadline of an upgraded connection belongs to read().
    waited = answer_ != Answer::upgraded;
    if (waited) thread_.deadlines.set(*this, std::min(now, began + earned) + limits.write_timeout);
    co_await socket_.wait(PolledSocket::Wait::write);
    io = broken_ ? Io::gone : send_some();
  }
  if (waited) thread_.deadlines.clear(*this);
  end_sending(io);
  co_return io == Io::done;
}

void Connection::end_sending(Io io) {
  if (io != Io::done) broken_ = true;
  parts_.clear();
  tail_ = {};
  piece_ = piece_sent_ = 0;
  head_.clear();
  if (head_.capacity() <= kKeptOutput && head_.capacity() > thread_.head.capacity()) {
    head_.swap(thread_.head);
  }
  head_ = std::string();
}

Connection::Io Connection::send_some() {
  const std::size_t pieces = parts_.size() + 2;
  while (piece_ < pieces) {
    std::array<iovec, kPiecesAtOnce> list;
    std::size_t count = 0;
    for (std::size_t i = piece_; i < pieces && count < kPiecesAtOnce; ++i) {
      const std::string_view text = piece(i).substr(i == piece_ ? piece_sent_ : 0);
      if (!text.empty()) list[count++] = {const_cast<char*>(text.data()), text.size()};
    }
    if (count == 0) break;
    const std::span<iovec> next(list.data(), count);
    const ssize_t n = tls_ ? tls_->send(next) : send_plain(socket_.native_handle(), next);
    if (n < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN || errno == EWOULDBLOCK ? Io::again : Io::gone;
    }
    sent_ += static_cast<std::size_t>(n);
    for (auto left = static_cast<std::size_t>(n); piece_ < pieces;) {
      const std::size_t rest = piece(piece_).size() - piece_sent_;
      if (left < rest) {
        piece_sent_ += left;
        break;
      }
      left -= rest;
      ++piece_;
      piece_sent_ = 0;
    }
  }
  return Io::done;
}

/// Closing with unread bytes resets the connection and may cost the peer our answer, so they are
/// read and dropped for a while.
ports::Task<void> Connection::linger(core::Time at_most) {
  if (tls_) tls_->finish();
  ::shutdown(socket_.native_handle(), SHUT_WR);
  expired_ = false;
  thread_.deadlines.set(*this, Deadlines::Clock::now() + at_most);
  while (!expired_ && !broken_) {
    const ssize_t n = ::recv(socket_.native_handle(), thread_.scratch.data(),
                             thread_.scratch.size(), MSG_DONTWAIT | MSG_TRUNC);
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) break;
    co_await socket_.wait(PolledSocket::Wait::read);
  }
}

}  // namespace adapters
