#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/adapters/files/file.h"

namespace adapters {

inline constexpr std::size_t kOsdLabelBytes = 4096;
/// Ceph 19 and later also write copies, and an OSD starts from any of them.
inline constexpr std::array<std::uint64_t, 5> kOsdLabelOffsets{0, 1ULL << 30, 10ULL << 30,
                                                               100ULL << 30, 1000ULL << 30};

/// The label that BlueStore writes to a device.
struct OsdLabel {
  std::string uuid = {};  // Empty: there is no label.
  std::string fsid = {};  // Empty: the label does not name its cluster.
  bool is_copy = false;   // The device does not begin with a label.
};

/// Returns the first label of the device. Blocks.
core::Result<OsdLabel> read_osd_label(const File& device);

}  // namespace adapters
