#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "containers/model/handover/handover.h"
#include "containers/model/quorum/fence.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// The floating IP is a lease. The holder gives the address a kernel lifetime that ends by its fence
// deadline, and renews it only with a proof of quorum whose committed entries it has applied. After
// a withdrawal is committed, no new proof can therefore renew the address.

/// Whether the node is directly connected to a subnet that contains the address.
bool is_on_link(const NodeRow& node, Ipv4 address);

/// The leader's next command about the floating IP. A silent holder is withdrawn after its fence
/// timeout, and is replaced after the handover wait of a writer without a grace period.
std::optional<Command> plan_floating_ip(const State& state, const Contacts& contacts,
                                        core::Time now, core::WallMs at_ms);

/// What a node does with the address in State::network.floating.
struct FloatingIpStep {
  enum class Kind : std::uint8_t {
    wait,     // The node is the holder but has no usable proof; the lifetime keeps running out.
    renew,    // Hold the address until `deadline`.
    drop,     // Remove any address that this process has added.
    release,  // Remove the address, whichever process added it, then propose ReleaseFloatingIp.
  };
  Kind kind = Kind::wait;
  core::Time deadline{};
  bool operator==(const FloatingIpStep&) const = default;
};

FloatingIpStep plan_floating_ip_step(const State& state, core::NodeId self, const Fence& fence);

/// The hardware address of the machine that keeps the holder from taking the floating IP; empty:
/// the holder has reported none.
std::string floating_ip_user(const State& state);

/// The message for such a conflict.
std::string floating_ip_conflict(Ipv4 address, const std::string& user);

/// The address that node `self` may take without an ARP probe; 0: none. `before` is the result for
/// the previous view. An address that the cluster already has is handed over without a probe, which
/// would delay the handover, and which a switch may answer for the failed holder.
Ipv4 checked_floating_ip(const State& state, core::NodeId self, Ipv4 before);

/// The address lifetime in seconds for a deadline that is `remaining` away; 0: too little time is
/// left. The kernel's timers can be late by an eighth of their duration.
std::uint32_t address_lifetime(core::Time remaining);

}  // namespace container
