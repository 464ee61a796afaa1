#pragma once

#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"
#include "containers/adapters/peers/frame.h"
#include "containers/adapters/peers/tls.h"

namespace adapters {

struct PeerFrame {
  FrameHead head;
  std::string payload;
};

/// How long a connection may take from the first packet to both hellos.
constexpr core::Time kHandshakeLimit = std::chrono::seconds(5);

/// One TLS connection that carries frames, either side of it. One read and one write at a time; a
/// cut ends both. Errors are `unavailable` with what went wrong, or `invalid` for what is no frame.
class PeerConnection : public std::enable_shared_from_this<PeerConnection> {
 public:
  PeerConnection(boost::asio::ip::tcp::socket socket, std::shared_ptr<TlsContext> context,
                 core::WallMs now);
  PeerConnection(const PeerConnection&) = delete;
  PeerConnection& operator=(const PeerConnection&) = delete;

  ports::Task<core::Result<void>> connect(std::string address);
  ports::Task<core::Result<void>> shake_hands(boost::asio::ssl::stream_base::handshake_type side);

  /// `most`: the longest payload that is taken.
  ports::Task<core::Result<PeerFrame>> read(std::size_t most);

  /// Takes frames that are complete. A peer that takes nothing for long is cut.
  ports::Task<core::Result<void>> write(std::vector<std::string> frames);

  /// Cuts it, unless this is called again or `relax` before `limit` is over.
  void expect_within(core::Time limit);
  void relax() { deadline_.cancel(); }

  void cut();
  bool is_cut() const { return is_cut_; }
  TlsStream& stream() { return stream_; }

 private:
  core::Error explain(const boost::system::error_code& error);
  ports::Task<core::Result<void>> read_into(char* at, std::size_t size);

  TlsStream stream_;
  boost::asio::steady_timer deadline_;  // For what is expected.
  boost::asio::steady_timer patience_;  // For the write under way.
  bool is_cut_ = false;
  bool is_late_ = false;  // And that is why.
};

/// Says hello and returns what the other side says to it. Its refusal is the error.
ports::Task<core::Result<PeerHello>> exchange_hellos(std::shared_ptr<PeerConnection> connection,
                                                     PeerHello hello);

}  // namespace adapters
