#pragma once

#include <string>

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Inspects a block device or a file without writing to it. Blocks.
container::DeviceFacts inspect_device(const std::string& device);

/// Why Ceph's systemd units could not open a file at that absolute path. Empty: they can.
std::string why_osd_cannot_open(const std::string& path);

}  // namespace adapters
