#include "containers/adapters/network/floating_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <vector>

#include "base/adapters/files/socket.h"
#include "containers/adapters/network/host_check.h"

namespace adapters::network {
namespace {

using container::Ipv4;
using container::ipv4_text;
using std::chrono::seconds;

// Announcements can be lost, so they are frequent at first and never stop.
constexpr core::Time kFirstAnnouncements = seconds(1);
constexpr core::Time kAnnouncementInterval = seconds(2);

// Shorter than RFC 5227 asks, which allows for switches that have just enabled the port.
constexpr int kProbes = 3;
constexpr std::chrono::milliseconds kProbeWait{200};

struct AddressRequest {
  nlmsghdr header;
  ifaddrmsg message;
  rtattr local_header;
  std::uint32_t local;
  rtattr lifetime_header;
  ifa_cacheinfo lifetime;
};

/// Sends RTM_NEWADDR or RTM_DELADDR. Returns an errno.
int change_address(const File& socket, std::uint16_t type, unsigned interface, Ipv4 address,
                   std::uint32_t lifetime) {
  AddressRequest request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = type;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
  if (type == RTM_NEWADDR) request.header.nlmsg_flags |= NLM_F_CREATE | NLM_F_REPLACE;
  request.message.ifa_family = AF_INET;
  request.message.ifa_prefixlen = 32;
  request.message.ifa_index = interface;
  request.local_header = {RTA_LENGTH(sizeof request.local), IFA_LOCAL};
  request.local = htonl(address);
  request.lifetime_header = {RTA_LENGTH(sizeof request.lifetime), IFA_CACHEINFO};
  request.lifetime.ifa_prefered = lifetime;
  request.lifetime.ifa_valid = lifetime;
  struct {
    nlmsghdr header;
    nlmsgerr result;
  } reply{};
  if (::send(socket.fd(), &request, sizeof request, 0) < 0 ||
      ::recv(socket.fd(), &reply, sizeof reply, 0) < 0) {
    return errno;
  }
  return -reply.result.error;
}

File route_socket() {
  return File(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE));
}

/// The interface of the most specific on-link route to the address; empty: none.
std::string interface_for(Ipv4 address) {
  KernelRoute best{"", {.destination = {0, 0}}};
  for (const KernelRoute& one : read_routes()) {
    const container::Subnet& subnet = one.route.destination;
    if (one.route.is_on_link && subnet.contains(address) &&
        subnet.prefix > best.route.destination.prefix)
      best = one;
  }
  return best.interface;
}

std::unexpected<core::Error> not_connected(Ipv4 address) {
  return core::fail(
      core::Errc::unavailable,
      fmt::format("no interface is connected to the subnet of {}", ipv4_text(address)));
}

using HardwareAddress = std::array<unsigned char, ETH_ALEN>;

/// None: the interface does not use ARP.
std::optional<HardwareAddress> ethernet_address(const std::string& interface) {
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(route_socket().fd(), SIOCGIFHWADDR, &request) != 0 ||
      request.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
    return std::nullopt;
  }
  HardwareAddress address{};
  std::memcpy(address.data(), request.ifr_hwaddr.sa_data, ETH_ALEN);
  return address;
}

File arp_socket() {
  return File(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

sockaddr_ll arp_broadcast(const std::string& interface) {
  sockaddr_ll to{};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(ETH_P_ARP);
  to.sll_ifindex = static_cast<int>(::if_nametoindex(interface.c_str()));
  to.sll_halen = ETH_ALEN;
  std::memset(to.sll_addr, 0xff, ETH_ALEN);
  return to;
}

/// In RFC 5227, the sender of a probe is 0, and that of an announcement is the target.
bool send_arp(const File& socket, const sockaddr_ll& to, const HardwareAddress& own, Ipv4 sender,
              Ipv4 target) {
  const std::array<std::uint32_t, 2> bytes{htonl(sender), htonl(target)};
  ether_arp packet{};
  packet.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof(Ipv4),
                   htons(ARPOP_REQUEST)};
  std::memcpy(packet.arp_sha, own.data(), ETH_ALEN);
  std::memcpy(packet.arp_spa, &bytes.front(), sizeof(Ipv4));
  std::memcpy(packet.arp_tpa, &bytes.back(), sizeof(Ipv4));
  return ::sendto(socket.fd(), &packet, sizeof packet, 0, reinterpret_cast<const sockaddr*>(&to),
                  sizeof to) >= 0;
}

/// Broadcasts a gratuitous ARP request, which updates the neighbors' caches.
void announce(const std::string& interface, Ipv4 address) {
  if (const auto own = ethernet_address(interface)) {
    (void)send_arp(arp_socket(), arp_broadcast(interface), *own, address, address);
  }
}

/// Waits kProbeWait for an ARP packet from `address`. Returns the sender's hardware address.
std::optional<HardwareAddress> await_arp(const File& socket, Ipv4 address) {
  const std::uint32_t bytes = htonl(address);
  const auto deadline = std::chrono::steady_clock::now() + kProbeWait;
  while (await_socket(socket, POLLIN, deadline)) {
    ether_arp packet{};
    if (::recv(socket.fd(), &packet, sizeof packet, 0) != static_cast<ssize_t>(sizeof packet) ||
        std::memcmp(packet.arp_spa, &bytes, sizeof bytes) != 0) {
      continue;
    }
    HardwareAddress sender{};
    std::memcpy(sender.data(), packet.arp_sha, ETH_ALEN);
    return sender;
  }
  return std::nullopt;
}

std::string hardware_text(const HardwareAddress& address) {
  return fmt::format("{:02x}", fmt::join(address, ":"));
}

/// An interface of this host that has the address.
struct Assignment {
  std::string interface;
  bool is_floating = false;  // It has the prefix length that hold() uses.
};

core::Result<std::vector<Assignment>> assignments_of(Ipv4 address) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot list this host's addresses: {}", std::strerror(errno)));
  }
  const auto ipv4_of = [](const sockaddr* one) {
    return ntohl(reinterpret_cast<const sockaddr_in*>(one)->sin_addr.s_addr);
  };
  std::vector<Assignment> found;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if (ipv4_of(one->ifa_addr) != address) continue;
    found.push_back({one->ifa_name, ipv4_of(one->ifa_netmask) == ~Ipv4{0}});
  }
  ::freeifaddrs(all);
  return found;
}

}  // namespace

