#include "containers/adapters/uploads/upload_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"

namespace adapters {
namespace {

constexpr const char* kUnfinishedUploadSuffix = ".making";  // Of replace_file().

core::Result<std::vector<std::string>> upload_directory_entries(const std::string& path) {
  TRY(const bool is_there, exists(path));
  if (!is_there) return std::vector<std::string>();
  return list_directory(path);
}

/// Renames the copy first, because a partly removed directory would pass for a complete one.
core::Result<void> remove_unpacked_upload(const std::string& folder, const std::string& name) {
  const std::string path = folder + "/" + name;
  const std::string removing = path + ".removing";
  std::error_code error;
  std::filesystem::remove_all(removing, error);
  if (error) return disk_failure("cannot remove", removing, error.value());
  if (::rename(path.c_str(), removing.c_str()) != 0) {
    if (errno == ENOENT) return {};
    return disk_failure("cannot remove", path);
  }
  sync_directory_or_die(folder);
  std::filesystem::remove_all(removing, error);
  if (error) return disk_failure("cannot remove", removing, error.value());
  return {};
}

}  // namespace

/// An earlier process may have died during a write, before or after the rename.
core::Result<void> UploadDirectory::recover() {
  if (is_recovered_) return {};
  TRY(const auto names, upload_directory_entries(path_));
  for (const std::string& name : names) {
    if (name.ends_with(kUnfinishedUploadSuffix)) TRY_VOID(remove_file(path_ + "/" + name));
  }
  if (!names.empty()) sync_directory_or_die(path_);
  is_recovered_ = true;
  return {};
}

core::Result<std::string> UploadDirectory::path_of(const std::string& name) {
  if (!ports::is_upload_name(name)) {
    return core::fail(core::Errc::invalid,
                      fmt::format("invalid upload name '{}': use 64 hexadecimal digits", name));
  }
  TRY_VOID(recover());
  return path_ + "/" + name;
}

ports::Task<core::Result<void>> UploadDirectory::write(std::string name, std::string bytes) {
  return worker_.run(
      [this, name = std::move(name), bytes = std::move(bytes)]() -> core::Result<void> {
        TRY(const std::string path, path_of(name));
        if (const int error = make_directories(path_); error != 0) {
          return disk_failure("cannot create", path_, error);
        }
        auto written = replace_file(path_, name, bytes, 0600);
        if (!written) (void)remove_file(path + kUnfinishedUploadSuffix);  // The disk may be full.
        return written;
      });
}

ports::Task<core::Result<std::string>> UploadDirectory::read(std::string name, std::uint64_t offset,
                                                             std::uint64_t limit) {
  return worker_.run([this, name = std::move(name), offset, limit]() -> core::Result<std::string> {
    TRY(const std::string path, path_of(name));
    const File file = File::open(path, O_RDONLY);
    if (!file && errno == ENOENT) return core::fail(core::Errc::not_found, "no such file: " + path);
    struct stat status {};
    if (!file || ::fstat(file.fd(), &status) != 0) return disk_failure("cannot open", path);
    const auto size = static_cast<std::uint64_t>(status.st_size);
    if (offset >= size) return std::string();
    std::string bytes(std::min(limit, size - offset), '\0');
    std::size_t got = 0;
    if (const int error = read_at(file.fd(), bytes.data(), bytes.size(), offset, got); error != 0) {
      return disk_failure("cannot read", path, error);
    }
    bytes.resize(got);
    return bytes;
  });
}

ports::Task<core::Result<std::vector<std::string>>> UploadDirectory::list() {
  return worker_.run([this]() -> core::Result<std::vector<std::string>> {
    TRY_VOID(recover());
    TRY(auto names, upload_directory_entries(path_));
    std::erase_if(names, [](const std::string& name) { return !ports::is_upload_name(name); });
    return names;
  });
}

ports::Task<core::Result<void>> UploadDirectory::remove(std::string name) {
  return worker_.run([this, name = std::move(name)]() -> core::Result<void> {
    TRY(const std::string path, path_of(name));
    TRY_VOID(remove_unpacked_upload(keep_dir_ + "/uploads", name));
    TRY_VOID(remove_file(keep_dir_ + "/" + name));
    TRY_VOID(remove_file(keep_dir_ + "/" + name + ".x"));
    return remove_file(path);
  });
}

}  // namespace adapters
