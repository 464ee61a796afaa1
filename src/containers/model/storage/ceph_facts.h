#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"

// The reports of a machine and of Ceph. These structs are sent between nodes, so only append
// fields.

namespace container {

inline constexpr std::uint16_t kCephMonitorPort = 3300;
inline constexpr std::uint16_t kCephFirstDaemonPort = 6800;
inline constexpr std::uint16_t kCephLastDaemonPort = 7300;
inline constexpr std::uint16_t kCephGatewayPort = 7480;

inline constexpr const char* kCephDrivePath = "/mnt/clouduler/ceph";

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
  std::vector<std::uint32_t> complete;  // The OSDs that lack none of its objects.
  bool operator==(const CephGroup&) const = default;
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
  bool operator==(const CephReport&) const = default;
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
