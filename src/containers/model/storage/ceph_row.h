#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

// The command log's record of the Ceph cluster that `clouduler storage` sets up. It has no keys,
// and Ceph runs without it. The numbers of the enums are stored.

namespace container {

/// The drive that every node gets.
inline constexpr const char* kCephDrive = "ceph";

/// Each host runs a monitor, and more monitors make every change of Ceph's maps slower.
inline constexpr std::size_t kMaxCephHosts = 9;
inline constexpr std::size_t kMaxDisksPerHost = 12;
inline constexpr std::size_t kCephCopies = 3;
/// Ceph accepts no write with fewer copies.
inline constexpr std::size_t kMinCephCopies = 2;

enum class CephPhase : std::uint8_t { adding, active, removing };
enum class CephDaemon : std::uint8_t { monitor, manager, disks, metadata_server, gateway };
enum class CephGateways : std::uint8_t { off, requested, on };

/// The setup goes through these stages in order.
enum class CephStage : std::uint8_t {
  planned,
  founded,  // The first monitor runs, and the keys exist.
  has_file_system,
  ready,  // All hosts have mounted the drive, and it has become the default.
};

struct CephDisk {
  std::string uuid;    // Of its OSD. Chosen before the device is formatted.
  std::string device;  // As the operator named it at setup. It may mean another device now.
  std::string path;    // A name of the same device that a reboot does not change, if it has one.
  CephPhase phase = CephPhase::adding;
  bool operator==(const CephDisk&) const = default;
};

/// A machine that runs a monitor, a manager, a metadata server and an OSD for each disk.
struct CephMember {
  std::string address;
  CephPhase phase = CephPhase::adding;
  std::vector<CephDisk> disks = {};
  bool operator==(const CephMember&) const = default;
};

struct CephRestart {
  std::string node;
  CephDaemon daemon = CephDaemon::monitor;
  bool operator==(const CephRestart&) const = default;
};

struct CephRow {
  core::Index version{};  // The entry that changed it last.
  std::string fsid;       // Empty: the cluster has no storage of its own.
  std::string founder;    // The node that creates the keys and the first monitor.
  CephStage stage = CephStage::planned;
  /// By node name, so that a member outlives its node and a node that joins again keeps its disks.
  std::map<std::string, CephMember> members;
  CephGateways gateways = CephGateways::off;
  std::vector<CephRestart> restarts;  // Only the first may be under way.
  std::vector<std::string> warnings;
  bool operator==(const CephRow&) const = default;

  bool exists() const { return !fsid.empty(); }
};

/// Replaces the row. changed_since: `row.version` is not the current one. redundant: it is current,
/// and nothing differs.
struct SetCeph {
  CephRow row;
  std::string event;  // A sentence for the event list, or empty.
  core::WallMs at_ms = 0;
  bool operator==(const SetCeph&) const = default;
};

}  // namespace container
