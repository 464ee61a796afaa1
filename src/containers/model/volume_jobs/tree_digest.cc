#include "containers/model/volume_jobs/tree_digest.h"

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc64.h"

namespace container {

void ContentDigest::add(std::uint64_t offset, std::string_view bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += kBlockBytes) {
    const std::string_view block = bytes.substr(at, kBlockBytes);
    const bool is_zero = block[0] == '\0' && block.substr(1) == block.substr(0, block.size() - 1);
    if (!is_zero) sum_ += core::extend_crc64(offset + at + 1, block);
  }
}

void TreeDigest::add(const TreeEntry& entry) {
  entries += 1;
  bytes += entry.size;
  checksum += core::extend_crc64(0, core::encoded(entry));
}

}  // namespace container
