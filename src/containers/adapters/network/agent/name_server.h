#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/agent/agent_messages.h"

namespace adapters::network {

struct DnsSockets {
  File udp;
  File tcp;
};

/// Opens the port in the calling thread's network namespace. Another agent may have it open too.
core::Result<DnsSockets> open_dns_sockets(std::uint16_t port);

/// Answers DNS queries by the view of the client's address, and forwards the others without a
/// cache. The forwarded queries leave from the thread's own network namespace, so they can reach a
/// resolver on the host's loopback interface. It must outlive its executor's work.
class NameServer {
 public:
  NameServer(const ports::asio::any_io_executor& executor, DnsSockets sockets,
             std::uint16_t upstream_port = container::kDnsPort);

  /// Replaces the names. Queries wait in the sockets until the first call.
  void serve(AgentNames names);

  void stop();

 private:
  using Udp = ports::asio::ip::udp;
  using Tcp = ports::asio::ip::tcp;
  using Address = ports::asio::ip::address;

  ports::Task<void> receive_datagrams();
  ports::Task<void> reply_to_datagram(std::string message, Udp::endpoint client);
  ports::Task<void> accept_connections();
  ports::Task<void> serve_connection(Tcp::socket client);
  /// Returns an empty string if the message gets no response.
  ports::Task<std::string> respond(std::string message, Address client, bool is_udp);
  ports::Task<std::string> forward(std::string message, std::vector<Address> servers, bool is_udp);
  ports::Task<void> ask_by_udp(const std::string& message, Address server, std::string& response);
  ports::Task<void> ask_by_tcp(const std::string& message, Address server, std::string& response);
  std::vector<Address> upstream_of(const container::NameView& view);

  Udp::socket udp_;
  Tcp::acceptor tcp_;
  const std::uint16_t upstream_port_;
  AgentNames names_;
  bool has_started_ = false;
  std::vector<char> datagram_;  // Shared, so it is only used between two suspensions.
  std::size_t forwarded_ = 0;
  std::size_t connections_ = 0;
  std::vector<std::string> host_servers_;
  std::chrono::steady_clock::time_point next_host_read_{};
  /// The server that last gave no response. It is tried last until `silent_until_`.
  Address silent_server_;
  std::chrono::steady_clock::time_point silent_until_{};
};

}  // namespace adapters::network
