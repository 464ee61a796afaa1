#include "streams/adapters/frames/frame_connection.h"

#include <limits.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <utility>

#include "base/adapters/await.h"
#include "base/adapters/tls/certificate_files.h"
#include "base/core/encoding/fixed.h"

namespace adapters {
namespace {

namespace asio = boost::asio;

// What a length promises is believed piece by piece. So much is moved before others have a turn.
constexpr std::size_t kPiece = std::size_t{1} << 20;

std::string address_of(const FrameConnection::Socket& socket) {
  boost::system::error_code error;
  const auto end = socket.remote_endpoint(error);
  return error ? std::string() : end.address().to_string();
}

}  // namespace

FrameConnection::FrameConnection(Socket socket, asio::any_io_executor executor,
                                 std::shared_ptr<FrameShared> shared, ports::FrameHandler& handler)
    : socket_(std::move(socket)),
      from_(address_of(socket_)),
      executor_(std::move(executor)),
      shared_(std::move(shared)),
      self_(std::make_shared<std::weak_ptr<FrameConnection>>()),
      account_(open_account()),
      own_handler_(handler.admit(account_)),
      handler_(own_handler_ ? *own_handler_ : handler),
      changed_(executor_),
      heard_(Clock::now()) {}

FrameConnection::~FrameConnection() {
  shared_->connections -= 1;
}

ports::MemoryAccount FrameConnection::open_account() {
  auto end = [executor = executor_, self = self_] {
    asio::post(executor, [self] {
      if (const auto connection = self->lock()) connection->cut();
    });
  };
  return {shared_->limits.memory, from_, std::move(end)};
}

void FrameConnection::start() {
  *self_ = weak_from_this();
  if (shared_->certificate == nullptr) return converse();
  const auto self = shared_from_this();
  asio::co_spawn(executor_, shake_hands(), [self](const std::exception_ptr&) {});
}

/// On the socket itself, as HTTP has it: Asio's own streams hold some 70 KiB for each connection,
/// idle ones included.
ports::Task<void> FrameConnection::shake_hands() {
  boost::system::error_code ignored;
  socket_.native_non_blocking(true, ignored);
  tls_ = std::make_unique<TlsChannel>(*shared_->certificate->context(), socket_.native_handle());
  busy_ = Clock::now();
  while (!is_cut_) {
    const TlsChannel::Step step = tls_->shake_hands();
    if (step == TlsChannel::Step::done) {
      busy_.reset();
      co_return converse();
    }
    if (step == TlsChannel::Step::failed) break;
    const bool reads = step == TlsChannel::Step::wants_read;
    co_await socket_.async_wait(reads ? Socket::wait_read : Socket::wait_write, kAwait);
  }
  cut();
}

/// False: the peer is gone, or this was cut.
ports::Task<bool> FrameConnection::receive(char* to, std::size_t size) {
  while (!is_cut_) {
    const FrameInput::Io io =
        tls_ ? take_by_tls(to, size) : input_.take(socket_.native_handle(), to, size);
    if (io != FrameInput::Io::again) co_return io == FrameInput::Io::done;
    const auto [error] = co_await socket_.async_wait(Socket::wait_read, kAwait);
    if (error) break;
  }
  co_return false;
}

/// As FrameInput::take.
FrameInput::Io FrameConnection::take_by_tls(char*& to, std::size_t& size) {
  while (size > 0) {
    const ssize_t got = tls_->receive(to, size);
    if (got < 0 && errno == EAGAIN) return FrameInput::Io::again;
    if (got <= 0) return FrameInput::Io::gone;
    to += got;
    size -= static_cast<std::size_t>(got);
  }
  return FrameInput::Io::done;
}

/// Some of what `parts` point to, as sendmsg.
ssize_t FrameConnection::send_some(std::span<iovec> parts) {
  constexpr std::size_t kJoined = 64;  // Into one record of TLS.
  if (tls_) return tls_->send(parts.first(std::min(parts.size(), kJoined)));
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = std::min<std::size_t>(parts.size(), IOV_MAX);
  return ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/// False as from receive(). What `parts` point to must stay until this returns.
ports::Task<bool> FrameConnection::send(std::vector<iovec> parts) {
  std::size_t unpaused = 0;
  std::size_t size = 0;
  for (const iovec& part : parts) size += part.iov_len;
  ports::MemoryHold unsent(account_);
  for (std::size_t at = 0; at < parts.size();) {
    if (is_cut_) co_return false;
    const ssize_t sent = send_some(std::span(parts).subspan(at));
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0 && errno != EAGAIN && errno != EWOULDBLOCK) co_return false;
    if (sent < 0) {
      if (!unsent.cover(size)) co_return false;
      const ports::MemoryStall stall(account_);
      const auto [error] = co_await socket_.async_wait(Socket::wait_write, kAwait);
      if (error) co_return false;
      unpaused = 0;
      continue;
    }
    auto left = static_cast<std::size_t>(sent);
    unpaused += left;
    for (; at < parts.size() && left >= parts[at].iov_len; ++at) left -= parts[at].iov_len;
    if (at == parts.size()) break;
    parts[at].iov_base = static_cast<char*>(parts[at].iov_base) + left;
    parts[at].iov_len -= left;
    if (unpaused < kPiece) continue;
    co_await pause();
    unpaused = 0;
  }
  co_return true;
}

/// A peer that is as fast as this must not keep the others of this thread waiting.
ports::Task<void> FrameConnection::pause() {
  co_await asio::post(executor_, asio::use_awaitable);
}

void FrameConnection::converse() {
  const auto self = shared_from_this();
  const auto keep = [self](const std::exception_ptr&) {};
  asio::co_spawn(executor_, read_all(), keep);
  asio::co_spawn(executor_, write_all(), keep);
}

void FrameConnection::finish() {
  is_finishing_ = true;
  boost::system::error_code ignored;
  socket_.shutdown(asio::ip::tcp::socket::shutdown_receive, ignored);
  changed_.notify_all();
}

void FrameConnection::cut() {
  is_cut_ = true;
  if (tls_) tls_->finish();
  tls_.reset();  // It would go on with whoever is given the socket's number.
  boost::system::error_code ignored;
  socket_.close(ignored);
  changed_.notify_all();
}

void FrameConnection::look(Clock::time_point now) {
  const FrameLimits& limits = shared_->limits;
  const auto is_late = [&](const std::optional<Clock::time_point>& since) {
    return since && now - *since > limits.busy_timeout;
  };
  const bool is_idle = under_way_.empty() && !busy_ && now - heard_ > limits.idle_timeout;
  if (is_late(busy_) || is_late(sending_)) {
    shared_->cut += 1;
    cut();
  } else if (is_idle || (!is_cut_ && handler_.must_close())) {
    cut();
  }
}

core::Bytes FrameConnection::refuse_frame(std::int32_t length, std::size_t limit) {
  spdlog::warn(
      "closing a Kafka connection whose next request has {} bytes; the limits are {} bytes per "
      "request and {} bytes for all requests (--request-memory-bytes)",
      length, limit, account_.limit_bytes());
  shared_->cut += 1;
  return core::Bytes();
}

/// Empty: none comes any more. The frame counts while it comes: a thousand clients may send theirs
/// at the same time, and slowly.
ports::Task<core::Bytes> FrameConnection::read_frame(ports::MemoryHold& memory) {
  std::array<char, kFrameLengthBytes> head{};
  const bool has_begun = co_await receive(head.data(), head.size());
  if (!has_begun) co_return core::Bytes();
  const auto length = core::load_be<std::int32_t>(head.data());
  const auto size = static_cast<std::size_t>(length);
  const std::size_t most = std::min(shared_->limits.max_frame, handler_.longest_frame());
  std::size_t room = std::min(size, kPiece);
  if (length <= 0 || size > most || !memory.resize(room)) co_return refuse_frame(length, most);
  busy_ = Clock::now();
  std::shared_ptr<char[]> frame = std::make_shared_for_overwrite<char[]>(room);
  for (std::size_t filled = 0; filled < size;) {
    if (filled == room) {
      room = std::min(size, room * 4);
      if (!memory.resize(room)) co_return refuse_frame(length, most);
      std::shared_ptr<char[]> larger = std::make_shared_for_overwrite<char[]>(room);
      std::copy_n(frame.get(), filled, larger.get());
      frame = std::move(larger);
    }
    if (filled > 0) co_await pause();
    const std::size_t next = std::min(room - filled, kPiece);
    const ports::MemoryStall stall(account_);
    const bool came = co_await receive(frame.get() + filled, next);
    if (!came) co_return core::Bytes();
    filled += next;
  }
  busy_.reset();
  heard_ = Clock::now();
  const std::string_view whole(frame.get(), size);
  co_return core::Bytes(std::move(frame), whole);
}

ports::Task<void> FrameConnection::read_all() {
  bool was_overlapping = true;
  for (;;) {
    if (is_finishing_) break;
    ports::MemoryHold memory(account_);
    core::Bytes frame = co_await read_frame(memory);
    if (frame.empty()) break;
    const bool overlaps = handler_.may_overlap(frame);
    const std::size_t most = overlaps && was_overlapping ? shared_->limits.most_under_way : 1;
    while (!is_cut_ && under_way_.size() >= most) {
      const ports::MemoryStall stall(account_);
      co_await changed_.wait();
    }
    was_overlapping = overlaps;
    if (is_cut_) break;
    auto slot = std::make_shared<Slot>();
    under_way_.push_back(slot);
    const auto self = shared_from_this();
    asio::co_spawn(executor_, handle(std::move(frame), std::move(slot), std::move(memory)),
                   [self](const std::exception_ptr&) {});
  }
  is_reading_ended_ = true;
  changed_.notify_all();
}

ports::Task<void> FrameConnection::handle(core::Bytes frame, std::shared_ptr<Slot> slot,
                                          ports::MemoryHold memory) {
  slot->reply = co_await handler_.handle(std::move(frame), from_);
  slot->is_done = true;
  memory.release();
  changed_.notify_all();
}

ports::Task<void> FrameConnection::write_all() {
  for (;;) {
    while (!is_cut_ && !(is_reading_ended_ && under_way_.empty()) &&
           (under_way_.empty() || !under_way_.front()->is_done)) {
      co_await changed_.wait();
    }
    if (is_cut_ || under_way_.empty()) break;
    const std::shared_ptr<Slot> slot = under_way_.front();
    if (!slot->reply.is_silent && !co_await write(slot->reply)) break;
    under_way_.pop_front();
    heard_ = Clock::now();
    if (slot->reply.closes) break;
    changed_.notify_all();
  }
  under_way_.clear();  // The responses must not stay until the last request has ended.
  cut();
}

ports::Task<bool> FrameConnection::write(const ports::FrameReply& reply) {
  const std::size_t size = core::total_size(reply.parts);
  std::array<char, kFrameLengthBytes> head{};
  core::store_be(head.data(), static_cast<std::int32_t>(size));
  std::vector<iovec> parts;
  parts.reserve(reply.parts.size() + 1);
  parts.push_back(iovec{head.data(), head.size()});
  for (const core::Bytes& part : reply.parts) {
    if (!part.empty()) parts.push_back(iovec{const_cast<char*>(part.data()), part.size()});
  }
  sending_ = Clock::now();
  const bool is_sent = co_await send(std::move(parts));
  sending_.reset();
  co_return is_sent;
}

}  // namespace adapters
