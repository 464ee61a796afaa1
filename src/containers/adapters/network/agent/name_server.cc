#include "containers/adapters/network/agent/name_server.h"

#include <algorithm>
#include <array>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "containers/adapters/network/agent/agent_loop.h"
#include "containers/adapters/network/host_check.h"

namespace adapters::network {
namespace {

using container::DnsCode;
using ports::Task;
using std::chrono::seconds;
using std::chrono::steady_clock;

// Each of these needs a descriptor. Cluster names are still answered when the first is reached.
constexpr std::size_t kMaxForwardedQueries = 4096;
constexpr std::size_t kMaxDnsConnections = 1024;
constexpr std::size_t kMaxUpstreamServers = 3;  // As in glibc.
// Clients usually wait 5 s, in which a second server must get its turn.
constexpr core::Time kNextServerAfter = seconds(2);
constexpr core::Time kLastServerTimeout = seconds(4);
constexpr core::Time kSilentServerPause = seconds(30);
constexpr core::Time kDnsConnectionIdle = seconds(10);

File open_dns_socket(int type, std::uint16_t port) {
  File socket(::socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  const asio::ip::udp::endpoint any(asio::ip::udp::v4(), port);
  const bool is_open = ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0 &&
                       ::bind(socket.fd(), any.data(), static_cast<socklen_t>(any.size())) == 0 &&
                       (type == SOCK_DGRAM || ::listen(socket.fd(), SOMAXCONN) == 0);
  return is_open ? std::move(socket) : File();
}

/// Over TCP, a message follows its length. `message` stays empty after an error.
Task<void> read_dns_message(asio::ip::tcp::socket& socket, std::string& message) {
  std::array<unsigned char, 2> length{};
  const auto into_length = asio::buffer(length);
  const auto [error, ignored] = co_await asio::async_read(socket, into_length, kAwait);
  if (error) co_return;
  std::string body(static_cast<std::size_t>(length[0] << 8 | length[1]), '\0');
  const auto into_body = asio::buffer(body);
  const auto [body_error, size] = co_await asio::async_read(socket, into_body, kAwait);
  if (!body_error) message = std::move(body);
}

Task<void> write_dns_message(asio::ip::tcp::socket& socket, std::string message) {
  message.insert(0, {static_cast<char>(message.size() >> 8), static_cast<char>(message.size())});
  const auto bytes = asio::buffer(message);
  co_await asio::async_write(socket, bytes, kAwait);
}

}  // namespace

core::Result<DnsSockets> open_dns_sockets(std::uint16_t port) {
  DnsSockets sockets{open_dns_socket(SOCK_DGRAM, port), open_dns_socket(SOCK_STREAM, port)};
  if (!sockets.udp || !sockets.tcp) return disk_failure("cannot open port", std::to_string(port));
  return sockets;
}

NameServer::NameServer(const asio::any_io_executor& executor, DnsSockets sockets,
                       std::uint16_t upstream_port)
    : udp_(executor, Udp::v4(), sockets.udp.release()),
      tcp_(executor, Tcp::v4(), sockets.tcp.release()),
      upstream_port_(upstream_port),
      datagram_(container::kMaxDnsMessage) {
  udp_.non_blocking(true);
}

void NameServer::serve(AgentNames names) {
  names_ = std::move(names);
  if (std::exchange(has_started_, true)) return;
  ports::spawn(udp_.get_executor(), receive_datagrams());
  ports::spawn(udp_.get_executor(), accept_connections());
}

void NameServer::stop() {
  udp_.close();
  tcp_.close();
}

Task<void> NameServer::receive_datagrams() {
  std::vector<char> message(container::kMaxDnsMessage);
  const auto into = asio::buffer(message);
  while (udp_.is_open()) {
    Udp::endpoint client;
    const auto [error, size] = co_await udp_.async_receive_from(into, client, kAwait);
    if (error) continue;
    ports::spawn(udp_.get_executor(), reply_to_datagram(std::string(message.data(), size), client));
  }
}

Task<void> NameServer::reply_to_datagram(std::string message, Udp::endpoint client) {
  const Address address = client.address();
  const std::string response = co_await respond(std::move(message), address, true);
  boost::system::error_code ignored;  // The client repeats its query.
  if (!response.empty()) udp_.send_to(asio::buffer(response), client, 0, ignored);
}

Task<void> NameServer::accept_connections() {
  while (tcp_.is_open()) {
    auto [error, client] = co_await tcp_.async_accept(kAwait);
    if (error) {
      co_await sleep_for(kAcceptPause);
    } else if (connections_ < kMaxDnsConnections) {
      ports::spawn(tcp_.get_executor(), serve_connection(std::move(client)));
    }
  }
}

Task<void> NameServer::serve_connection(Tcp::socket client) {
  boost::system::error_code error;
  const Address address = client.remote_endpoint(error).address();
  connections_ += 1;
  while (!error && tcp_.is_open()) {
    std::string message;
    co_await with_time_limit(read_dns_message(client, message), kDnsConnectionIdle);
    std::string response = co_await respond(std::move(message), address, false);
    if (response.empty()) break;
    co_await with_time_limit(write_dns_message(client, std::move(response)), kDnsConnectionIdle);
  }
  connections_ -= 1;
}

Task<std::string> NameServer::respond(std::string message, Address client, bool is_udp) {
  const auto query = container::parse_dns_query(message);
  if (!query) co_return "";
  const container::NameView* view = find_view(names_.plan, client.to_v4().to_uint());
  if (view == nullptr) co_return dns_failure(*query, DnsCode::refused);
  if (auto answer = answer_dns_query(names_.plan, *view, *query, is_udp)) co_return *answer;
  std::vector<Address> servers = upstream_of(*view);
  if (servers.empty() || forwarded_ >= kMaxForwardedQueries) {
    co_return dns_failure(*query, DnsCode::refused);
  }
  forwarded_ += 1;
  std::string response = co_await forward(std::move(message), std::move(servers), is_udp);
  forwarded_ -= 1;
  if (response.empty()) response = dns_failure(*query, DnsCode::server_failure);
  co_return response;
}

/// Returns the first real answer, or else the last failure that a server sent.
Task<std::string> NameServer::forward(std::string message, std::vector<Address> servers,
                                      bool is_udp) {
  std::string failure;
  for (const Address& server : servers) {
    std::string response;
    Task<void> asking =
        is_udp ? ask_by_udp(message, server, response) : ask_by_tcp(message, server, response);
    const core::Time limit = &server == &servers.back() ? kLastServerTimeout : kNextServerAfter;
    co_await with_time_limit(std::move(asking), limit);
    const auto parsed = container::parse_dns_response(response, message);
    if (!parsed) {
      silent_server_ = server;
      silent_until_ = steady_clock::now() + kSilentServerPause;
      continue;
    }
    if (parsed->code != DnsCode::refused && parsed->code != DnsCode::server_failure) {
      co_return response;
    }
    failure = std::move(response);
  }
  co_return failure;
}

/// A socket for each query gives each a random source port.
Task<void> NameServer::ask_by_udp(const std::string& message, Address server,
                                  std::string& response) {
  Udp::socket socket(udp_.get_executor());
  boost::system::error_code error;
  socket.connect({server, upstream_port_}, error);
  if (!error) socket.non_blocking(true, error);
  if (!error) socket.send(asio::buffer(message), 0, error);
  while (!error || error == asio::error::would_block) {
    std::tie(error) = co_await socket.async_wait(Udp::socket::wait_read, kAwait);
    if (error) co_return;
    const std::size_t size = socket.receive(asio::buffer(datagram_), 0, error);
    if (!container::parse_dns_response({datagram_.data(), size}, message)) continue;
    response.assign(datagram_.data(), size);
    co_return;
  }
}

Task<void> NameServer::ask_by_tcp(const std::string& message, Address server,
                                  std::string& response) {
  Tcp::socket socket(udp_.get_executor());
  const Tcp::endpoint endpoint(server, upstream_port_);
  const auto [error] = co_await socket.async_connect(endpoint, kAwait);
  if (error) co_return;
  co_await write_dns_message(socket, message);
  co_await read_dns_message(socket, response);
}

std::vector<asio::ip::address> NameServer::upstream_of(const container::NameView& view) {
  const auto now = steady_clock::now();
  if (now >= next_host_read_) {
    host_servers_ = parse_resolv_conf(read_text_file("/etc/resolv.conf")).servers;
    if (host_servers_.empty()) host_servers_ = {"127.0.0.1"};  // The default of resolv.conf.
    next_host_read_ = now + seconds(1);
  }
  const Words& defaults = names_.upstream.empty() ? host_servers_ : names_.upstream;
  std::vector<Address> servers;
  for (const std::string& text : view.upstream.empty() ? defaults : view.upstream) {
    boost::system::error_code error;
    const Address server = asio::ip::make_address(text, error);
    if (!error && servers.size() < kMaxUpstreamServers) servers.push_back(server);
  }
  if (now < silent_until_) {
    std::ranges::stable_partition(servers,
                                  [this](const auto& one) { return one != silent_server_; });
  }
  return servers;
}

}  // namespace adapters::network
