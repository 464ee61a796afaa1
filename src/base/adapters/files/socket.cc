#include "base/adapters/files/socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>

namespace adapters {

void set_socket_timeout(const File& socket, std::chrono::seconds timeout) {
  const timeval limit{.tv_sec = timeout.count(), .tv_usec = 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    (void)::setsockopt(socket.fd(), SOL_SOCKET, option, &limit, sizeof limit);
  }
}

File connect_unix_socket(const std::string& path, std::chrono::seconds timeout) {
  File socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  set_socket_timeout(socket, timeout);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (::connect(socket.fd(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    const int error = errno;
    socket.close();
    errno = error;
  }
  return socket;
}

bool await_socket(const File& socket, short event, std::chrono::steady_clock::time_point deadline) {
  pollfd awaited{socket.fd(), event, 0};
  for (;;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return false;
    const int ready = ::poll(&awaited, 1, static_cast<int>(left.count()));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

}  // namespace adapters
