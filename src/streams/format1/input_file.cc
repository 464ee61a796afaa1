#include "streams/format1/input_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace format1 {

std::unexpected<core::Error> corrupt_file(const std::string& path, std::string_view problem) {
  return core::fail(core::Errc::corrupt, fmt::format("{} is corrupt: {}", path, problem));
}

core::Result<InputFile> InputFile::open(std::string path) {
  InputFile input;
  input.path_ = std::move(path);
  input.file_ = adapters::File::open(input.path_, O_RDONLY);
  if (!input.file_ && errno == ENOENT) {
    return core::fail(core::Errc::corrupt, input.path_ + " is missing");
  }
  struct stat status {};
  if (!input.file_ || ::fstat(input.file_.fd(), &status) != 0) {
    return std::unexpected(adapters::disk_error("cannot open", input.path_, errno));
  }
  input.size_ = static_cast<std::uint64_t>(status.st_size);
  return input;
}

core::Result<std::string> InputFile::read(std::uint64_t position, std::uint64_t length) const {
  if (position >= size_) return std::string();
  std::string bytes(std::min(length, size_ - position), '\0');
  std::size_t got = 0;
  const int error = adapters::read_at(file_.fd(), bytes.data(), bytes.size(), position, got);
  if (error != 0) return std::unexpected(adapters::disk_error("cannot read", path_, error));
  bytes.resize(got);
  return bytes;
}

}  // namespace format1
