#include "streams/adapters/frames/frame_input.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace adapters {
namespace {

// As much as most requests have, and so little that copying it costs less than a system call.
constexpr std::size_t kAhead = 4096;

}  // namespace

FrameInput::Io FrameInput::take(int socket, char*& to, std::size_t& size) {
  for (;;) {
    const std::size_t known = ahead_.copy(to, size, taken_);
    taken_ += known;
    to += known;
    size -= known;
    if (taken_ == ahead_.size() && taken_ > 0) {
      ahead_ = std::string();  // An idle connection keeps no buffer.
      taken_ = 0;
    }
    if (size == 0) return Io::done;
    std::array<char, kAhead> small;
    const bool is_large = size >= small.size();
    const ssize_t got =
        ::recv(socket, is_large ? to : small.data(), is_large ? size : small.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return Io::again;
    if (got <= 0) return Io::gone;
    const auto count = static_cast<std::size_t>(got);
    if (is_large) {
      to += count;
      size -= count;
    } else {
      ahead_.assign(small.data(), count);
    }
  }
}

}  // namespace adapters
