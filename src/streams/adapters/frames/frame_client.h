#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/adapters/tls/trust.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace adapters {

struct FrameClientOptions {
  std::shared_ptr<TlsTrust> tls{};  // By whom the server is to be vouched for; null: no TLS.
  /// Frames that come first on each connection, their lengths in front, each after the answer to
  /// the one before; `hears` says whether the answer is a good one.
  std::vector<std::string> greeting{};
  std::function<core::Result<void>(std::string_view answer)> hears{};
};

/// A connection to a server of frames, each behind its length; made when it is needed, and again
/// after it broke. One exchange at a time.
class FrameClient {
 public:
  FrameClient(ports::asio::any_io_executor executor, std::string host, std::uint16_t port,
              FrameClientOptions options = {});

  /// Sends `frame`, its length in front, and reads the answer, whose length is left out.
  /// unavailable: there is no connection, nothing was sent. unknown: no answer came within
  /// `patience`, or none will. limit: the answer has more than kMostBytes. Others are `hears`'.
  ports::Task<core::Result<std::string>> exchange(std::string frame, core::Time patience);

  static constexpr std::size_t kMostBytes = std::size_t{256} << 20;

 private:
  using Socket = ports::asio::ip::tcp::socket;
  using Transfer = ports::Task<std::tuple<boost::system::error_code, std::size_t>>;

  ports::Task<core::Result<void>> connect();
  ports::Task<core::Result<void>> shake_hands();
  ports::Task<core::Result<void>> greet();
  ports::Task<core::Result<std::string>> talk(std::string frame);
  ports::Task<core::Result<std::string>> ask(std::string frame);
  Transfer receive(ports::asio::mutable_buffer whole);
  Transfer send(ports::asio::const_buffer whole);
  void close();

  Socket socket_;
  std::optional<ports::asio::ssl::stream<Socket&>> tls_;  // None: the bytes go as they are.
  std::string host_;
  std::uint16_t port_;
  FrameClientOptions options_;
};

}  // namespace adapters
