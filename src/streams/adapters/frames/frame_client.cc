#include "streams/adapters/frames/frame_client.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/connect.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <utility>
#include <variant>

#include "base/adapters/await.h"
#include "base/adapters/tls/host.h"
#include "base/core/encoding/fixed.h"
#include "base/ports/concurrency.h"
#include "streams/adapters/frames/frame_input.h"

namespace adapters {
namespace {

namespace asio = boost::asio;

}  // namespace

FrameClient::FrameClient(asio::any_io_executor executor, std::string host, std::uint16_t port,
                         FrameClientOptions options)
    : socket_(std::move(executor)),
      host_(std::move(host)),
      port_(port),
      options_(std::move(options)) {}

void FrameClient::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

ports::Task<core::Result<void>> FrameClient::connect() {
  asio::ip::tcp::resolver resolver(socket_.get_executor());
  const auto [unknown, found] =
      co_await resolver.async_resolve(host_, std::to_string(port_), kAwait);
  boost::system::error_code failed = unknown;
  if (!failed) {
    const auto [refused, endpoint] = co_await asio::async_connect(socket_, found, kAwait);
    failed = refused;
  }
  if (!failed) {
    socket_.set_option(asio::ip::tcp::no_delay(true), failed);
    if (options_.tls) CO_TRY_VOID(co_await shake_hands());
    co_return co_await greet();
  }
  close();
  co_return core::fail(core::Errc::unavailable,
                       fmt::format("cannot connect to {}:{}: {}", host_, port_, failed.message()));
}

ports::Task<core::Result<void>> FrameClient::shake_hands() {
  CO_TRY(const auto context, options_.tls->context());
  tls_.emplace(socket_, *context);
  expect_host(tls_->native_handle(), host_);
  const auto [refused] = co_await tls_->async_handshake(asio::ssl::stream_base::client, kAwait);
  if (!refused) co_return core::Result<void>();
  co_return core::fail(core::Errc::unavailable, fmt::format("TLS handshake with {}:{} failed: {}",
                                                            host_, port_, refused.message()));
}

ports::Task<core::Result<void>> FrameClient::greet() {
  for (const std::string& words : options_.greeting) {
    std::string copy = words;
    CO_TRY(const std::string answer, co_await ask(std::move(copy)));
    CO_TRY_VOID(options_.hears(answer));
  }
  co_return core::Result<void>();
}

/// As the socket's own, through TLS if there is any.
FrameClient::Transfer FrameClient::receive(asio::mutable_buffer whole) {
  if (tls_) return asio::async_read(*tls_, whole, kAwait);
  return asio::async_read(socket_, whole, kAwait);
}

FrameClient::Transfer FrameClient::send(asio::const_buffer whole) {
  if (tls_) return asio::async_write(*tls_, whole, kAwait);
  return asio::async_write(socket_, whole, kAwait);
}

ports::Task<core::Result<std::string>> FrameClient::talk(std::string frame) {
  if (!socket_.is_open()) CO_TRY_VOID(co_await connect());
  co_return co_await ask(std::move(frame));
}

ports::Task<core::Result<std::string>> FrameClient::ask(std::string frame) {
  const auto lost = [this](const boost::system::error_code& error) {
    return core::fail(core::Errc::unknown, fmt::format("{}:{}: the connection was lost: {}", host_,
                                                       port_, error.message()));
  };
  const auto [unsent, sent] = co_await send(asio::buffer(frame));
  if (unsent) co_return lost(unsent);
  std::array<char, kFrameLengthBytes> head{};
  const auto [silent, heard] = co_await receive(asio::buffer(head));
  if (silent) co_return lost(silent);
  const auto length = core::load_be<std::uint32_t>(head.data());
  if (length > kMostBytes) {
    co_return core::fail(core::Errc::limit,
                         fmt::format("{}:{}: the response announces {} bytes, which is too large; "
                                     "check that this address is a Kafka listener",
                                     host_, port_, length));
  }
  std::string answer(length, '\0');
  const auto [cut, count] = co_await receive(asio::buffer(answer));
  if (cut) co_return lost(cut);
  co_return answer;
}

ports::Task<core::Result<std::string>> FrameClient::exchange(std::string frame,
                                                             core::Time patience) {
  asio::steady_timer timer(socket_.get_executor(), patience);
  auto first = co_await ports::first_of(talk(std::move(frame)), timer.async_wait(kAwait));
  if (first.index() == 1) {
    close();
    co_return core::fail(core::Errc::unknown,
                         fmt::format("{}:{}: timed out waiting for a response", host_, port_));
  }
  core::Result<std::string> answer = std::get<0>(std::move(first));
  if (!answer) close();
  co_return answer;
}

}  // namespace adapters
