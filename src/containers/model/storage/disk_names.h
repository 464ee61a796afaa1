#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/model/storage/ceph_facts.h"
#include "containers/model/storage/ceph_row.h"

// A disk is identified by the UUID in its label, because the kernel's names can change at any boot.

namespace container {

/// Whether the path means the same disk after a reboot or a change of the cables.
bool is_stable_name(const std::string& path);

/// The disk's name in messages: its OSD if Ceph has one. `report` may be null.
std::string disk_name(const CephReport* report, const CephDisk& disk);

/// Such as `/dev/sdc, serial number X1`.
std::string describe(const LabelledDisk& disk);

/// The disk's OSD, with its current name if the `survey` of its node has one. That may be null.
std::string describe(const CephReport& report, const CephDisk& disk, const HostSurvey* survey);

/// Fails if the device `name`, which now has the label `uuid`, was another of the member's disks at
/// setup. `remedy` names a safe way to select a disk.
core::Result<void> check_not_renamed(const CephMember& member, const CephReport* report,
                                     const std::string& name, const std::string& uuid,
                                     const std::string& remedy);

/// The disk that the operator means by `name`, which is `osd.N` or a device. An empty name selects
/// the only disk, or the only one that is down. `survey` has the device, or is null if the node did
/// not respond.
core::Result<CephDisk*> select_disk(CephMember& member, const CephReport& report,
                                    const std::string& node, const std::string& name,
                                    const HostSurvey* survey);

}  // namespace container
