#include "containers/adapters/uploads/read_upload.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <cerrno>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "base/adapters/files/file_start.h"
#include "base/core/encoding/crc64.h"

namespace adapters {
namespace {

/// The system sets attributes such as SELinux labels by itself, so those do not count.
bool has_own_attributes(const std::filesystem::path& path) {
  std::array<char, 1024> names{};
  const ssize_t size = ::llistxattr(path.c_str(), names.data(), names.size());
  if (size < 0) return errno == ERANGE;
  for (std::size_t at = 0; at < static_cast<std::size_t>(size);) {
    const std::string_view name(&names.at(at));
    if (name != "security.selinux" && name != "system.nfs4_acl") return true;
    at += name.size() + 1;
  }
  return false;
}

class UploadReader {
 public:
  explicit UploadReader(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  /// Finds all entries, and checks the limits.
  core::Result<void> scan(const std::filesystem::path& source) {
    TRY_VOID(add(source, ""));
    if (upload_.entries.at("").kind != container::UploadEntry::Kind::directory) return {};
    std::error_code error;
    std::filesystem::path last = source;
    std::filesystem::recursive_directory_iterator entry(source, error);
    for (; !error && entry != decltype(entry)(); entry.increment(error)) {
      last = entry->path();
      TRY_VOID(add(last, last.lexically_relative(source).string()));
    }
    if (error) return unreadable(last, error);
    return {};
  }

  /// Whether an upload can reproduce all that scan() has found.
  bool is_lossless() const { return special_.empty() && !has_extras_; }

  /// Reads the contents, after scan().
  core::Result<container::Upload> take() {
    if (!special_.empty()) {
      return core::fail(core::Errc::invalid,
                        special_ +
                            " is a socket, pipe or device: remove it, or mount an "
                            "absolute path of the node instead");
    }
    std::size_t left = max_bytes_;
    for (const auto& [path, entry] : unread_) {
      TRY(auto content, read_file_start(path, left + 1));
      entry->content = std::move(content).value_or("");
      if (entry->content.size() > left) {
        return core::fail(core::Errc::limit, path + " grew while it was read; retry");
      }
      left -= entry->content.size();
    }
    return std::move(upload_);
  }

 private:
  core::Result<void> add(const std::filesystem::path& path, const std::string& name) {
    using Kind = container::UploadEntry::Kind;
    struct stat status {};
    if (::lstat(path.c_str(), &status) != 0) {
      return unreadable(path, std::error_code(errno, std::generic_category()));
    }
    bytes_ += name.size() + (S_ISREG(status.st_mode) ? static_cast<size_t>(status.st_size) : 0);
    TRY_VOID(check_limits());
    container::UploadEntry& entry = upload_.entries[name];
    entry = {.mode = status.st_mode & 0777, .uid = status.st_uid, .gid = status.st_gid};
    std::error_code error;
    if (S_ISDIR(status.st_mode)) {
      entry.kind = Kind::directory;
    } else if (S_ISLNK(status.st_mode)) {
      entry.kind = Kind::symlink;
      entry.content = std::filesystem::read_symlink(path, error).string();
    } else if (S_ISREG(status.st_mode)) {
      unread_.emplace_back(path.string(), &entry);
    } else if (special_.empty()) {
      special_ = path.string();
    }
    has_extras_ = has_extras_ || (status.st_mode & 07000) != 0 || has_own_attributes(path);
    if (error) return unreadable(path, error);
    return {};
  }

  static std::unexpected<core::Error> unreadable(const std::filesystem::path& path,
                                                 std::error_code error) {
    return core::fail(core::Errc::invalid, fmt::format("{}: {}", path.string(), error.message()));
  }

  core::Result<void> check_limits() const {
    using container::compose::kMaxUploadEntries;
    if (bytes_ <= max_bytes_ && upload_.entries.size() < kMaxUploadEntries) return {};
    return core::fail(core::Errc::limit,
                      fmt::format("it has more than {} MiB or {} entries; put the files into the "
                                  "image with `build`, or on a drive",
                                  max_bytes_ >> 20, kMaxUploadEntries));
  }

  const std::size_t max_bytes_;
  container::Upload upload_;
  std::vector<std::pair<std::string, container::UploadEntry*>> unread_;
  std::size_t bytes_ = 0;
  std::string special_;  // The first socket, pipe or device.
  bool has_extras_ = false;
};

}  // namespace

core::Result<container::Upload> read_upload(const std::filesystem::path& source,
                                            std::size_t max_bytes) {
  UploadReader reader(max_bytes);
  TRY_VOID(reader.scan(source));
  return reader.take();
}

SourceSummary summarize_source(const std::filesystem::path& source) {
  SourceSummary summary{.fingerprint = ""};
  std::uint64_t sum = 0;  // A sum does not depend on the order of a directory's entries.
  const auto add = [&](const std::string& path) {
    struct stat status {};
    if (::lstat(path.c_str(), &status) != 0 || S_ISSOCK(status.st_mode)) return;
    std::string line = fmt::format("{} {} {} {}", path.substr(source.native().size()),
                                   status.st_mode, status.st_uid, status.st_gid);
    if (!S_ISDIR(status.st_mode)) {
      line +=
          fmt::format(" {} {} {}", status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
      summary.files += 1;
      summary.bytes += static_cast<std::uint64_t>(status.st_size);
    }
    sum += core::extend_crc64(0, line);
  };
  add(source.native());
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(
      source, std::filesystem::directory_options::skip_permission_denied, error);
  for (; !error && entry != decltype(entry)(); entry.increment(error)) add(entry->path().native());
  summary.fingerprint = fmt::format("{:016x}", sum);
  return summary;
}

core::Result<std::string> read_upload_digest(const std::filesystem::path& path) {
  UploadReader reader(container::compose::kMaxUploadBytes);
  const auto scanned = reader.scan(path);
  if (!scanned && scanned.error().code != core::Errc::limit)
    return std::unexpected(scanned.error());
  if (!scanned || !reader.is_lossless()) return std::string();
  TRY(const container::Upload upload, reader.take());
  return upload_digest(upload);
}

}  // namespace adapters
