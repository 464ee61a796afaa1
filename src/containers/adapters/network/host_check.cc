#include "containers/adapters/network/host_check.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netdb.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <thread>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/firewall.h"

namespace adapters::network {
namespace {

struct Tool {
  const char* program;
  const char* package;
};
constexpr Tool kTools[] = {
    {"ip", "iproute2"}, {"nft", "nftables"}, {"wg", "wireguard-tools"}, {"conntrack", "conntrack"}};

/// A plan whose rules use every nftables feature that real plans use.
container::NetworkPlan sample_plan() {
  const container::Subnet subnet{container::make_ipv4(192, 0, 2, 0), 24};
  const std::vector<container::Ipv4> backends{subnet.first + 17, subnet.first + 18};
  container::NetworkPlan plan;
  plan.subnets = {subnet};
  plan.networks = {{subnet, backends}};
  plan.virtual_ips = {{subnet.first + 16, backends}};
  plan.ingress = {{.is_udp = false,
                   .published = 80,
                   .target = 80,
                   .backends = backends,
                   .direct = {backends.front()}}};
  return plan;
}

/// Moves the calling thread into a new namespace for good.
std::string try_kernel() {
  if (::unshare(CLONE_NEWNET) != 0) {
    return fmt::format("the daemon cannot create a network namespace ({}); run it as root",
                       std::strerror(errno));
  }
  const container::NetworkPlan plan = sample_plan();
  for (const std::string& script : {router_rules(plan), host_rules(plan.subnets, plan.ingress)}) {
    if (const auto loaded = load_rules(script); !loaded) {
      return fmt::format("the kernel or nft lacks a required nftables feature ({})",
                         loaded.error().context);
    }
  }
  if (run_ip("link add probe type wireguard\n")) return "";
  if (!has_tool("wireguard-go")) {
    return "the kernel has no WireGuard and wireguard-go is not installed; install the package "
           "wireguard-go";
  }
  if (::access("/dev/net/tun", R_OK | W_OK) != 0) {
    return "the kernel has no WireGuard and /dev/net/tun is unavailable; load the wireguard or tun "
           "module";
  }
  return "";
}

using AddressInfo = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

AddressInfo look_up(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), "9", &hints, &found) != 0) found = nullptr;
  return {found, ::freeaddrinfo};
}

}  // namespace

std::string find_missing_support() {
  Words programs;
  Words packages;
  for (const Tool& tool : kTools) {
    if (has_tool(tool.program)) continue;
    programs.emplace_back(tool.program);
    packages.emplace_back(tool.package);
  }
  if (!programs.empty()) {
    return fmt::format("required programs are missing ({}); install the packages {}",
                       fmt::join(programs, ", "), fmt::join(packages, " "));
  }
  std::string missing;
  std::thread([&missing] { missing = try_kernel(); }).join();
  return missing;
}

std::optional<bool> shares_namespace_with(const std::string& docker_socket) {
  const File socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  docker_socket.copy(address.sun_path, sizeof address.sun_path - 1);
  ucred peer{};
  socklen_t length = sizeof peer;
  if (::connect(socket.fd(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      ::getsockopt(socket.fd(), SOL_SOCKET, SO_PEERCRED, &peer, &length) != 0) {
    return std::nullopt;
  }
  struct stat own {};
  struct stat other {};
  return ::stat("/proc/thread-self/ns/net", &own) == 0 &&
         ::stat(fmt::format("/proc/{}/ns/net", peer.pid).c_str(), &other) == 0 &&
         own.st_ino == other.st_ino;
}

std::vector<KernelRoute> parse_routes(const std::string& table) {
  constexpr std::uint32_t kWidestPrefix = 8;
  // The columns hold the bytes of an address as one number in the host's byte order.
  const auto address = [](const std::string& hex) {
    return ntohl(static_cast<std::uint32_t>(std::strtoul(hex.c_str(), nullptr, 16)));
  };
  std::vector<KernelRoute> routes;
  for (const std::string& line : split_words(table, "\n")) {
    const Words fields = split_words(line);  // Interface, destination, gateway, 4 others, mask.
    if (fields.size() < 8 || fields[0] == "Iface") continue;
    const container::Subnet destination{
        address(fields[1]), static_cast<std::uint32_t>(std::popcount(address(fields[7])))};
    const bool is_ours = fields[0].starts_with(container::kBridgePrefix) ||
                         fields[0].starts_with(container::kNamedBridgePrefix) ||
                         fields[0] == container::kUplinkOnHost ||
                         fields[0] == container::kProbeInterface;
    if (is_ours || destination.prefix < kWidestPrefix || !destination.is_valid()) continue;
    const bool is_on_link = address(fields[2]) == 0 && fields[0] != "*";
    routes.push_back({fields[0], {.destination = destination, .is_on_link = is_on_link}});
  }
  return routes;
}

std::vector<KernelRoute> read_routes() {
  return parse_routes(read_text_file("/proc/thread-self/net/route"));
}

container::ResolverSettings parse_resolv_conf(const std::string& text) {
  container::ResolverSettings settings;
  for (const std::string& line : split_words(text, "\r\n")) {
    const Words words = split_words(line.substr(0, line.find_first_of("#;")));
    if (words.empty()) continue;
    if (words[0] == "search" || words[0] == "domain")
      settings.search.assign(words.begin() + 1, words.end());
    if (words[0] == "nameserver" && words.size() > 1) settings.servers.push_back(words[1]);
    if (words[0] == "options")
      settings.options.insert(settings.options.end(), words.begin() + 1, words.end());
  }
  return settings;
}

std::optional<std::string> resolve_host(const std::string& host) {
  const AddressInfo found = look_up(host, 0);
  std::array<char, NI_MAXHOST> text{};
  if (!found || ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr,
                              0, NI_NUMERICHOST) != 0) {
    return std::nullopt;
  }
  return text.data();
}

std::uint32_t route_mtu(const std::string& address) {
  const AddressInfo found = look_up(address, AI_NUMERICHOST);
  if (!found) return 0;
  const File socket(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const bool is_ipv6 = found->ai_family == AF_INET6;
  int mtu = 0;
  socklen_t length = sizeof mtu;
  const bool is_known = ::connect(socket.fd(), found->ai_addr, found->ai_addrlen) == 0 &&
                        ::getsockopt(socket.fd(), is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP,
                                     is_ipv6 ? IPV6_MTU : IP_MTU, &mtu, &length) == 0;
  return is_known ? static_cast<std::uint32_t>(mtu) : 0;
}

}  // namespace adapters::network
