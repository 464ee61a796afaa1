#include "containers/adapters/identity/node_file.h"

#include <fmt/format.h>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"

namespace adapters {

using core::Errc;

namespace {

constexpr std::string_view kNodeFileMagic = "CLDRNODE";
constexpr std::uint8_t kNodeFileVersion = 1;

}  // namespace

std::string encode_node_file(const NodeFile& content) {
  std::string bytes(kNodeFileMagic);
  core::put_le(bytes, kNodeFileVersion);
  bytes += core::encoded(content);
  core::append_crc32c(bytes);
  return bytes;
}

core::Result<NodeFile> decode_node_file(std::string_view bytes) {
  if (!bytes.starts_with(kNodeFileMagic) ||
      bytes.size() < kNodeFileMagic.size() + 1 + core::kCrc32cSize) {
    return core::fail(Errc::corrupt, "the file does not have the header of a node file");
  }
  const auto checked = core::before_crc32c(bytes);
  if (!checked) return core::fail(Errc::corrupt, "the file does not match its checksum");
  const auto version = static_cast<std::uint8_t>(bytes[kNodeFileMagic.size()]);
  if (version != kNodeFileVersion) {
    return core::fail(
        Errc::invalid,
        fmt::format("the file has format version {}, but this release supports only version {}",
                    version, kNodeFileVersion));
  }
  return core::decoded<NodeFile>(checked->substr(kNodeFileMagic.size() + 1));
}

}  // namespace adapters
