#pragma once

#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/state/instance_key.h"

namespace container {

enum class MountPhase : std::uint8_t {
  active,
  fencing,  // Its users are withdrawn, but the storage may still accept its writes.
  fenced,   // The storage rejects its writes.
};

/// A node's mount of a replicated drive. A mount without a row has these default values.
struct MountRow {
  std::string client = {};  // DriveStatus::client.
  MountPhase phase = MountPhase::active;
  core::Index version{};  // The entry that attached the mount, or that began its fence.
  bool operator==(const MountRow&) const = default;
};

// The commands that change a MountRow. `seen` is the version that the proposer saw.

/// The node uses the drive through this client from now on. changed_since: a run may still use the
/// previous mount.
struct AttachMount {
  core::Life life;
  std::string drive;
  std::string client;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const AttachMount&) const = default;
};

enum class FenceCause : std::uint8_t { stop_timeout, flush_timeout, mount_lost };

/// A node begins the fence of its own mount, which withdraws all users of the mount.
struct RequestFence {
  core::Life life;
  std::string drive;
  core::Index seen{};
  FenceCause cause = FenceCause::stop_timeout;
  core::WallMs at_ms = 0;
  bool operator==(const RequestFence&) const = default;
};

/// The leader begins the fence of a mount. Applies only while the node is marked unreachable by the
/// entry `flagged`.
struct BeginFence {
  core::Index lead{};
  core::NodeId node{};
  std::string drive;
  core::Index flagged{};
  core::WallMs at_ms = 0;
  bool operator==(const BeginFence&) const = default;
};

/// The storage has fenced the mount, in response to a request that followed the entry `seen`.
struct CompleteFence {
  core::Index lead{};
  core::NodeId node{};
  std::string drive;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const CompleteFence&) const = default;
};

/// Ends the claims that a leaving run has through fenced mounts. The run may still be running, so
/// it keeps its addresses and its other claims.
struct ReleaseFencedClaims {
  core::Index lead{};
  Run run;
  bool operator==(const ReleaseFencedClaims&) const = default;
};

}  // namespace container
