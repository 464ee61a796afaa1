#include "tests/streams/support/statement_proxy.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <utility>
#include <vector>

#include "base/core/check.h"

namespace tests {
namespace {

constexpr char kParse = 'P';
constexpr char kSync = 'S';

sockaddr_in local(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return address;
}

void send_all(int fd, const std::string& bytes) {
  for (std::size_t sent = 0; sent < bytes.size();) {
    const auto more = ::send(fd, bytes.data() + sent, bytes.size() - sent, MSG_NOSIGNAL);
    if (more <= 0) return;  // The other side is gone, as the next read says.
    sent += static_cast<std::size_t>(more);
  }
}

std::size_t length_at(const std::string& bytes, std::size_t at) {
  std::size_t length = 0;
  for (std::size_t i = at; i < at + 4; ++i)
    length = length << 8 | static_cast<unsigned char>(bytes[i]);
  return length;
}

}  // namespace

StatementProxy::StatementProxy(std::uint16_t server_port)
    : server_port_(server_port),
      listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)),
      wake_(::eventfd(0, EFD_CLOEXEC)) {
  sockaddr_in address = local(0);
  socklen_t size = sizeof address;
  CHECK(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0);
  CHECK(::listen(listener_, 16) == 0);
  CHECK(::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  port_ = ntohs(address.sin_port);
  thread_ = std::thread([this] { run(); });
}

StatementProxy::~StatementProxy() {
  is_stopping_ = true;
  const std::uint64_t one = 1;
  (void)!::write(wake_, &one, sizeof one);
  thread_.join();
  for (Link& link : links_) close(link);
  ::close(listener_);
  ::close(wake_);
}

void StatementProxy::spoil_next(Fault fault, std::string text) {
  text_ = std::move(text);
  has_spoilt_ = false;
  armed_ = fault;
}

void StatementProxy::run() {
  while (!is_stopping_) {
    std::vector<pollfd> watched{{wake_, POLLIN, 0}, {listener_, POLLIN, 0}};
    for (const Link& link : links_) {
      watched.push_back({link.client, POLLIN, 0});
      watched.push_back({link.server, POLLIN, 0});
    }
    ::poll(watched.data(), watched.size(), -1);
    std::size_t at = 2;
    for (Link& link : links_) {
      if (watched[at].revents != 0 && !link.is_gone) from_client(link);
      if (watched[at + 1].revents != 0 && !link.is_gone) from_server(link);
      at += 2;
    }
    links_.remove_if([](const Link& link) { return link.is_gone; });
    if (watched[1].revents != 0) accept_one();
  }
}

void StatementProxy::accept_one() {
  Link link;
  link.client = ::accept(listener_, nullptr, nullptr);
  link.server = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address = local(server_port_);
  if (::connect(link.server, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    close(link);
    return;
  }
  const int now = 1;  // What is sent arrives, also if nothing follows.
  ::setsockopt(link.server, IPPROTO_TCP, TCP_NODELAY, &now, sizeof now);
  links_.push_back(std::move(link));
}

void StatementProxy::close(Link& link) {
  if (!link.is_gone) {
    ::close(link.client);
    ::close(link.server);
  }
  link.is_gone = true;
}

void StatementProxy::from_client(Link& link) {
  std::array<char, 65536> buffer{};
  const auto got = ::recv(link.client, buffer.data(), buffer.size(), 0);
  if (got <= 0 && link.fault == Fault::hold_sync) {
    // To the server a client that stands still, or whose network is gone, is connected.
    ::close(std::exchange(link.client, -1));
    return;
  }
  if (got <= 0) return close(link);
  link.pending.append(buffer.data(), static_cast<std::size_t>(got));
  for (;;) {
    const std::size_t head = link.is_started ? 1 : 0;  // The first message has no type.
    if (link.pending.size() < head + 4) return;
    const std::size_t size = head + length_at(link.pending, head);
    if (link.pending.size() < size) return;
    link.is_started = true;
    forward(link, link.pending.substr(0, size));
    if (link.is_gone) return;
    link.pending.erase(0, size);
  }
}

void StatementProxy::forward(Link& link, const std::string& message) {
  const Fault armed = armed_;
  if (armed != Fault::none && message[0] == kParse && message.find(text_) != std::string::npos) {
    armed_ = Fault::none;
    link.fault = armed;
    if (armed == Fault::lose_request) {
      close(link);
      has_spoilt_ = true;
      return;
    }
  }
  if (link.fault == Fault::hold_sync && (has_spoilt_ || message[0] == kSync)) {
    has_spoilt_ = true;
    return;
  }
  send_all(link.server, message);
}

void StatementProxy::from_server(Link& link) {
  std::array<char, 65536> buffer{};
  const auto got = ::recv(link.server, buffer.data(), buffer.size(), 0);
  if (got <= 0) return close(link);
  const std::string bytes(buffer.data(), static_cast<std::size_t>(got));
  // The answer of an extended query comes in one piece after its Sync: it ends with ReadyForQuery.
  if (link.fault == Fault::lose_answer) {
    if (bytes.size() < 6 || bytes[bytes.size() - 6] != 'Z') return;
    close(link);
    has_spoilt_ = true;
    return;
  }
  send_all(link.client, bytes);
}

}  // namespace tests
