#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <zlib.h>

#include <array>
#include <cstring>
#include <filesystem>
#include <set>

#include "base/adapters/files/file.h"
#include "containers/adapters/volume_copies/libarchive.h"
#include "containers/adapters/volume_copies/tree_archive.h"

namespace adapters {
namespace {

constexpr la_int64_t kTarBlockBytes = 512;
constexpr std::size_t kMaxSkippedDevices = 100'000;  // Their names are kept in memory.
constexpr std::size_t kExtractWritebackBytes = std::size_t{16} << 20;
constexpr int kExtractFlags = ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
                              ARCHIVE_EXTRACT_ACL | ARCHIVE_EXTRACT_XATTR |
                              ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT |
                              ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS;

std::unexpected<core::Error> invalid_archive(const std::string& why) {
  return core::fail(core::Errc::invalid, "the archive is invalid: " + why);
}

void support_compressed_data(archive* reader) {
  archive_read_support_format_raw(reader);
  archive_read_support_filter_zstd(reader);
  archive_read_support_filter_xz(reader);
  archive_read_support_filter_bzip2(reader);
}

/// Decompresses the input. gzip is left to zlib, because libarchive does not verify its checksum.
/// The tar reader is separate, so that drain() can reach the checksum at the end of the input.
class Decompressor {
 public:
  explicit Decompressor(int input) : gzip_(::gzdopen(::dup(input), "rb"), ::gzclose) {}

  core::Result<void> open() {
    support_compressed_data(raw_.get());
    archive_entry* entry = nullptr;
    if (gzip_ && archive_read_open(raw_.get(), this, nullptr, read_input, nullptr) == ARCHIVE_OK &&
        archive_read_next_header(raw_.get(), &entry) == ARCHIVE_OK) {
      return {};
    }
    return invalid_archive(archive_message(raw_.get()));
  }

  /// The read callback of the tar reader.
  static la_ssize_t read_output(archive* /*reader*/, void* self, const void** block) {
    auto& from = *static_cast<Decompressor*>(self);
    std::size_t length = 0;
    la_int64_t offset = 0;
    if (from.status_ == ARCHIVE_OK) {
      from.status_ = archive_read_data_block(from.raw_.get(), block, &length, &offset);
    }
    if (from.status_ == ARCHIVE_OK) return static_cast<la_ssize_t>(length);
    return from.status_ == ARCHIVE_EOF ? 0 : -1;
  }

  /// The error of the decompression, if there was one.
  std::string error() const { return status_ < ARCHIVE_OK ? archive_message(raw_.get()) : ""; }

  core::Result<void> drain() {
    const void* block = nullptr;
    while (status_ == ARCHIVE_OK) read_output(nullptr, this, &block);
    return status_ == ARCHIVE_EOF ? core::Result<void>() : invalid_archive(error());
  }

 private:
  static la_ssize_t read_input(archive* reader, void* self, const void** block) {
    auto& from = *static_cast<Decompressor*>(self);
    *block = from.buffer_.data();
    const int count = ::gzread(from.gzip_.get(), from.buffer_.data(), kArchiveBufferBytes);
    int error = Z_OK;
    ::gzerror(from.gzip_.get(), &error);
    if (error == Z_OK) return count;
    archive_set_error(reader, EILSEQ, "the gzip data is truncated or corrupt");
    return -1;
  }

  const std::unique_ptr<gzFile_s, int (*)(gzFile)> gzip_;
  std::string buffer_ = std::string(kArchiveBufferBytes, '\0');
  const ArchiveHandle raw_{archive_read_new(), archive_read_free};
  int status_ = ARCHIVE_OK;
};

class TreeExtractor {
 public:
  TreeExtractor(int input, std::string root, ports::ArchiveUse use)
      : root_(std::move(root)), use_(use), input_(input) {}

  core::Result<ExtractedTree> run() {
    archive* tar = tar_.get();
    TRY_VOID(input_.open());
    archive_read_support_format_tar(tar);
    // Otherwise a block of zeros in the middle would silently end the archive.
    archive_read_set_format_option(tar, "tar", "read_concatenated_archives", "1");
    archive_write_disk_set_options(disk_.get(), kExtractFlags);
    if (archive_read_open(tar, &input_, nullptr, Decompressor::read_output, nullptr) !=
        ARCHIVE_OK) {
      return read_failure();
    }
    for (;;) {
      archive_entry* entry = nullptr;
      const int status = archive_read_next_header(tar, &entry);
      if (status == ARCHIVE_EOF) break;
      if (!is_header_ok(tar, status)) return read_failure();
      TRY_VOID(extract(entry));
    }
    if (archive_filter_bytes(tar, 0) - archive_read_header_position(tar) < kTarBlockBytes) {
      return invalid_archive(fmt::format("it is truncated after '{:.200}'", name_));
    }
    TRY_VOID(input_.drain());
    if (!has_entries_) return invalid_archive("it has no entries");
    if (archive_write_close(disk_.get()) != ARCHIVE_OK) return write_failure();
    if (!devices_.empty()) {
      tree_.warnings.push_back(fmt::format("skipped {} device file(s), such as '{:.200}'",
                                           devices_.size(),
                                           devices_.begin()->substr(root_.size() + 1)));
    }
    return std::move(tree_);
  }

