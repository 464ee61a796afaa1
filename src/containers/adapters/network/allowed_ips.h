#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "base/core/result.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

/// Gives addresses to a WireGuard peer of an interface in the calling thread's namespace. The peer
/// keeps its other addresses, and is created if necessary. Other peers lose these addresses.
///
/// `wg` before version 1.0.20250521 can only replace all addresses of a peer, which drops the
/// peer's packets for a moment. This function therefore calls wireguard-go or the kernel directly.
/// `public_key` has the key's 32 bytes.
core::Result<void> add_allowed_ips(const std::string& interface, const std::string& public_key,
                                   std::span<const container::Ipv4> addresses);

/// The attributes of the kernel's WG_CMD_SET_DEVICE request for add_allowed_ips().
std::string allowed_ips_attributes(const std::string& interface, const std::string& public_key,
                                   std::span<const container::Ipv4> addresses);

/// The ID of a generic netlink family.
core::Result<std::uint16_t> netlink_family(const std::string& name);

}  // namespace adapters::network
