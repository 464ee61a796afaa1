#include "containers/cli/compose/read_upload.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/adapters/files/file_start.h"
#include "containers/model/compose/limits.h"

namespace app {
namespace {

class UploadReader {
 public:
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
    } else {
      return core::fail(core::Errc::invalid,
                        path.string() +
                            " is a socket, pipe or device: remove it, or mount an "
                            "absolute path of the node instead");
    }
    if (error) return unreadable(path, error);
    return {};
  }

  /// Reads the contents, after add() has checked the limits for all entries.
  core::Result<container::Upload> take() {
    std::size_t left = container::compose::kMaxUploadBytes;
    for (const auto& [path, entry] : unread_) {
      TRY(auto content, adapters::read_file_start(path, left + 1));
      entry->content = std::move(content).value_or("");
      if (entry->content.size() > left) {
        return core::fail(core::Errc::limit, path + " grew while it was read; retry");
      }
      left -= entry->content.size();
    }
    return std::move(upload_);
  }

  static tl::unexpected<core::Error> unreadable(const std::filesystem::path& path,
                                                std::error_code error) {
    return core::fail(core::Errc::invalid, fmt::format("{}: {}", path.string(), error.message()));
  }

 private:
  core::Result<void> check_limits() const {
    using container::compose::kMaxUploadBytes;
    using container::compose::kMaxUploadEntries;
    if (bytes_ <= kMaxUploadBytes && upload_.entries.size() < kMaxUploadEntries) return {};
    return core::fail(core::Errc::limit,
                      fmt::format("it has more than {} MiB or {} entries; put the files into the "
                                  "image or on a drive, or use a named volume",
                                  kMaxUploadBytes >> 20, kMaxUploadEntries));
  }

  container::Upload upload_;
  std::vector<std::pair<std::string, container::UploadEntry*>> unread_;
  std::size_t bytes_ = 0;
};

}  // namespace

core::Result<container::Upload> read_upload(const std::filesystem::path& source) {
  UploadReader reader;
  TRY_VOID(reader.add(source, ""));
  std::error_code error;
  if (!std::filesystem::is_directory(source, error)) return reader.take();
  std::filesystem::path last = source;
  std::filesystem::recursive_directory_iterator entry(source, error);
  for (; !error && entry != decltype(entry)(); entry.increment(error)) {
    last = entry->path();
    TRY_VOID(reader.add(last, last.lexically_relative(source).string()));
  }
  if (error) return UploadReader::unreadable(last, error);
  return reader.take();
}

}  // namespace app
