#include "base/adapters/http/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <system_error>

#include "base/adapters/files/file.h"
#include "base/adapters/http/connection.h"

namespace adapters {
namespace {

union InetAddress {
  sockaddr any;
  sockaddr_in v4;
  sockaddr_in6 v6;
};

void copy_inet_address(const InetAddress& from, void* address, __be16& port) {
  if (from.any.sa_family == AF_INET) {
    std::memcpy(address, &from.v4.sin_addr, sizeof from.v4.sin_addr);
    port = from.v4.sin_port;
  } else {
    std::memcpy(address, &from.v6.sin6_addr, sizeof from.v6.sin6_addr);
    port = from.v6.sin6_port;
  }
}

/// The query for the other end of `socket`; none if `socket` is no longer connected.
std::optional<inet_diag_req_v2> peer_socket_query(int socket) {
  InetAddress own{};
  InetAddress peer{};
  socklen_t size = sizeof own;
  if (::getsockname(socket, &own.any, &size) != 0 || ::getpeername(socket, &peer.any, &size) != 0) {
    return std::nullopt;
  }
  inet_diag_req_v2 query{};
  query.sdiag_family = static_cast<__u8>(peer.any.sa_family);
  query.sdiag_protocol = IPPROTO_TCP;
  copy_inet_address(peer, query.id.idiag_src, query.id.idiag_sport);
  copy_inet_address(own, query.id.idiag_dst, query.id.idiag_dport);
  query.id.idiag_cookie[0] = query.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  return query;
}

/// See sock_diag(7). The kernel queues its response before send() returns.
core::Result<inet_diag_msg> look_up_socket(const inet_diag_req_v2& query) {
  const auto failure = [](int error) {
    return core::fail(core::Errc::unavailable,
                      "the kernel's socket diagnostics (tcp_diag) did not return its socket: " +
                          std::generic_category().message(error));
  };
  struct {
    nlmsghdr head;
    inet_diag_req_v2 query;
  } request{{}, query};
  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  struct {
    nlmsghdr head;
    union {
      inet_diag_msg found;
      nlmsgerr failed;
    };
  } response{};
  const File netlink(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!netlink || ::send(netlink.fd(), &request, sizeof request, 0) < 0 ||
      ::recv(netlink.fd(), &response, sizeof response, MSG_DONTWAIT) < 0) {
    return failure(errno);
  }
  if (response.head.nlmsg_type != SOCK_DIAG_BY_FAMILY) return failure(-response.failed.error);
  return response.found;
}

/// A closed socket has no inode and can report user 0. If no connection matches a query, the kernel
/// returns a listener on the same port.
bool is_open_connection(const inet_diag_msg& socket) {
  const int state = socket.idiag_state;
  return socket.idiag_inode != 0 &&
         (state == TCP_ESTABLISHED || state == TCP_FIN_WAIT1 || state == TCP_FIN_WAIT2);
}

}  // namespace

core::Result<uid_t> peer_user(const ports::HttpExchange& exchange) {
  const auto* connection = dynamic_cast<const Connection*>(&exchange);
  const int socket = connection == nullptr ? -1 : connection->native_handle();
  if (const auto query = peer_socket_query(socket)) {
    TRY(const inet_diag_msg peer, look_up_socket(*query));
    // After a reset, another user's connection may have taken the same ports.
    if (is_open_connection(peer) && peer_socket_query(socket)) return peer.idiag_uid;
  }
  return core::fail(core::Errc::not_found, "the client has closed its socket");
}

}  // namespace adapters
