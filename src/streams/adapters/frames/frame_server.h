#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/ports/frames.h"

namespace adapters {

class CertificateFiles;

/// What a listener allows its clients.
struct FrameLimits {
  std::size_t max_frame = std::size_t{100} << 20;  // Beyond it the connection is cut.
  std::shared_ptr<ports::RequestMemory> memory{};  // Null: there is no budget.
  std::size_t max_connections = 10'000;            // Those beyond are closed at once.
  std::size_t most_under_way = 16;                 // Of one connection: then nothing more is read.
  core::Time idle_timeout = std::chrono::minutes(10);
  core::Time busy_timeout = std::chrono::seconds(60);  // For one frame, each way.
};

struct FrameServerStats {
  std::size_t connections = 0;
  std::uint64_t turned_away = 0;
  std::uint64_t cut = 0;  // For a frame that was too large, or too slow.
};

/// Takes TCP connections and reads requests off them: a length of four bytes, highest first, and so
/// many bytes. Answers leave in the order of the requests. A connection belongs to one of
/// `executors`, each of which is one thread, for good; the handler runs there.
class FrameServer {
 public:
  explicit FrameServer(std::vector<ports::asio::any_io_executor> executors);
  FrameServer(const FrameServer&) = delete;
  FrameServer& operator=(const FrameServer&) = delete;
  ~FrameServer();

  /// Takes the address and port (0: any free one) and returns the port; nobody is answered before
  /// serve(). conflict: somebody else has the port. unavailable: the address cannot be had.
  /// `certificate`: clients must speak TLS; it must outlive this.
  core::Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                     FrameLimits limits = {},
                                     const CertificateFiles* certificate = nullptr);

  /// From now on `handler`, which must outlive this, answers.
  void serve(ports::FrameHandler& handler);

  FrameServerStats stats() const;

  /// Takes no more connections and no more requests; what is under way is answered.
  void stop();

  /// After stop(): true once all connections are closed; false after `timeout`: then they are cut.
  ports::Task<bool> drain(core::Time timeout);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace adapters
