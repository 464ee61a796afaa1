#include "containers/adapters/network/floating_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/host_check.h"

namespace adapters::network {
namespace {

using container::Ipv4;
using container::ipv4_text;
using std::chrono::seconds;

// Announcements can be lost, so they are frequent at first and never stop.
constexpr core::Time kFirstAnnouncements = seconds(1);
constexpr core::Time kAnnouncementInterval = seconds(2);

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

/// Broadcasts a gratuitous ARP request (RFC 5227), which updates the neighbors' caches.
void announce(const std::string& interface, Ipv4 address) {
  const File socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  ifreq hardware{};
  interface.copy(hardware.ifr_name, IFNAMSIZ - 1);
  if (::ioctl(socket.fd(), SIOCGIFHWADDR, &hardware) != 0 ||
      hardware.ifr_hwaddr.sa_family != ARPHRD_ETHER)
    return;
  const std::uint32_t bytes = htonl(address);
  ether_arp packet{};
  packet.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof bytes,
                   htons(ARPOP_REQUEST)};
  std::memcpy(packet.arp_sha, hardware.ifr_hwaddr.sa_data, ETH_ALEN);
  std::memcpy(packet.arp_spa, &bytes, sizeof bytes);
  std::memcpy(packet.arp_tpa, &bytes, sizeof bytes);
  sockaddr_ll to{};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(ETH_P_ARP);
  to.sll_ifindex = static_cast<int>(::if_nametoindex(interface.c_str()));
  to.sll_halen = ETH_ALEN;
  std::memset(to.sll_addr, 0xff, ETH_ALEN);
  (void)::sendto(socket.fd(), &packet, sizeof packet, 0, reinterpret_cast<sockaddr*>(&to),
                 sizeof to);
}

}  // namespace

core::Result<void> FloatingAddress::hold(Ipv4 address, core::Time deadline) {
  const std::string interface = interface_for(address);
  if (interface.empty()) {
    return core::fail(
        core::Errc::unavailable,
        fmt::format("no interface is connected to the subnet of {}", ipv4_text(address)));
  }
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
  ifaddrs* all = nullptr;
  int error = ::getifaddrs(&all) == 0 ? 0 : errno;
  const auto ipv4_of = [](const sockaddr* one) {
    return ntohl(reinterpret_cast<const sockaddr_in*>(one)->sin_addr.s_addr);
  };
  for (const ifaddrs* one = all; one != nullptr && error == 0; one = one->ifa_next) {
    const bool is_it = one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET &&
                       ipv4_of(one->ifa_addr) == address && ipv4_of(one->ifa_netmask) == ~Ipv4{0};
    if (is_it)
      error =
          change_address(route_socket(), RTM_DELADDR, ::if_nametoindex(one->ifa_name), address, 0);
    if (error == EADDRNOTAVAIL) error = 0;  // It has just expired.
  }
  ::freeifaddrs(all);
  if (error == 0) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot remove {}: {}", ipv4_text(address), std::strerror(error)));
}

}  // namespace adapters::network
