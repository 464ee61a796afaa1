#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <memory>

#include "base/ports/task.h"

namespace adapters::network {

// These functions pass the traffic of an IPv6 socket to the same port on 127.0.0.1. `relays` counts
// the connections, or the UDP flows, of all ports, which have a common limit.

/// Returns when both sides have closed the connection, or one has failed.
ports::Task<void> relay_connection(ports::asio::ip::tcp::socket client, std::size_t& relays);

/// Returns when the socket has been closed.
ports::Task<void> relay_datagrams(std::shared_ptr<ports::asio::ip::udp::socket> socket,
                                  std::size_t& relays);

}  // namespace adapters::network
