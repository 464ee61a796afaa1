#include "containers/adapters/volume_copies/tree_walk.h"

#include <fcntl.h>
#include <fts.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

constexpr std::size_t kDigestBlock = container::ContentDigest::kBlockBytes;
constexpr std::size_t kDigestBufferBytes = 4 * kDigestBlock;

/// `visit` returns an errno. It finds the entry at `fts_accpath`.
core::Result<void> walk_tree(std::string root, const std::function<int(const FTSENT&)>& visit) {
  std::array<char*, 2> roots{root.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> walk(::fts_open(roots.data(), FTS_PHYSICAL, nullptr),
                                                 ::fts_close);
  if (!walk) return disk_failure("cannot open", root);
  for (;;) {
    errno = 0;
    const FTSENT* entry = ::fts_read(walk.get());
    if (entry == nullptr)
      return errno == 0 ? core::Result<void>() : disk_failure("cannot list", root);
    if (entry->fts_info == FTS_DP) continue;
    const bool has_failed =
        entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR || entry->fts_info == FTS_NS;
    const int error = has_failed ? entry->fts_errno : visit(*entry);
    if (error != 0) return disk_failure("cannot read", entry->fts_path, error);
  }
}

int digest_file(const char* path, const struct stat& status, std::string& buffer,
                container::ContentDigest& digest) {
  if (status.st_size == 0) return 0;
  const File file = File::open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  if (!file) return errno;
  const auto size = static_cast<std::uint64_t>(status.st_size);
  const bool has_holes = status.st_blocks * S_BLKSIZE < status.st_size;
  for (std::uint64_t offset = 0; offset < size; offset += kDigestBufferBytes) {
    const off_t data = has_holes ? ::lseek(file.fd(), static_cast<off_t>(offset), SEEK_DATA) : 0;
    if (data < 0 && errno == ENXIO) break;
    if (data > 0) offset = static_cast<std::uint64_t>(data) / kDigestBlock * kDigestBlock;
    if (offset >= size) break;
    std::size_t got = 0;
    const std::size_t length = std::min<std::uint64_t>(kDigestBufferBytes, size - offset);
    if (const int error = read_at(file.fd(), buffer.data(), length, offset, got)) return error;
    digest.add(offset, std::string_view(buffer).substr(0, got));
  }
  return 0;
}

int read_attributes(const char* path, std::string& buffer, container::TreeEntry& entry) {
  // The kernel allocates as much as the caller offers, so ask for the size first.
  ssize_t size = ::llistxattr(path, nullptr, 0);
  if (size > 0) size = ::llistxattr(path, buffer.data(), XATTR_LIST_MAX);
  if (size < 0) return errno == ENOTSUP ? 0 : errno;
  const std::string names = buffer.substr(0, static_cast<std::size_t>(size));
  for (std::size_t at = 0; at < names.size(); at = names.find('\0', at) + 1) {
    const char* name = &names[at];
    if (is_host_attribute(name)) continue;
    const ssize_t length = ::lgetxattr(path, name, buffer.data(), XATTR_SIZE_MAX);
    if (length < 0) return errno;
    entry.attributes[name] = buffer.substr(0, static_cast<std::size_t>(length));
  }
  return 0;
}

}  // namespace

core::Result<container::TreeDigest> digest_tree(const std::string& root) {
  container::TreeDigest digest;
  std::string buffer(kDigestBufferBytes, '\0');
  TRY_VOID(walk_tree(root, [&](const FTSENT& found) {
    const struct stat& status = *found.fts_statp;
    if (S_ISSOCK(status.st_mode)) return 0;
    container::TreeEntry entry{.path = found.fts_level == 0 ? "" : found.fts_path + root.size() + 1,
                               .mode = status.st_mode,
                               .uid = status.st_uid,
                               .gid = status.st_gid};
    container::ContentDigest content;
    if (S_ISREG(status.st_mode)) {
      entry.size = static_cast<std::uint64_t>(status.st_size);
      if (const int error = digest_file(found.fts_accpath, status, buffer, content)) return error;
    } else if (S_ISLNK(status.st_mode)) {
      const ssize_t length = ::readlink(found.fts_accpath, buffer.data(), PATH_MAX);
      if (length < 0) return errno;
      content.add(0, std::string_view(buffer).substr(0, static_cast<std::size_t>(length)));
      entry.mode |= ACCESSPERMS;
    }
    const bool is_device = S_ISCHR(status.st_mode) || S_ISBLK(status.st_mode);
    entry.content = is_device ? status.st_rdev : content.value();
    if (const int error = read_attributes(found.fts_accpath, buffer, entry)) return error;
    digest.add(entry);
    return 0;
  }));
  return digest;
}

core::Result<void> sync_each_file(const std::string& root) {
  return walk_tree(root, [](const FTSENT& found) {
    if (found.fts_info != FTS_F && found.fts_info != FTS_D) return 0;
    const File file = File::open(found.fts_accpath, O_RDONLY | O_NOFOLLOW);
    return file && (::fsync(file.fd()) == 0 || errno == EINVAL) ? 0 : errno;
  });
}

}  // namespace adapters
