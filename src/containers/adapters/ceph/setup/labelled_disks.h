#pragma once

#include <map>
#include <string>

#include "containers/ports/ceph_host.h"

// Finds and wipes this machine's disks by their labels. All of these functions block.

namespace adapters {

/// `device` is a path, or the UUID of an OSD that exactly one block device has.
container::LabelledDisk find_labelled_disk(const std::string& device);

/// HostInventory::disks. Reads other devices only if an OSD's link does not lead to its disk.
std::map<std::string, container::LabelledDisk> find_own_disks();

/// The step wipe_disk. A file becomes all zeros.
core::Result<void> wipe_labelled_disk(const std::string& device, const std::string& uuid);

}  // namespace adapters