core::Result<std::string> probe_address(Ipv4 address) {
  const std::string interface = interface_for(address);
  if (interface.empty()) return not_connected(address);
  const std::optional<HardwareAddress> own = ethernet_address(interface);
  if (!own) return "";
  TRY(const std::vector<Assignment> assigned, assignments_of(address));
  if (!assigned.empty()) {
    return std::ranges::all_of(assigned, &Assignment::is_floating) ? "" : hardware_text(*own);
  }
  const File socket = arp_socket();
  const sockaddr_ll link = arp_broadcast(interface);
  const bool is_bound =
      ::bind(socket.fd(), reinterpret_cast<const sockaddr*>(&link), sizeof link) == 0;
  for (int probe = 0; probe < kProbes; ++probe) {
    if (!is_bound || !send_arp(socket, link, *own, 0, address)) {
      return core::fail(core::Errc::unavailable,
                        fmt::format("cannot send an ARP probe for {} on {}: {}", ipv4_text(address),
                                    interface, std::strerror(errno)));
    }
    if (const auto user = await_arp(socket, address)) return hardware_text(*user);
  }
  return "";
}

core::Result<void> FloatingAddress::hold(Ipv4 address, core::Time deadline) {
  const std::string interface = interface_for(address);
  if (interface.empty()) return not_connected(address);
  const unsigned index = ::if_nametoindex(interface.c_str());
  const File socket = route_socket();
  const core::Time began = timers_.now();
  const std::uint32_t lifetime = container::address_lifetime(deadline - began);
  if (lifetime == 0) return core::fail(core::Errc::fenced, "the fence deadline is too close");
  // The kernel counts whole seconds, so more frequent renewals would gain little.
  const bool is_fresh =
      began + seconds(lifetime) - expires_ < std::chrono::milliseconds(200) && expires_ <= deadline;
  if (!is_fresh) {
    if (const int error = change_address(socket, RTM_NEWADDR, index, address, lifetime);
        error != 0) {
      return core::fail(core::Errc::unavailable,
                        fmt::format("cannot add {} to {}: {}", ipv4_text(address), interface,
                                    std::strerror(error)));
    }
    if (began > expires_) acquired_ = began;
    expires_ = timers_.now() + seconds(lifetime);
  }
  if (expires_ > deadline) {  // This thread was paused, or the kernel was slow.
    TRY_VOID(drop(address));
    return core::fail(core::Errc::fenced, "the renewal took too long");
  }
  if (began - acquired_ < kFirstAnnouncements || began - announced_ >= kAnnouncementInterval) {
    announce(interface, address);
    announced_ = began;
  }
  return {};
}

core::Result<void> FloatingAddress::drop(Ipv4 address) {
  expires_ = {};
  TRY(const std::vector<Assignment> assigned, assignments_of(address));
  for (const Assignment& one : assigned) {
    if (!one.is_floating) continue;
    const int error = change_address(route_socket(), RTM_DELADDR,
                                     ::if_nametoindex(one.interface.c_str()), address, 0);
    if (error == 0 || error == EADDRNOTAVAIL) continue;  // The latter: it has just expired.
    return core::fail(
        core::Errc::unavailable,
        fmt::format("cannot remove {}: {}", ipv4_text(address), std::strerror(error)));
  }
  return {};
}

}  // namespace adapters::network
