#pragma once

#include <sys/uio.h>

#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/adapters/tls/channel.h"
#include "base/ports/signal.h"
#include "streams/adapters/frames/frame_input.h"
#include "streams/adapters/frames/frame_server.h"

namespace adapters {

/// What the connections of one server share.
struct FrameShared {
  FrameLimits limits;
  const CertificateFiles* certificate = nullptr;  // Null: no TLS.
  std::atomic<std::size_t> connections{0};
  std::atomic<std::uint64_t> turned_away{0};
  std::atomic<std::uint64_t> cut{0};
  std::atomic<bool> is_stopping{false};
};

/// One connection. Lives as long as one of its loops runs; used on its own executor.
///
/// System calls are made directly, without blocking, and Asio is asked only to wait: its own
/// composed reads and writes move at most 64 KiB at once.
class FrameConnection : public std::enable_shared_from_this<FrameConnection> {
 public:
  using Clock = std::chrono::steady_clock;
  using Socket = boost::asio::ip::tcp::socket;

  FrameConnection(Socket socket, ports::asio::any_io_executor executor,
                  std::shared_ptr<FrameShared> shared, ports::FrameHandler& handler);
  ~FrameConnection();

  void start();
  /// Reads nothing more, and closes once all is answered.
  void finish();
  void cut();
  /// Cuts it if one frame has taken too long, nothing has come for too long, or the handler asks.
  void look(Clock::time_point now);

 private:
  struct Slot {
    ports::FrameReply reply;
    bool is_done = false;
  };

  ports::Task<void> shake_hands();
  void converse();
  ports::Task<bool> receive(char* to, std::size_t size);
  ports::Task<bool> send(std::vector<iovec> parts);
  FrameInput::Io take_by_tls(char*& to, std::size_t& size);
  ssize_t send_some(std::span<iovec> parts);
  ports::Task<void> pause();
  ports::Task<void> read_all();
  ports::MemoryAccount open_account();
  core::Bytes refuse_frame(std::int32_t length, std::size_t limit);
  ports::Task<core::Bytes> read_frame(ports::MemoryHold& memory);
  ports::Task<void> handle(core::Bytes frame, std::shared_ptr<Slot> slot, ports::MemoryHold memory);
  ports::Task<void> write_all();
  ports::Task<bool> write(const ports::FrameReply& reply);

  Socket socket_;
  const std::string from_;           // Who is at the other end.
  std::unique_ptr<TlsChannel> tls_;  // Null: the bytes go as they are.
  ports::asio::any_io_executor executor_;
  std::shared_ptr<FrameShared> shared_;
  /// Set by start(), because the account is opened before there is a shared pointer to this.
  const std::shared_ptr<std::weak_ptr<FrameConnection>> self_;
  const ports::MemoryAccount account_;
  const std::unique_ptr<ports::FrameHandler> own_handler_;  // Null: it has the one of all.
  ports::FrameHandler& handler_;
  FrameInput input_;  // Of plain bytes.
  ports::Signal changed_;
  std::deque<std::shared_ptr<Slot>> under_way_;  // In the order of their answers.
  bool is_reading_ended_ = false;
  bool is_cut_ = false;
  bool is_finishing_ = false;
  Clock::time_point heard_;                   // The last whole frame, either way.
  std::optional<Clock::time_point> busy_;     // Since when a frame has been coming in...
  std::optional<Clock::time_point> sending_;  // ...or going out.
};

}  // namespace adapters
