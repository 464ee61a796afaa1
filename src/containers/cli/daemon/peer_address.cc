#include "containers/cli/daemon/peer_address.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

namespace app {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

bool is_of_this_machine(asio::io_context& io, const asio::ip::address& address) {
  const tcp::endpoint any_port(address, 0);
  tcp::socket socket(io);
  boost::system::error_code error;
  socket.open(any_port.protocol(), error);
  if (!error) socket.bind(any_port, error);
  return !error;
}

}  // namespace

core::Result<std::string> peer_listen_address(const HostPort& address) {
  if (address.host == "localhost") return std::string("127.0.0.1");
  boost::system::error_code error;
  asio::ip::make_address(address.host, error);
  if (!error) return address.host;

  asio::io_context io;
  const auto results = tcp::resolver(io).resolve(address.host, "0", error);
  if (error) {
    return core::fail(core::Errc::invalid,
                      fmt::format("node.address: cannot resolve {}: {}; add the name to DNS or "
                                  "/etc/hosts, or use an IP address",
                                  address.host, error.message()));
  }
  std::vector<std::string> unusable;
  for (const auto& result : results) {
    // Debian maps a machine's own name to 127.0.1.1, where no other node could reach it.
    const asio::ip::address one = result.endpoint().address();
    if (!one.is_loopback() && is_of_this_machine(io, one)) return one.to_string();
    unusable.push_back(one.to_string());
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("node.address: {} resolves to {}, which is not an address of this "
                                "machine that other nodes can reach; correct the name in DNS or "
                                "/etc/hosts, or use an IP address",
                                address.host, fmt::join(unusable, ", ")));
}

}  // namespace app
