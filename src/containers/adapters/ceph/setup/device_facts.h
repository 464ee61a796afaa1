#pragma once

#include <string>

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Inspects a block device or a file without writing to it. Blocks. `is_claimed`: the caller has
/// opened it exclusively.
container::DeviceFacts inspect_device(const std::string& device, bool is_claimed = false);

/// A link to the device that a reboot does not change, or else `device`, which has no links in it.
std::string stable_device_name(const std::string& device);

/// Why Ceph's systemd units could not open a file at that absolute path. Empty: they can.
std::string why_osd_cannot_open(const std::string& path);

}  // namespace adapters
