#include "containers/adapters/network/agent/ipv6_relay.h"

#include <netinet/in.h>

#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <cstring>
#include <map>

#include "containers/adapters/network/agent/agent_loop.h"

namespace adapters::network {
namespace {

using asio::ip::tcp;
using asio::ip::udp;
using ports::Task;

// Leaves descriptors for DNS and for the held ports.
constexpr std::size_t kMaxRelays = 16'384;
constexpr std::size_t kRelayBufferBytes = std::size_t{16} * 1024;
constexpr std::size_t kMaxDatagramBytes = 65'535;
// A single exchange, such as a DNS query, must not occupy a relay for long.
constexpr core::Time kUdpExchangeIdle = std::chrono::seconds(30);
constexpr core::Time kUdpFlowIdle = std::chrono::seconds(120);  // As in conntrack.

/// An error resets both connections, so that no side mistakes it for the end of the data.
Task<void> copy_stream(tcp::socket& from, tcp::socket& to) {
  std::vector<char> bytes(kRelayBufferBytes);
  const auto into = asio::buffer(bytes);
  boost::system::error_code error;
  while (!error) {
    std::size_t size = 0;
    std::tie(error, size) = co_await from.async_read_some(into, kAwait);
    const auto received = asio::buffer(bytes.data(), size);
    if (!error) std::tie(error, size) = co_await asio::async_write(to, received, kAwait);
  }
  if (error == asio::error::eof) {
    to.shutdown(tcp::socket::shutdown_send, error);
    co_return;
  }
  for (tcp::socket* socket : {&from, &to}) {
    socket->set_option(tcp::socket::linger(true, 0), error);
    socket->close(error);
  }
}

/// A datagram's peer, and the local address that it chose. Replies must come from that address.
struct DatagramEnds {
  udp::endpoint client;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> local{};

  msghdr header(iovec& data) {
    msghdr message{};
    message.msg_name = client.data();
    message.msg_namelen = sizeof(sockaddr_in6);
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = local.data();
    message.msg_controllen = local.size();
    return message;
  }
};

/// The UDP flows of one port.
class DatagramRelay : public std::enable_shared_from_this<DatagramRelay> {
 public:
  DatagramRelay(std::shared_ptr<udp::socket> socket, std::size_t& relays)
      : socket_(std::move(socket)), relays_(relays) {}

  Task<void> run() {
    while (socket_->is_open()) {
      DatagramEnds ends;
      iovec data{buffer().data(), buffer().size()};
      msghdr message = ends.header(data);
      const ssize_t size = ::recvmsg(socket_->native_handle(), &message, MSG_DONTWAIT);
      if (size >= 0) pass_on(ends, static_cast<std::size_t>(size));
      co_await next_turn(*socket_, size >= 0);
    }
    for (auto& [client, flow] : flows_) flow.backend.close();
  }

 private:
  struct RelayedFlow {
    udp::socket backend;
    DatagramEnds ends;
    std::uint64_t datagrams = 0;  // In both directions.
  };

  /// The agent has one thread, and no datagram stays here across a suspension.
  static std::array<char, kMaxDatagramBytes>& buffer() {
    static std::array<char, kMaxDatagramBytes> bytes;
    return bytes;
  }

  /// Lets other sockets have their turn even if this one is busy.
  static Task<void> next_turn(udp::socket& socket, bool may_have_more) {
    if (may_have_more) {
      co_await asio::post(socket.get_executor(), asio::use_awaitable);
    } else {
      co_await socket.async_wait(udp::socket::wait_read, kAwait);
    }
  }

  void pass_on(const DatagramEnds& ends, std::size_t size) {
    auto flow = flows_.find(ends.client);
    if (flow == flows_.end()) {
      if (relays_ >= kMaxRelays) return;
      udp::socket backend(socket_->get_executor());
      boost::system::error_code error;
      backend.connect({asio::ip::address_v4::loopback(), socket_->local_endpoint().port()}, error);
      if (error) return;
      flow = flows_.emplace(ends.client, RelayedFlow{std::move(backend), ends}).first;
      relays_ += 1;
      ports::spawn(socket_->get_executor(), run_flow(shared_from_this(), ends.client));
    }
    flow->second.ends = ends;
    flow->second.datagrams += 1;
    (void)::send(flow->second.backend.native_handle(), buffer().data(), size, MSG_DONTWAIT);
  }

  static Task<void> run_flow(std::shared_ptr<DatagramRelay> relay, udp::endpoint client) {
    RelayedFlow& flow = relay->flows_.at(client);
    co_await ports::first_of(relay->return_replies(flow), await_idle(flow));
    relay->flows_.erase(client);
    relay->relays_ -= 1;
  }

  static Task<void> await_idle(RelayedFlow& flow) {
    co_await sleep_for(kUdpExchangeIdle);
    if (flow.datagrams <= 2) co_return;
    for (std::uint64_t seen = 0; std::exchange(seen, flow.datagrams) != flow.datagrams;) {
      co_await sleep_for(kUdpFlowIdle);
    }
  }

  Task<void> return_replies(RelayedFlow& flow) {
    while (flow.backend.is_open()) {
      const ssize_t size =
          ::recv(flow.backend.native_handle(), buffer().data(), buffer().size(), MSG_DONTWAIT);
      if (size >= 0) {
        flow.datagrams += 1;
        iovec data{buffer().data(), static_cast<std::size_t>(size)};
        const msghdr message = flow.ends.header(data);
        (void)::sendmsg(socket_->native_handle(), &message, MSG_DONTWAIT);
      }
      co_await next_turn(flow.backend, size >= 0);
    }
  }

  const std::shared_ptr<udp::socket> socket_;
  std::size_t& relays_;
  std::map<udp::endpoint, RelayedFlow> flows_;
};

}  // namespace

Task<void> relay_connection(tcp::socket client, std::size_t& relays) {
  boost::system::error_code error;
  const tcp::endpoint target(asio::ip::address_v4::loopback(), client.local_endpoint(error).port());
  if (error || relays >= kMaxRelays) co_return;
  relays += 1;
  tcp::socket backend(client.get_executor());
  std::tie(error) = co_await backend.async_connect(target, kAwait);
  if (error) {
    client.set_option(tcp::socket::linger(true, 0), error);
    client.close(error);
  } else {
    for (tcp::socket* socket : {&client, &backend}) {
      socket->set_option(tcp::no_delay(true), error);
      socket->set_option(tcp::socket::keep_alive(true), error);
    }
    co_await ports::both_of(copy_stream(client, backend), copy_stream(backend, client));
  }
  relays -= 1;
}

Task<void> relay_datagrams(std::shared_ptr<udp::socket> socket, std::size_t& relays) {
  const int on = 1;
  (void)::setsockopt(socket->native_handle(), IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
  const auto relay = std::make_shared<DatagramRelay>(std::move(socket), relays);
  co_await relay->run();
}

}  // namespace adapters::network
