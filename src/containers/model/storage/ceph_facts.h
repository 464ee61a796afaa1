#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"

// The reports of a machine and of Ceph. These structs are sent between nodes, so only append
// fields. Release 0.4 rejects those beyond `kFieldsAtFirst` unless they are empty.

namespace container {

inline constexpr std::uint16_t kCephMonitorPort = 3300;
inline constexpr std::uint16_t kCephFirstDaemonPort = 6800;
inline constexpr std::uint16_t kCephLastDaemonPort = 7300;
inline constexpr std::uint16_t kCephGatewayPort = 7480;

inline constexpr const char* kCephDrivePath = "/mnt/clouduler/ceph";

/// The name that `wipefs` and udev have for the label of an OSD.
inline constexpr const char* kOsdSignature = "ceph_bluestore";

/// Ceph's files on one machine.
struct CephSetup {
  std::string address;    // This node's IP address.
  std::string obstacle;   // Why the machine cannot use the storage, with the remedy. Empty: it can.
  Words missing;          // Packages.
  std::string fsid;       // Of the ceph.conf that Clouduler wrote. Empty: there is none.
  Words monitors;         // The addresses in that file.
  bool has_keys = false;  // The administrator's keyring is there.
  std::string monitor;    // The name of this machine's monitor. Empty: there is none.
  Words disks;            // The UUIDs of the OSDs that Clouduler has begun to create.
  bool has_gateway = false;
  bool has_drive = false;
  bool operator==(const CephSetup&) const = default;
};

struct DeviceFacts {
  std::string problem;  // Why it cannot be inspected or can never be used, with the remedy.
  std::string path;     // CephDisk::path.
  std::uint64_t bytes = 0;
  bool is_file = false;
  bool is_sparse = false;
  Words signatures;      // Such as ext4 or gpt. A file that is not blank has at least one.
  std::string osd_uuid;  // From a BlueStore label.
  std::string user;      // Completes "is in use by". Empty: nothing uses it.
  bool operator==(const DeviceFacts&) const = default;
};

struct SurveyRequest {
  Words devices = {};
  Words peers = {};  // Addresses whose Ceph ports are to be tried.
  bool operator==(const SurveyRequest&) const = default;
};

/// A device with the label of an OSD, as it is now.
struct LabelledDisk {
  std::string uuid = {};  // Of the OSD. Empty: the device has no label.
  std::string fsid = {};  // Empty: the label is corrupt, or the formatting was interrupted.
  std::string name = {};  // The kernel's, which can change at any boot.
  std::string path = {};  // A name that a reboot does not change, or else `name`.
  std::string serial = {};
  bool is_linked = true;  // The OSD's link `block` leads to it.
  bool operator==(const LabelledDisk&) const = default;
};

struct InventoryRequest {
  std::string device = {};  // A path or an OSD's UUID, for HostInventory::requested.
  bool checks_clients = false;
  bool operator==(const InventoryRequest&) const = default;
};

struct HostInventory {
  /// Of this machine's OSDs, by UUID. A disk is left out if it is missing or cannot be read.
  std::map<std::string, LabelledDisk> disks = {};
  LabelledDisk requested = {};
  bool is_drive_open = false;  // Every local user can enter the drive's mount.
  // With `checks_clients`:
  bool has_aes256k = false;  // Its Ceph creates keys of that type.
  std::uint32_t kernel_major = 0;
  bool has_kernel_client = true;
  bool has_fuse_client = true;
  bool operator==(const HostInventory&) const = default;
};

/// The inputs of the checks that a machine must pass before it gets Ceph or a disk.
struct HostSurvey {
  CephSetup setup;
  std::uint32_t ceph_major = 0;  // 0: unknown.
  std::uint64_t memory_bytes = 0;
  std::uint32_t free_percent = 0;  // Of the file system with Ceph's own files.
  bool is_clock_synchronized = false;
  std::int64_t clock_offset_ms = 0;  // From the node that asked, which fills this in.
  std::vector<std::uint16_t> busy_ports;
  Words blocked;  // ADDRESS:PORT of the peers that a firewall blocks.
  std::map<std::string, DeviceFacts> devices;
  /// The node that asked fills this in. None: the machine runs release 0.4.
  std::optional<HostInventory> inventory;
  static constexpr std::size_t kFieldsAtFirst = 9;
};

struct CephOsd {
  std::uint32_t id = 0;
  std::string uuid;
  std::string host;  // In the CRUSH map.
  bool is_up = false;
  std::uint64_t up_from = 0;  // The epoch of the OSD map in which it last came up.
  bool has_weight = false;
  std::uint64_t total_bytes = 0;  // 0 while it is down.
  std::uint64_t used_bytes = 0;
  bool operator==(const CephOsd&) const = default;
};

/// A placement group.
struct CephGroup {
  bool is_active = false;
  std::uint64_t epoch = 0;  // Of the OSD map on which these facts are based.
  std::vector<std::uint32_t> acting;
  std::vector<std::uint32_t> complete;  // The OSDs that have all its objects, undamaged.
  bool operator==(const CephGroup&) const = default;
};

/// One of Ceph's health checks that fails.
struct CephCheck {
  std::string code;  // Such as MDS_DAMAGE.
  bool is_error = false;
  bool operator==(const CephCheck&) const = default;
};

/// A placement group whose copies differ.
struct InconsistentGroup {
  enum class Need : std::uint8_t {
    wait,    // Ceph is checking it, or its details were not read.
    scrub,   // Ceph no longer has the details.
    repair,  // Checksums identify a good copy of each object.
    review,  // They do not, or a repair has failed.
  };
  std::string id;
  Need need = Need::wait;
  bool operator==(const InconsistentGroup&) const = default;
};

enum class ReportScope : std::uint8_t {
  all,
  maps,  // Needs only the monitors, so it is quick during a failover.
};

struct CephReport {
  Words monitors;
  Words quorum;
  std::string active_metadata_server;  // Empty: none is active.
  Words standby_metadata_servers;
  std::vector<CephOsd> osds;
  bool has_statistics = false;  // False: no manager responded, so there are no groups or sizes.
  std::vector<CephGroup> groups;
  bool is_rebuilding = false;
  std::uint64_t object_copies = 0;
  std::uint64_t copies_to_rebuild = 0;  // Missing or misplaced.
  Words unsafe_pools;                   // They keep too few copies, or accept writes with one.
  Words health;                         // Ceph's own warnings.
  bool is_full = false;                 // A disk is so full that Ceph refuses writes.
  std::vector<CephCheck> checks;
  std::vector<InconsistentGroup> inconsistent;
  std::optional<std::uint32_t> reconnect_timeout_sec;  // Of the metadata servers.
  // An operator's settings that Ceph reports as mere warnings, or not at all:
  bool is_paused = false;
  bool keeps_osds_up = false;  // The flag `nodown`: an OSD that is shown as up may be dead.
  Words strict_pools;          // They stop when they lose any copy.
  bool operator==(const CephReport&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 13;
};

inline const CephOsd* find_osd(const CephReport& report, const std::string& uuid) {
  const auto found = std::ranges::find(report.osds, uuid, &CephOsd::uuid);
  return found == report.osds.end() ? nullptr : &*found;
}

struct BucketKeys {
  std::string access_key;
  std::string secret_key;
};

}  // namespace container
