#pragma once

#include <linux/netlink.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "containers/adapters/network/raw_packets.h"

namespace adapters::network {

inline std::size_t netlink_aligned(std::size_t size) {
  return (size + 3) / 4 * 4;
}

/// The value must be shorter than 64 KiB. With NLA_F_NESTED in `type`, it consists of attributes.
inline std::string netlink_attribute(int type, const std::string& value) {
  const nlattr header{.nla_len = static_cast<std::uint16_t>(sizeof(nlattr) + value.size()),
                      .nla_type = static_cast<std::uint16_t>(type)};
  std::string bytes = raw_bytes(header) + value;
  bytes.resize(netlink_aligned(bytes.size()));
  return bytes;
}

inline std::string netlink_request(std::uint16_t type, int flags, const std::string& body) {
  nlmsghdr header{};
  header.nlmsg_len = static_cast<std::uint32_t>(sizeof header + body.size());
  header.nlmsg_type = type;
  header.nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags);
  return raw_bytes(header) + body;
}

}  // namespace adapters::network