 private:
  std::unexpected<core::Error> read_failure() const {
    std::string why = input_.error().empty() ? archive_message(tar_.get()) : input_.error();
    if (why == kUnknownArchiveError) why = "it is truncated or corrupt";
    return invalid_archive(name_.empty() ? why : fmt::format("{} (at '{:.200}')", why, name_));
  }

  std::unexpected<core::Error> write_failure() const {
    const int error = archive_errno(disk_.get());
    const bool is_full = error == ENOSPC || error == EDQUOT;
    return core::fail(
        is_full ? core::Errc::full : core::Errc::invalid,
        fmt::format("cannot extract '{:.200}': {:.400}{}{}", name_, archive_message(disk_.get()),
                    error > 0 ? ": " : "", error > 0 ? std::strerror(error) : ""));
  }

  /// The path below the root, without `.` and repeated slashes.
  core::Result<std::string> path_in_root(std::string_view name) const {
    std::string path = root_;
    for (std::size_t at = 0; at < name.size();) {
      const std::string_view part = name.substr(at, name.find('/', at) - at);
      if (part == ".." || name.front() == '/') {
        return invalid_archive(fmt::format(
            "'{:.200}' is absolute or contains '..', so it could lead out of the volume", name));
      }
      if (!part.empty() && part != ".") path.append("/").append(part);
      at += part.size() + 1;
    }
    return path;
  }

  /// A device file would give its owner access to the host's hardware. Device 0:0 is overlayfs's
  /// marker for a deleted file.
  bool is_skipped(archive_entry* entry, const std::string& link) const {
    const mode_t type = archive_entry_filetype(entry);
    const bool is_device = type == AE_IFBLK || (type == AE_IFCHR && archive_entry_rdev(entry) != 0);
    return use_ != ports::ArchiveUse::move && (is_device || devices_.contains(link));
  }

  core::Result<void> extract(archive_entry* entry) {
    const char* name = archive_entry_pathname(entry);
    name_ = name == nullptr ? "" : name;
    TRY(const std::string path, path_in_root(name_));
    archive_entry_copy_pathname(entry, path.c_str());
    std::string link;
    if (const char* target = archive_entry_hardlink(entry)) {
      TRY(link, path_in_root(target));
      archive_entry_copy_hardlink(entry, link.c_str());
    }
    if (path == root_ && (archive_entry_filetype(entry) != AE_IFDIR || !link.empty() ||
                          archive_entry_symlink(entry) != nullptr)) {
      return invalid_archive(fmt::format("its root '{:.200}' is not a directory", name_));
    }
    if (is_skipped(entry, link)) {
      devices_.insert(path);
      if (devices_.size() <= kMaxSkippedDevices) return {};
      return invalid_archive(fmt::format("it has more than {} device files", kMaxSkippedDevices));
    }
    has_entries_ = true;
    tree_.has_root = tree_.has_root || path == root_;
    drop_host_attributes(entry);
    if (archive_write_header(disk_.get(), entry) != ARCHIVE_OK) return write_failure();
    for (std::size_t unflushed = 0; archive_entry_size(entry) > 0;) {
      const void* block = nullptr;
      std::size_t length = 0;
      la_int64_t offset = 0;
      const int status = archive_read_data_block(tar_.get(), &block, &length, &offset);
      if (status == ARCHIVE_EOF) break;
      if (status != ARCHIVE_OK) return read_failure();
      if (archive_write_data_block(disk_.get(), block, length, offset) < 0) return write_failure();
      unflushed += length;
      if (unflushed < kExtractWritebackBytes) continue;
      start_writeback(File::open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
      unflushed = 0;
    }
    if (archive_write_finish_entry(disk_.get()) != ARCHIVE_OK) return write_failure();
    return {};
  }

  const std::string root_;
  const ports::ArchiveUse use_;
  Decompressor input_;
  const ArchiveHandle tar_{archive_read_new(), archive_read_free};
  const ArchiveHandle disk_{archive_write_disk_new(), archive_write_free};
  std::string name_;  // Of the latest entry, for errors.
  std::set<std::string> devices_;
  bool has_entries_ = false;
  ExtractedTree tree_;
};

}  // namespace

core::Result<ExtractedTree> extract_tree(int input, const std::string& name,
                                         ports::ArchiveUse use) {
  return TreeExtractor(input, name, use).run();
}

core::Result<void> check_archive_head(std::string_view head) {
  const ArchiveHandle raw{archive_read_new(), archive_read_free};
  support_compressed_data(raw.get());
  archive_read_support_filter_gzip(raw.get());
  std::array<char, kTarBlockBytes> block{};
  archive_entry* entry = nullptr;
  const bool has_block =
      archive_read_open_memory(raw.get(), head.data(), head.size()) == ARCHIVE_OK &&
      archive_read_next_header(raw.get(), &entry) == ARCHIVE_OK &&
      archive_read_data(raw.get(), block.data(), block.size()) == kTarBlockBytes;
  const ArchiveHandle tar{archive_read_new(), archive_read_free};
  archive_read_support_format_tar(tar.get());
  if (!has_block || archive_read_open_memory(tar.get(), block.data(), block.size()) == ARCHIVE_OK)
    return {};
  return invalid_archive(
      "it does not begin with a tar header; create it with `tar -C DIRECTORY -c .`");
}

}  // namespace adapters
