#include "streams/adapters/files/wal_front.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <optional>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/adapters/files/wal_segment.h"

namespace adapters {
namespace {

constexpr std::string_view kFrontMagic = "CWFR";
constexpr std::uint16_t kVersion = 2;
constexpr std::size_t kFrontCrcAt = 60;
constexpr const char* kName = "/front";

struct OwnedFront {
  WalOwner owner;
  WalFront front;
};

std::string encode(const WalOwner& owner, const WalFront& front) {
  std::string bytes(kFrontMagic);
  core::put_le(bytes, kVersion);
  core::put_le(bytes, std::uint16_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(owner.life.node)));
  core::put_le(bytes, std::uint32_t{0});
  core::put_le(bytes, raw(owner.life.epoch));
  core::put_le(bytes, owner.cluster.high);
  core::put_le(bytes, owner.cluster.low);
  core::put_le(bytes, front.segment);
  core::put_le(bytes, front.sequence);
  bytes.resize(kFrontCrcAt, '\0');
  core::append_crc32c(bytes);
  bytes.resize(kWalBlock, '\0');
  return bytes + bytes;
}

std::optional<OwnedFront> decode_copy(std::string_view bytes) {
  const auto checked = core::before_crc32c(bytes.substr(0, kFrontCrcAt + core::kCrc32cSize));
  if (!checked) return {};
  core::ByteReader in(*checked);
  if (in.bytes(4) != kFrontMagic || in.le<std::uint16_t>() != kVersion) return {};
  (void)in.le<std::uint16_t>();
  OwnedFront found;
  found.owner.life.node = core::NodeId{in.le<std::uint32_t>()};
  (void)in.le<std::uint32_t>();
  found.owner.life.epoch = core::Epoch{in.le<std::uint64_t>()};
  found.owner.cluster.high = in.le<std::uint64_t>();
  found.owner.cluster.low = in.le<std::uint64_t>();
  found.front.segment = in.le<std::uint64_t>();
  found.front.sequence = in.le<std::uint64_t>();
  return found;
}

/// The later one: a crash may have come between the two.
std::optional<OwnedFront> decode(std::string_view bytes) {
  const auto first = decode_copy(bytes.substr(0, kWalBlock));
  if (bytes.size() <= kWalBlock) return first;
  const auto second = decode_copy(bytes.substr(kWalBlock));
  if (!first || !second) return first ? first : second;
  return first->front.segment >= second->front.segment ? first : second;
}

/// One copy after the other, so that a crash spoils at most one.
core::Result<void> write_copies(const File& file, const std::string& path, const WalOwner& owner,
                                const WalFront& front) {
  const std::string bytes = encode(owner, front);
  for (std::size_t at = 0; at < bytes.size(); at += kWalBlock) {
    const auto copy = std::string_view(bytes).substr(at, kWalBlock);
    if (const int error = write_all_at(file.fd(), copy, at); error != 0) {
      return disk_failure("cannot write", path, error);
    }
    sync_or_die(file.fd(), path);
  }
  return {};
}

}  // namespace

core::Result<void> create_front(const std::string& directory, const WalOwner& owner) {
  const std::string path = directory + kName;
  const File file = File::open(path, O_WRONLY | O_CREAT | O_TRUNC);
  if (!file) return disk_failure("cannot create", path, errno);
  return write_copies(file, path, owner, WalFront{});
}

core::Result<void> update_front(const std::string& directory, const WalOwner& owner,
                                const WalFront& front) {
  const std::string path = directory + kName;
  const File file = File::open(path, O_WRONLY);
  if (!file) return disk_failure("cannot open", path, errno);
  return write_copies(file, path, owner, front);
}

core::Result<WalFront> read_front(const std::string& directory, const WalOwner& owner) {
  const std::string path = directory + kName;
  TRY(const auto bytes, read_file(path));
  if (!bytes) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("{} is missing, so the start of the write-ahead log is unknown; "
                                  "restore the file from a backup",
                                  path));
  }
  const auto found = decode(*bytes);
  if (!found) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("{} ({} bytes): both copies of its content (at positions 0 and {}) are corrupt "
                    "or have an unsupported version; restore the file from a backup",
                    path, bytes->size(), kWalBlock));
  }
  if (found->owner != owner) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("{} is in the wrong location: it belongs to cluster {}, node {} epoch {}", path,
                    text_of(found->owner.cluster), raw(found->owner.life.node),
                    raw(found->owner.life.epoch)));
  }
  return found->front;
}

}  // namespace adapters
