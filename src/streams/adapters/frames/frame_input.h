#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace adapters {

/// The size of the length field that starts each frame.
inline constexpr std::size_t kFrameLengthBytes = 4;

/// What comes in on a socket, with few system calls: small pieces come several at once, large ones
/// go to where they are wanted, without a copy. Never waits.
class FrameInput {
 public:
  enum class Io : std::uint8_t {
    done,   // All of it is there.
    again,  // No more is there now: wait until the socket is readable.
    gone,   // Nothing more comes.
  };

  /// Goes on with filling `size` bytes at `to`, both of which it moves on.
  Io take(int socket, char*& to, std::size_t& size);

 private:
  std::string ahead_;      // Received, not yet taken.
  std::size_t taken_ = 0;  // Of ahead_.
};

}  // namespace adapters
