#pragma once

#include <string>

#include "base/core/result.h"
#include "base/ports/timers.h"
#include "containers/ports/host_network.h"

namespace adapters::network {

/// Implements ports::HostNetwork::probe_address(). Blocks.
core::Result<std::string> probe_address(container::Ipv4 address);

/// Implements ports::HostNetwork::hold_address() and drop_address(). Blocks.
///
/// The address is added with a prefix length of 32, so it never becomes the source of the host's
/// own connections. This class uses netlink instead of `ip`, because a lifetime is relative: a
/// child process could deliver it arbitrarily late, even after the daemon has died.
class FloatingAddress {
 public:
  /// Only now() of `timers` is used.
  explicit FloatingAddress(const ports::Timers& timers) : timers_(timers) {}

  core::Result<void> hold(container::Ipv4 address, core::Time deadline);
  core::Result<void> drop(container::Ipv4 address);

 private:
  const ports::Timers& timers_;
  core::Time expires_{};   // Of the last renewal.
  core::Time acquired_{};  // When the address last went from absent to present.
  core::Time announced_{};
};

}  // namespace adapters::network
