#include "containers/adapters/network/probes/probe_sockets.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <functional>
#include <thread>

#include "base/adapters/files/socket.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/network/host_tools.h"
#include "containers/adapters/network/raw_packets.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

using container::Ipv4;
using container::kProbeInterface;
using container::kProbeLink;
using std::chrono::milliseconds;

constexpr int kProbeTries = 2;
constexpr milliseconds kProbeReplyWait{1000};

File socket_in(const File& space, int type, int protocol) {
  const auto inside = InNamespace::enter(space);
  if (!inside) return {};
  return File(::socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
}

int connect_socket(const File& socket, Ipv4 to, std::uint16_t port) {
  const sockaddr_in address = socket_address(to, port);
  return ::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0
             ? 0
             : errno;
}

/// Sends the request on a connected socket, and waits for a packet that `is_reply` accepts.
int exchange_packets(const File& socket, const std::string& request,
                     const std::function<bool(std::string_view)>& is_reply) {
  std::array<char, 1500> reply{};
  for (int tries = 0; tries < kProbeTries; ++tries) {
    if (::send(socket.fd(), request.data(), request.size(), 0) < 0) return errno;
    const auto deadline = std::chrono::steady_clock::now() + kProbeReplyWait;
    while (await_socket(socket, POLLIN, deadline)) {
      const ssize_t size = ::recv(socket.fd(), reply.data(), reply.size(), 0);
      if (size < 0) return errno;
      if (is_reply({reply.data(), static_cast<std::size_t>(size)})) return 0;
    }
  }
  return ETIMEDOUT;
}

/// Differs between probes, so that none is mistaken for an earlier flow.
std::uint16_t probe_id() {
  return static_cast<std::uint16_t>(std::chrono::steady_clock::now().time_since_epoch().count() /
                                    1000);
}

}  // namespace

std::map<Ipv4, File> find_namespaces(const std::set<Ipv4>& addresses) {
  struct stat space {};
  (void)::stat("/proc/thread-self/ns/net", &space);
  std::set<ino_t> seen{space.st_ino};
  std::map<Ipv4, File> found;
  for (const std::string& process : list_directory("/proc").value_or(Words())) {
    const std::string path = "/proc/" + process + "/ns/net";
    if (found.size() == addresses.size() || !core::parse_number<pid_t>(process) ||
        ::stat(path.c_str(), &space) != 0 || !seen.insert(space.st_ino).second) {
      continue;
    }
    const std::string routes = read_text_file("/proc/" + process + "/net/fib_trie");
    for (const Ipv4 address : addresses) {
      const std::size_t at = routes.find(" " + container::ipv4_text(address) + "\n");
      if (at == std::string::npos) continue;
      const Words lines = split_words(std::string_view(routes).substr(at), "\n");
      if (lines.size() > 1 && lines[1].ends_with(" LOCAL")) {
        found[address] = File::open(path, O_RDONLY | O_CLOEXEC);
      }
    }
  }
  return found;
}

int ping_from(const File& from, Ipv4 to, std::uint32_t size) {
  const File socket = socket_in(from, SOCK_RAW, IPPROTO_ICMP);
  const int no_fragments = IP_PMTUDISC_DO;
  (void)::setsockopt(socket.fd(), IPPROTO_IP, IP_MTU_DISCOVER, &no_fragments, sizeof no_fragments);
  if (const int error = connect_socket(socket, to, 0); error != 0) return error;
  icmphdr header{};
  header.type = ICMP_ECHO;
  header.un.echo.id = probe_id();
  header.checksum = internet_checksum(raw_bytes(header));  // The zeros that follow add nothing.
  std::string request = raw_bytes(header);
  request.resize(std::max<std::size_t>(size - sizeof(iphdr), sizeof header));
  return exchange_packets(socket, request, [&request](std::string_view packet) {
    if (packet.size() < sizeof(iphdr) + sizeof(icmphdr)) return false;
    packet.remove_prefix(sizeof(iphdr));
    return packet[0] == ICMP_ECHOREPLY && packet.substr(4, 2) == request.substr(4, 2);
  });
}

int connect_from(const File& from, Ipv4 to, std::uint16_t port) {
  const File socket = socket_in(from, SOCK_STREAM, 0);
  int error = connect_socket(socket, to, port);
  if (error != EINPROGRESS) return error;
  if (!await_socket(socket, POLLOUT,
                    std::chrono::steady_clock::now() + kProbeTries * kProbeReplyWait)) {
    return ETIMEDOUT;
  }
  socklen_t length = sizeof error;
  return ::getsockopt(socket.fd(), SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : errno;
}

int resolve_from(const File& from, Ipv4 server, const std::string& name) {
  const File socket = socket_in(from, SOCK_DGRAM, 0);
  if (const int error = connect_socket(socket, server, container::kDnsPort); error != 0) {
    return error;
  }
  const std::string query = make_dns_query(probe_id(), name, container::DnsType::a);
  std::optional<container::DnsResponse> response;
  const int error = exchange_packets(socket, query, [&](std::string_view message) {
    response = container::parse_dns_response(message, query);
    return response.has_value();
  });
  return error == 0 && response->answers == 0 ? ENOENT : error;
}

core::Result<OutsideClient> OutsideClient::create() {
  const std::string host = container::ipv4_text(kProbeLink.first + 1);
  const std::string client = container::ipv4_text(kProbeLink.first + 2);
  File space;
  core::Result<void> made;
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) != 0) {
      made = disk_failure("cannot create", "a network namespace");
      return;
    }
    space = File::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    // With an explicit hardware address, udev does not replace it.
    made = run_ip(
        fmt::format("link add client type veth peer name {} address fe:cd:00:00:00:01 netns {}\n"
                    "address add {}/{} dev client\nlink set client up\n",
                    kProbeInterface, ::getpid(), client, kProbeLink.prefix));
  }).join();
  TRY_VOID(made);
  OutsideClient outside(std::move(space));
  TRY_VOID(run_ip(fmt::format("address add {0}/{1} dev {2}\nlink set {2} up\n", host,
                              kProbeLink.prefix, kProbeInterface)));
  return outside;
}

OutsideClient::~OutsideClient() {
  // The kernel would remove the interface with the namespace, but only later.
  if (namespace_) (void)run_ip(fmt::format("link delete {}\n", kProbeInterface));
}

int OutsideClient::connect(std::uint16_t host_port) const {
  return connect_from(namespace_, kProbeLink.first + 1, host_port);
}

}  // namespace adapters::network
