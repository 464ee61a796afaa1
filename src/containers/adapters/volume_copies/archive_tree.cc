#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "base/adapters/files/file.h"
#include "containers/adapters/volume_copies/libarchive.h"
#include "containers/adapters/volume_copies/tree_archive.h"
#include "containers/ports/host_files.h"

namespace adapters {
namespace {

class TreePacker {
 public:
  TreePacker(std::string root, ports::ArchiveUse use) : root_(std::move(root)), use_(use) {}

  core::Result<void> run(int output, bool is_file) {
    archive* tar = tar_.get();
    archive_write_set_format_pax(tar);
    // GNU tar reads only SCHILY headers, but libarchive mangles unusual attribute names in them.
    archive_write_set_format_option(tar, "pax", "xattrheader",
                                    use_ == ports::ArchiveUse::move ? "LIBARCHIVE" : "SCHILY");
    archive_write_set_bytes_per_block(tar, kArchiveBufferBytes);
    archive_write_set_bytes_in_last_block(tar, 1);
    archive_entry_linkresolver_set_strategy(links_.get(), archive_format(tar));
    archive_read_disk_set_symlink_physical(disk_.get());
    archive_read_disk_set_behavior(disk_.get(), ARCHIVE_READDISK_NO_FFLAGS);
    if (archive_write_open_fd(tar, output) != ARCHIVE_OK) return failure(tar, "");
    core::Result<void> packed = pack_entries(is_file);
    if (packed && archive_write_close(tar) != ARCHIVE_OK) packed = failure(tar, "");
    if (!packed) archive_write_fail(tar);
    return packed;
  }

 private:
  std::unexpected<core::Error> failure(archive* handle, const char* name) const {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot archive '{}' in {}: {}", name == nullptr ? "" : name,
                                  root_, archive_message(handle)));
  }

  bool has_vanished() const {
    return use_ == ports::ArchiveUse::live_user && archive_errno(disk_.get()) == ENOENT;
  }

  core::Result<void> pack_entries(bool is_file) {
    archive* disk = disk_.get();
    if (archive_read_disk_open(disk, is_file ? root_.c_str() : ".") != ARCHIVE_OK) {
      return failure(disk, "");
    }
    for (;;) {
      archive_entry* entry = nullptr;
      const int status = archive_read_next_header(disk, &entry);
      if (status == ARCHIVE_EOF) return {};
      if (status != ARCHIVE_OK && status != ARCHIVE_FATAL && has_vanished()) continue;
      if (status != ARCHIVE_OK) return failure(disk, "");
      archive_read_disk_descend(disk);
      if (archive_entry_filetype(entry) == AE_IFSOCK) continue;
      if (is_file) archive_entry_copy_pathname(entry, ports::kSingleFileName);
      archive_entry_unset_atime(entry);
      archive_entry_unset_ctime(entry);
      archive_entry_unset_birthtime(entry);
      drop_host_attributes(entry);
      archive_entry* unused = nullptr;
      archive_entry_linkify(links_.get(), &entry, &unused);
      if (!is_header_ok(tar_.get(), archive_write_header(tar_.get(), entry))) {
        return failure(tar_.get(), archive_entry_pathname(entry));
      }
      if (archive_entry_size(entry) > 0) TRY_VOID(pack_content(entry));
    }
  }

  /// The tar writer expects zeros for the holes of a sparse file, and leaves them out.
  core::Result<void> pack_content(archive_entry* entry) {
    static const std::string kZeros(kArchiveBufferBytes, '\0');
    const la_int64_t size = archive_entry_size(entry);
    for (la_int64_t written = 0; written < size;) {
      const void* block = nullptr;
      std::size_t length = 0;
      la_int64_t offset = 0;
      const int status = archive_read_data_block(disk_.get(), &block, &length, &offset);
      if (status != ARCHIVE_OK && status != ARCHIVE_EOF && !has_vanished()) {
        return failure(disk_.get(), archive_entry_pathname(entry));
      }
      const bool has_block = status == ARCHIVE_OK;
      for (const la_int64_t end = has_block ? std::min(offset, size) : size; written < end;) {
        const auto count = std::min(static_cast<std::size_t>(end - written), kZeros.size());
        if (archive_write_data(tar_.get(), kZeros.data(), count) < 0)
          return failure(tar_.get(), "");
        written += static_cast<la_int64_t>(count);
      }
      if (!has_block) break;
      if (archive_write_data(tar_.get(), block, length) < 0) return failure(tar_.get(), "");
      written += static_cast<la_int64_t>(length);
    }
    return {};
  }

  const std::string root_;
  const ports::ArchiveUse use_;
  const ArchiveHandle disk_{archive_read_disk_new(), archive_read_free};
  const ArchiveHandle tar_{archive_write_new(), archive_write_free};
  const std::unique_ptr<archive_entry_linkresolver, void (*)(archive_entry_linkresolver*)> links_{
      archive_entry_linkresolver_new(), archive_entry_linkresolver_free};
};

}  // namespace

core::Result<void> archive_tree(const std::string& root, int output, ports::ArchiveUse use) {
  struct stat status {};
  if (::lstat(root.c_str(), &status) != 0) return disk_failure("cannot read", root);
  const bool is_file = S_ISREG(status.st_mode);
  if (!is_file && ::chdir(root.c_str()) != 0) return disk_failure("cannot open", root);
  return TreePacker(root, use).run(output, is_file);
}

}  // namespace adapters
