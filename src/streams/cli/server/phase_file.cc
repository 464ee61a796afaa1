#include "streams/cli/server/phase_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <new>

namespace app {

core::Result<drivers::Phases*> open_phase_file(const std::string& path) {
  constexpr std::size_t kSize = sizeof(drivers::Phases);
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  void* memory = MAP_FAILED;
  if (file >= 0 && ::ftruncate(file, static_cast<off_t>(kSize)) == 0) {
    memory = ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  }
  const int why = errno;
  if (file >= 0) ::close(file);
  if (memory == MAP_FAILED) {
    return core::fail(core::Errc::invalid,
                      fmt::format("--phase-file {}: {}", path, std::strerror(why)));
  }
  return new (memory) drivers::Phases{};
}

}  // namespace app
