#pragma once

#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/network/network_state.h"

namespace container {

// The commands of the cluster network. state/command.h describes the conventions.

/// changed_since: the settings' version is no longer `seen`. invalid: check(settings) says why.
struct SetNetworkSettings {
  NetworkSettings settings;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const SetNetworkSettings&) const = default;
};

/// Creates a standalone network, which stacks can name as external. redundant: the same standalone
/// network exists. exists: another network has the name. invalid: see networks_after_create().
struct CreateNetwork {
  std::string name;
  bool is_internal = false;
  core::WallMs at_ms = 0;
  bool operator==(const CreateNetwork&) const = default;
};

/// not_found: there is no standalone network of that name. invalid: a stack uses the network.
struct RemoveNetwork {
  std::string name;
  core::WallMs at_ms = 0;
  bool operator==(const RemoveNetwork&) const = default;
};

/// Takes a node's instances out of load balancing, or puts them back. Nothing is rescheduled.
struct SetSuspect {
  core::Index lead{};
  core::NodeId node{};
  bool is_suspect = false;
  bool operator==(const SetSuspect&) const = default;
};

/// Tells the holder to stop renewing the floating IP and to release it. In these three commands,
/// `seen` is FloatingIpRow::version.
struct WithdrawFloatingIp {
  core::Index lead{};
  core::Index seen{};
  bool operator==(const WithdrawFloatingIp&) const = default;
};

/// The holder has applied the withdrawal and removed the address from its interface.
struct ReleaseFloatingIp {
  core::Life life;
  core::Index seen{};
  bool operator==(const ReleaseFloatingIp&) const = default;
};

/// Makes `node` the holder; 0 means no node. If there is a withdrawn holder, the leader vouches
/// that the address has expired there. changed_since: the holder has not been withdrawn.
struct GrantFloatingIp {
  core::Index lead{};
  core::Index seen{};
  core::NodeId node{};
  core::WallMs at_ms = 0;
  bool operator==(const GrantFloatingIp&) const = default;
};

}  // namespace container
