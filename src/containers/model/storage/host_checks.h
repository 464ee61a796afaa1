#pragma once

#include <cstddef>
#include <string>

#include "containers/model/storage/ceph_facts.h"

// Whether a machine or a device is fit for the storage. A problem includes its remedy, and names
// no node.

namespace container {

enum class CephRole : std::uint8_t { client, member, gateway };

/// Why a machine cannot take that role in the Ceph cluster `fsid`. Empty: it can.
std::string setup_problem(const CephSetup& setup, const std::string& fsid, CephRole role);

struct HostFindings {
  Words problems;
  Words warnings;
};

/// For a machine that is to have `disks` disks in the Ceph cluster `fsid`.
HostFindings check_ceph_host(const HostSurvey& survey, const std::string& fsid, std::size_t disks);

/// Why the device must not be formatted for the OSD `uuid`. Empty: it is blank and unused, or it
/// already belongs to that OSD.
std::string device_problem(const std::string& device, const DeviceFacts& facts,
                           const std::string& uuid);

/// For the nodes that have HostInventory::is_drive_open.
std::string open_drive_warning(const Words& nodes);

}  // namespace container
