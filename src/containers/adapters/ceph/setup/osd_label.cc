#include "containers/adapters/ceph/setup/osd_label.h"

#include <fcntl.h>

#include <cstring>

#include "base/core/encoding/uuid.h"

namespace adapters {
namespace {

constexpr std::string_view kLabelHeading = "bluestore block device\n";
/// An entry of the label's map. Each string follows its length, as 32 bits in little-endian order.
constexpr std::string_view kFsidEntry("\x09\0\0\0ceph_fsid\x24\0\0\0", 17);

std::string uuid_after(std::string_view label, std::string_view prefix) {
  const std::size_t at = label.find(prefix);
  if (at == std::string_view::npos) return "";
  const std::string uuid(label.substr(at + prefix.size(), core::kUuidTextBytes));
  return core::is_uuid(uuid) ? uuid : "";
}

}  // namespace

core::Result<OsdLabel> read_osd_label(const File& device) {
  // A running OSD writes directly, so the page cache may be older than its label.
  ::posix_fadvise(device.fd(), 0, 0, POSIX_FADV_DONTNEED);
  for (const std::uint64_t offset : kOsdLabelOffsets) {
    std::string block(kOsdLabelBytes, '\0');
    std::size_t got = 0;
    if (const int error = read_at(device.fd(), block.data(), block.size(), offset, got)) {
      return core::fail(core::Errc::unavailable, std::strerror(error));
    }
    if (!block.starts_with(kLabelHeading)) continue;
    return OsdLabel{uuid_after(block, kLabelHeading), uuid_after(block, kFsidEntry), offset != 0};
  }
  return OsdLabel();
}

}  // namespace adapters
