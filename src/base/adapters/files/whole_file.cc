#include "base/adapters/files/whole_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

/// Whatever its size is said to be: that of a pipe, or of what the kernel tells, is 0.
int read_to_end(int fd, std::string& bytes) {
  constexpr std::size_t kAtOnce = 64u << 10;
  for (std::size_t length = 0;;) {
    bytes.resize(length + kAtOnce);
    const ssize_t got = ::read(fd, &bytes[length], kAtOnce);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno;
    length += static_cast<std::size_t>(got);
    bytes.resize(length);
    if (got == 0) return 0;
  }
}

}  // namespace

core::Result<void> replace_file(const std::string& directory, const std::string& name,
                                std::string_view bytes, unsigned mode) {
  const std::string path = directory + "/" + name;
  const std::string making = path + ".making";
  const Directory folder(directory);
  if (!folder) return tl::unexpected<core::Error>(disk_error("cannot open", directory, errno));
  const File file = File::open(making, O_WRONLY | O_CREAT | O_TRUNC, mode);
  if (!file) return tl::unexpected<core::Error>(disk_error("cannot create", making, errno));
  if (const int error = write_all_at(file.fd(), bytes, 0); error != 0) {
    return tl::unexpected<core::Error>(disk_error("cannot write", making, error));
  }
  sync_or_die(file.fd(), making);
  if (::rename(making.c_str(), path.c_str()) != 0) {
    return tl::unexpected<core::Error>(disk_error("cannot create", path, errno));
  }
  folder.sync_or_die();
  return {};
}

core::Result<std::optional<std::string>> read_file(const std::string& path) {
  const File file = File::open(path, O_RDONLY);
  if (!file && errno == ENOENT) return std::optional<std::string>();
  std::string bytes;
  if (const int error = file ? read_to_end(file.fd(), bytes) : errno; error != 0) {
    return tl::unexpected<core::Error>(disk_error("cannot read", path, error));
  }
  return std::optional(std::move(bytes));
}

core::Result<void> remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return tl::unexpected<core::Error>(disk_error("cannot remove", path, errno));
}

}  // namespace adapters
