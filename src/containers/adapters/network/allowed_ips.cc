#include "containers/adapters/network/allowed_ips.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <linux/genetlink.h>
#include <linux/wireguard.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/adapters/files/socket.h"
#include "base/core/encoding/hex.h"
#include "containers/adapters/network/netlink.h"

namespace adapters::network {
namespace {

using container::Ipv4;

// A netlink attribute has less than 64 KiB, and each address takes 28 bytes.
constexpr std::size_t kMaxAddressesPerRequest = 1000;
constexpr std::size_t kMaxControlResponseBytes = 8192;
constexpr std::chrono::seconds kSocketTimeout{5};

std::unexpected<core::Error> request_failed(const std::string& reason) {
  return core::fail(core::Errc::unavailable, "a request to WireGuard failed: " + reason);
}

/// The value at `offset`. Missing bytes are zero.
template <class T>
T value_at(const std::string& bytes, std::size_t offset) {
  T value{};
  if (offset < bytes.size()) bytes.copy(reinterpret_cast<char*>(&value), sizeof value, offset);
  return value;
}

core::Result<std::string> send_and_receive(const File& socket, const std::string& request) {
  const ssize_t sent = ::send(socket.fd(), request.data(), request.size(), MSG_NOSIGNAL);
  if (sent != static_cast<ssize_t>(request.size())) return request_failed(std::strerror(errno));
  std::string response(kMaxControlResponseBytes, '\0');
  const ssize_t received = ::recv(socket.fd(), response.data(), response.size(), 0);
  if (received <= 0) return request_failed(received == 0 ? "no response" : std::strerror(errno));
  response.resize(static_cast<std::size_t>(received));
  return response;
}

/// Returns the first response, which is the acknowledgement if the command returns no data.
core::Result<std::string> call_netlink(std::uint16_t family, std::uint8_t command,
                                       const std::string& attributes) {
  const std::string body =
      raw_bytes(genlmsghdr{.cmd = command, .version = 1, .reserved = 0}) + attributes;
  const File socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_GENERIC));
  set_socket_timeout(socket, kSocketTimeout);
  TRY(std::string response, send_and_receive(socket, netlink_request(family, NLM_F_ACK, body)));
  const bool is_status = value_at<nlmsghdr>(response, 0).nlmsg_type == NLMSG_ERROR;
  const int error = is_status ? -value_at<int>(response, sizeof(nlmsghdr)) : 0;
  if (error != 0) return request_failed(std::strerror(error));
  return response;
}

core::Result<void> add_in_userspace(const File& socket, const std::string& public_key,
                                    std::span<const Ipv4> addresses) {
  std::string request = fmt::format(
      "set=1\npublic_key={}\n",
      core::to_hex({reinterpret_cast<const unsigned char*>(public_key.data()), public_key.size()}));
  for (const Ipv4 address : addresses) {
    request += fmt::format("allowed_ip={}/32\n", container::ipv4_text(address));
  }
  TRY(const std::string response, send_and_receive(socket, request + "\n"));
  if (response.starts_with("errno=0\n")) return {};
  return request_failed(response.substr(0, response.find('\n')));
}

}  // namespace

core::Result<std::uint16_t> netlink_family(const std::string& name) {
  TRY(const std::string response,
      call_netlink(GENL_ID_CTRL, CTRL_CMD_GETFAMILY,
                   netlink_attribute(CTRL_ATTR_FAMILY_NAME, name + '\0')));
  for (std::size_t at = sizeof(nlmsghdr) + sizeof(genlmsghdr); at < response.size();) {
    const auto header = value_at<nlattr>(response, at);
    if (header.nla_type == CTRL_ATTR_FAMILY_ID)
      return value_at<std::uint16_t>(response, at + sizeof header);
    at += netlink_aligned(std::max<std::size_t>(header.nla_len, sizeof header));
  }
  return request_failed("the kernel returned no ID for the netlink family " + name);
}

std::string allowed_ips_attributes(const std::string& interface, const std::string& public_key,
                                   std::span<const Ipv4> addresses) {
  std::string list;
  for (const Ipv4 address : addresses) {
    list += netlink_attribute(
        NLA_F_NESTED, netlink_attribute(WGALLOWEDIP_A_FAMILY, raw_bytes(std::uint16_t{AF_INET})) +
                          netlink_attribute(WGALLOWEDIP_A_IPADDR, raw_bytes(htonl(address))) +
                          netlink_attribute(WGALLOWEDIP_A_CIDR_MASK, raw_bytes(std::uint8_t{32})));
  }
  const std::string peer = netlink_attribute(WGPEER_A_PUBLIC_KEY, public_key) +
                           netlink_attribute(NLA_F_NESTED | WGPEER_A_ALLOWEDIPS, list);
  return netlink_attribute(WGDEVICE_A_IFNAME, interface + '\0') +
         netlink_attribute(NLA_F_NESTED | WGDEVICE_A_PEERS, netlink_attribute(NLA_F_NESTED, peer));
}

core::Result<void> add_allowed_ips(const std::string& interface, const std::string& public_key,
                                   std::span<const Ipv4> addresses) {
  while (!addresses.empty()) {
    const auto part = addresses.first(std::min(addresses.size(), kMaxAddressesPerRequest));
    addresses = addresses.subspan(part.size());
    // Only wireguard-go has this socket.
    const std::string control = fmt::format("/var/run/wireguard/{}.sock", interface);
    if (const File socket = connect_unix_socket(control, kSocketTimeout)) {
      TRY_VOID(add_in_userspace(socket, public_key, part));
      continue;
    }
    TRY(const std::uint16_t family, netlink_family(WG_GENL_NAME));
    TRY_VOID(call_netlink(family, WG_CMD_SET_DEVICE,
                          allowed_ips_attributes(interface, public_key, part)));
  }
  return {};
}

}  // namespace adapters::network
