#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/ports/ceph_host.h"

// The files of a Ceph cluster that Clouduler has set up. They are at Ceph's standard paths.

namespace adapters {

inline constexpr const char* kCephConfigFile = "/etc/ceph/ceph.conf";
inline constexpr const char* kCephAdminKeyring = "/etc/ceph/ceph.client.admin.keyring";
inline constexpr const char* kCephDriveKeyring = "/etc/ceph/ceph.client.clouduler.keyring";
inline constexpr const char* kCephDriveUser = "clouduler";
inline constexpr const char* kCephFileSystem = "cephfs";
inline constexpr const char* kCephDataFolder = "/var/lib/ceph";
/// In an OSD's folder. It has the OSD's UUID, and is written before anything else.
inline constexpr const char* kOsdMarker = "clouduler-uuid";
/// In a gateway's folder, once the gateway has started.
inline constexpr const char* kGatewayMarker = "done";

/// Stops containers and mounts at shutdown. `systemctl stop 'clouduler*'` must not match it.
inline constexpr const char* kShutdownUnit = "stop-clouduler.service";

/// Such as /var/lib/ceph/osd/ceph-0.
std::string ceph_daemon_folder(const std::string& kind, const std::string& id);

/// The IDs of the daemons of one kind that have a folder.
std::vector<std::string> ceph_daemon_ids(const std::string& kind);

/// The IDs of the OSDs that have a marker, by UUID.
std::map<std::string, std::string> marked_osds();

/// A new ceph.conf for the machine at `address`.
std::string ceph_config_text(const container::CephStep& step, const std::string& address);

/// Replaces the line with the monitors, and keeps the operator's changes to other lines.
std::string with_monitors(const std::string& config, const container::Words& monitors);

/// Sets `fsid` and `monitors`, or `obstacle` if Clouduler did not write this ceph.conf.
void read_ceph_config(const std::string& config, container::CephSetup& setup);

/// Replaces the address of this machine's daemons.
std::string with_own_address(const std::string& config, const std::string& address);

/// The drop-in for the systemd unit of one kind of daemon. An `existing` one keeps the operator's
/// changes.
std::string ceph_unit_override(const std::string& kind, const std::optional<std::string>& existing);

/// Everything except `address` and `has_drive`. Blocks.
core::Result<container::CephSetup> read_ceph_setup();

}  // namespace adapters
