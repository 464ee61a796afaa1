#include "base/adapters/files/file_start.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/adapters/files/file.h"

namespace adapters {

core::Result<std::string> read_up_to(int fd, const std::string& name, std::size_t max_bytes) {
  std::array<char, 16 << 10> buffer{};
  std::string bytes;
  while (bytes.size() < max_bytes) {
    const ssize_t got =
        ::read(fd, buffer.data(), std::min(buffer.size(), max_bytes - bytes.size()));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return disk_failure("cannot read", name);
    if (got == 0) break;
    bytes.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return bytes;
}

core::Result<std::optional<std::string>> read_file_start(const std::string& path,
                                                         std::size_t max_bytes) {
  const File file = File::open(path, O_RDONLY);
  if (!file && errno == ENOENT) return std::optional<std::string>();
  if (!file) return disk_failure("cannot read", path);
  TRY(std::string bytes, read_up_to(file.fd(), path, max_bytes));
  return std::optional(std::move(bytes));
}

core::Result<std::string> read_input_start(std::size_t max_bytes) {
  return read_up_to(STDIN_FILENO, "standard input", max_bytes);
}

}  // namespace adapters
