#include "base/adapters/files/whole_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>

#include "base/adapters/files/file.h"
#include "base/adapters/files/file_start.h"

namespace adapters {

core::Result<void> replace_file(const std::string& directory, const std::string& name,
                                std::string_view bytes, unsigned mode) {
  const std::string path = directory + "/" + name;
  const std::string making = path + ".making";
  const Directory folder(directory);
  if (!folder) return disk_failure("cannot open", directory, errno);
  const File file = File::open(making, O_WRONLY | O_CREAT | O_TRUNC, mode);
  if (!file) return disk_failure("cannot create", making, errno);
  if (const int error = write_all_at(file.fd(), bytes, 0); error != 0) {
    return disk_failure("cannot write", making, error);
  }
  sync_or_die(file.fd(), making);
  if (::rename(making.c_str(), path.c_str()) != 0) {
    return disk_failure("cannot create", path, errno);
  }
  folder.sync_or_die();
  return {};
}

core::Result<std::optional<std::string>> read_file(const std::string& path) {
  return read_file_start(path, SIZE_MAX);
}

core::Result<void> remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return disk_failure("cannot remove", path, errno);
}

}  // namespace adapters
