#include "containers/adapters/network/agent/held_ports.h"

#include <boost/asio/ip/v6_only.hpp>

#include "containers/adapters/network/agent/agent_loop.h"
#include "containers/adapters/network/agent/ipv6_relay.h"

namespace adapters::network {
namespace {

template <class Socket>
void close_held_socket(std::shared_ptr<Socket>& socket) {
  if (socket) std::exchange(socket, nullptr)->close();
}

/// IPv4 connections arrive only while the host's rules are missing, and are closed.
ports::Task<void> accept_on_held_port(std::shared_ptr<asio::ip::tcp::acceptor> acceptor,
                                      bool is_ipv6, std::size_t& relays) {
  while (acceptor->is_open()) {
    auto [error, client] = co_await acceptor->async_accept(kAwait);
    if (error) {
      co_await sleep_for(kAcceptPause);
    } else if (is_ipv6) {
      ports::spawn(acceptor->get_executor(), relay_connection(std::move(client), relays));
    }
  }
}

}  // namespace

/// The socket of one port for one IP version.
class HeldPorts::Holder {
 public:
  Holder() = default;
  Holder(const Holder&) = delete;
  Holder& operator=(const Holder&) = delete;
  ~Holder() {
    close_held_socket(tcp_);
    close_held_socket(udp_);
  }

  boost::system::error_code open(HeldPorts& owner, const HeldPort& port) {
    using asio::ip::tcp;
    using asio::ip::udp;
    boost::system::error_code error;
    if (port.is_udp) {
      udp_ = std::make_shared<udp::socket>(owner.executor_);
      error = bind(*udp_, port.has_ipv6 ? udp::v6() : udp::v4(), port);
      if (!error && port.has_ipv6) {
        ports::spawn(owner.executor_, relay_datagrams(udp_, owner.udp_relays_));
      }
      return error;
    }
    tcp_ = std::make_shared<tcp::acceptor>(owner.executor_);
    error = bind(*tcp_, port.has_ipv6 ? tcp::v6() : tcp::v4(), port);
    if (!error) tcp_->listen(tcp::acceptor::max_listen_connections, error);
    if (!error) {
      ports::spawn(owner.executor_, accept_on_held_port(tcp_, port.has_ipv6, owner.tcp_relays_));
    }
    return error;
  }

 private:
  template <class Socket, class Protocol>
  static boost::system::error_code bind(Socket& socket, Protocol protocol, const HeldPort& port) {
    boost::system::error_code error;
    socket.open(protocol, error);
    if (!error && port.has_ipv6) socket.set_option(asio::ip::v6_only(true), error);
    // For TCP this ignores closed connections. For UDP it would let others share the port.
    if (!error && !port.is_udp) socket.set_option(asio::socket_base::reuse_address(true), error);
    if (!error) socket.bind({protocol, port.number}, error);
    return error;
  }

  std::shared_ptr<asio::ip::tcp::acceptor> tcp_;
  std::shared_ptr<asio::ip::udp::socket> udp_;
};

std::vector<HeldPort> HeldPorts::hold(const std::vector<HeldPort>& wanted) {
  std::map<HeldPort, std::shared_ptr<Holder>> kept;
  std::vector<HeldPort> in_use;
  // Returns false if another socket is in the way. A host without IPv6 is no failure.
  const auto provide = [&](const HeldPort& socket) {
    if (auto held = holders_.extract(socket)) return kept.insert(std::move(held)).inserted;
    const auto holder = std::make_shared<Holder>();
    const auto error = holder->open(*this, socket);
    if (!error) kept.emplace(socket, holder);
    return !error || error == asio::error::address_family_not_supported;
  };
  for (const HeldPort& port : wanted) {
    const bool is_held = provide({port.number, port.is_udp, false}) &&
                         (!port.has_ipv6 || provide({port.number, port.is_udp, true}));
    if (!is_held) in_use.push_back(port);
  }
  holders_ = std::move(kept);
  return in_use;
}

}  // namespace adapters::network
