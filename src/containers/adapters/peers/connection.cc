#include "containers/adapters/peers/connection.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/connect.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "base/adapters/await.h"
#include "base/core/url.h"
#include "containers/adapters/peers/frame.h"

namespace adapters {

using core::Errc;

namespace {

namespace asio = boost::asio;
using tcp = asio::ip::tcp;

// What a length promises is believed piece by piece.
constexpr std::size_t kPiece = std::size_t{1} << 20;

// After so long without an acknowledgement what was sent is old, and the connection with it.
constexpr int kUnacknowledgedMs = 3000;
constexpr int kIdleBeforeProbeS = 10;
constexpr int kProbeEveryS = 3;
// What waits in the kernel can no longer be dropped, so little does.
constexpr int kUnsentBytes = 64 << 10;

// A peer may take so long to accept anything, and then this many bytes a second.
constexpr core::Time kWriteLimit = std::chrono::seconds(10);
constexpr std::size_t kSlowestPerSecond = std::size_t{256} << 10;

void prepare(tcp::socket& socket) {
  const int fd = socket.native_handle();
  const auto set = [fd](int level, int option, int value) {
    (void)::setsockopt(fd, level, option, &value, sizeof value);  // Better with, good without.
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs);
  set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, kUnsentBytes);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kIdleBeforeProbeS);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kProbeEveryS);
}

}  // namespace

PeerConnection::PeerConnection(tcp::socket socket, std::shared_ptr<TlsContext> context,
                               core::WallMs now)
    : stream_(std::move(socket), *context),
      deadline_(stream_.get_executor()),
      patience_(stream_.get_executor()) {
  set_time(stream_, now);
  if (stream_.next_layer().is_open()) prepare(stream_.next_layer());
}

void PeerConnection::cut() {
  is_cut_ = true;
  deadline_.cancel();
  patience_.cancel();
  boost::system::error_code ignored;
  stream_.next_layer().close(ignored);
}

void PeerConnection::expect_within(core::Time limit) {
  deadline_.expires_after(limit);
  deadline_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->is_late_ = true;
    self->cut();
  });
}

core::Error PeerConnection::explain(const boost::system::error_code& error) {
  if (is_late_) return {Errc::unavailable, "the peer did not respond in time"};
  if (is_cut_) return {Errc::unavailable, "this node closed the connection"};
  if (error == asio::error::eof || error == asio::ssl::error::stream_truncated ||
      error == asio::error::connection_reset) {
    return {Errc::unavailable, "the peer closed the connection"};
  }
  if (error.category() == asio::error::get_ssl_category()) {
    const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
    if (reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA) {
      return {Errc::invalid,
              "the peer belongs to another cluster and does not trust this node's CA"};
    }
    if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
      const bool is_early =
          SSL_get_verify_result(stream_.native_handle()) == X509_V_ERR_CERT_NOT_YET_VALID;
      return {Errc::invalid, is_early
                                 ? "the peer's certificate is not valid yet; the clocks of the two "
                                   "nodes differ by more than an hour"
                                 : "the peer's certificate was not issued by this cluster's CA"};
    }
  }
  return {Errc::unavailable, error.message()};
}

ports::Task<core::Result<void>> PeerConnection::connect(std::string address) {
  const auto self = shared_from_this();
  const core::AddressParts parts = core::split_address(address);
  if (parts.host.empty() || !parts.port) {
    co_return core::fail(Errc::invalid, fmt::format("`{}` is not HOST:PORT", address));
  }
  const std::string host(parts.host);
  const std::string port(*parts.port);

  tcp::resolver resolver(stream_.get_executor());
  const auto [unknown, endpoints] = co_await resolver.async_resolve(host, port, kAwait);
  if (unknown) co_return std::unexpected<core::Error>(explain(unknown));
  if (is_cut_) co_return core::fail(Errc::unavailable, "this node closed the connection");
  const auto [error, endpoint] =
      co_await asio::async_connect(stream_.next_layer(), endpoints, kAwait);
  if (error) co_return std::unexpected<core::Error>(explain(error));
  prepare(stream_.next_layer());
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> PeerConnection::shake_hands(
    asio::ssl::stream_base::handshake_type side) {
  const auto self = shared_from_this();
  const auto [error] = co_await stream_.async_handshake(side, kAwait);
  if (error) co_return std::unexpected<core::Error>(explain(error));
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> PeerConnection::read_into(char* at, std::size_t size) {
  const auto [error, count] = co_await asio::async_read(stream_, asio::buffer(at, size), kAwait);
  if (error || is_cut_) co_return std::unexpected<core::Error>(explain(error));
  co_return core::Result<void>();
}

ports::Task<core::Result<PeerFrame>> PeerConnection::read(std::size_t most) {
  const auto self = shared_from_this();
  std::array<char, kFrameHeadSize> bytes{};
  CO_TRY_VOID(co_await read_into(bytes.data(), bytes.size()));
  PeerFrame frame;
  CO_TRY(frame.head, parse_frame_head(std::string_view(bytes.data(), bytes.size()), most));
  while (frame.payload.size() < frame.head.length) {
    const std::size_t have = frame.payload.size();
    frame.payload.resize(std::min<std::size_t>(frame.head.length, have + kPiece));
    CO_TRY_VOID(co_await read_into(frame.payload.data() + have, frame.payload.size() - have));
  }
  co_return frame;
}

ports::Task<core::Result<void>> PeerConnection::write(std::vector<std::string> frames) {
  const auto self = shared_from_this();
  std::vector<asio::const_buffer> buffers;
  std::size_t size = 0;
  for (const std::string& frame : frames) {
    buffers.push_back(asio::buffer(frame));
    size += frame.size();
  }
  patience_.expires_after(kWriteLimit + std::chrono::seconds(size / kSlowestPerSecond));
  patience_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto waiting = weak.lock();
    if (error || !waiting) return;
    waiting->is_late_ = true;
    waiting->cut();
  });
  const auto [error, count] = co_await asio::async_write(stream_, buffers, kAwait);
  patience_.cancel();
  if (error || is_cut_) co_return std::unexpected<core::Error>(explain(error));
  co_return core::Result<void>();
}

ports::Task<core::Result<PeerHello>> exchange_hellos(std::shared_ptr<PeerConnection> connection,
                                                     PeerHello hello) {
  std::vector<std::string> frames;
  frames.push_back(make_frame(FrameHead{.kind = FrameKind::hello}, encode_hello(hello)));
  CO_TRY_VOID(co_await connection->write(std::move(frames)));
  CO_TRY(const PeerFrame reply, co_await connection->read(kLongestHello));
  if (reply.head.kind == FrameKind::failure) {
    co_return std::unexpected<core::Error>(parse_failure(reply.payload));
  }
  if (reply.head.kind != FrameKind::hello) {
    co_return core::fail(Errc::invalid, "the peer sent an unexpected response to the handshake");
  }
  co_return parse_hello(reply.payload);
}

}  // namespace adapters
