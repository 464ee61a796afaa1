#include "containers/adapters/ceph/port_checks.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <map>

#include "base/adapters/files/file.h"
#include "base/core/encoding/number.h"

namespace adapters {
namespace {

struct PortTry {
  File socket;
  int error = 0;
};

/// Calls `bind` or `connect` on a new socket that does not block.
PortTry try_port(const std::string& address, std::uint16_t port, decltype(&::connect) call) {
  sockaddr_in target{};
  target.sin_family = AF_INET;
  target.sin_port = htons(port);
  PortTry attempt{File(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0))};
  if (::inet_pton(AF_INET, address.c_str(), &target.sin_addr) != 1) return attempt;
  const int on = 1;
  ::setsockopt(attempt.socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (call(attempt.socket.fd(), reinterpret_cast<const sockaddr*>(&target), sizeof(target)) != 0) {
    attempt.error = errno;
  }
  return attempt;
}

}  // namespace

bool is_port_in_use(const std::string& address, std::uint16_t port) {
  return try_port(address, port, &::bind).error == EADDRINUSE;
}

std::vector<std::string> unreachable_endpoints(const std::vector<std::string>& endpoints,
                                               core::Time timeout) {
  std::map<std::string, PortTry> attempts;
  for (const std::string& endpoint : endpoints) {
    const std::size_t colon = endpoint.rfind(':');
    const auto port = core::parse_number<std::uint16_t>(endpoint.substr(colon + 1));
    if (port) attempts[endpoint] = try_port(endpoint.substr(0, colon), *port, &::connect);
  }
  std::vector<std::string> blocked;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (auto& [name, attempt] : attempts) {
    const auto left = (deadline - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1);
    pollfd wait{.fd = attempt.socket.fd(), .events = POLLOUT, .revents = 0};
    if (attempt.error == EINPROGRESS && ::poll(&wait, 1, std::max(0, static_cast<int>(left))) > 0) {
      socklen_t size = sizeof(attempt.error);
      ::getsockopt(wait.fd, SOL_SOCKET, SO_ERROR, &attempt.error, &size);
    }
    if (attempt.error != 0 && attempt.error != ECONNREFUSED) blocked.push_back(name);
  }
  return blocked;
}

}  // namespace adapters
