#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace container {

/// The result of a node's latest probe of a drive. Sent between nodes: the numbers stay.
enum class DriveState : std::uint8_t {
  unmounted,  // Missing, or the mount returns errors.
  mounted,
  full,  // Responds, but has no free space.
  hung,  // The probe has not returned in time, or the first one has not returned yet.
};

/// One configured drive on one node. Sent between nodes: fields are only ever appended.
struct DriveStatus {
  DriveState state = DriveState::unmounted;
  bool is_replicated = false;
  bool is_managed = false;  // Clouduler mounts it.
  /// The identity by which the storage can fence a managed mount; empty: there is no such mount.
  /// Every new mount has a new one.
  std::string client = {};
  /// The drive's ID at the last successful probe, and the time since then. Both survive a restart
  /// of the daemon. A probe that finds a later cluster generation does not update them.
  std::string id = {};
  std::optional<std::uint64_t> silent_ms = std::nullopt;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;  // 0: unknown.
  std::string problem = {};       // With the remedy, without the drive's name. Empty: none.
  bool operator==(const DriveStatus&) const = default;

  bool responds() const { return state == DriveState::mounted || state == DriveState::full; }
};

using DriveStatuses = std::map<std::string, DriveStatus>;  // By name.

}  // namespace container
