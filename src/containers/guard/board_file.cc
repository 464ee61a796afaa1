#include "containers/guard/board_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace guard {
namespace {

struct Layout {
  std::array<char, 8> magic;
  std::uint32_t version;
  std::uint32_t size;
  std::array<char, 40> boot;
  Board board;
};

constexpr std::array<char, 8> kMagic{'C', 'L', 'D', 'G', 'U', 'A', 'R', 'D'};

/// Deadlines count from the machine's start, and cgroups end with it.
std::array<char, 40> this_boot() {
  std::string text;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> text;
  std::array<char, 40> boot{};
  std::memcpy(boot.data(), text.data(), std::min(text.size(), boot.size()));
  return boot;
}

}  // namespace

core::Result<BoardFile> BoardFile::open(const std::string& path) {
  const auto fail = [&path](const char* what) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot {} {}: {}", what, path, std::strerror(errno)));
  };
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return fail("open");
  if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return fail("lock");
    return core::fail(core::Errc::conflict, "another guard is already running");
  }
  if (::ftruncate(file, sizeof(Layout)) != 0) return fail("set the size of");
  void* memory = ::mmap(nullptr, sizeof(Layout), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) return fail("map");
  auto* layout = static_cast<Layout*>(memory);
  const bool is_known = layout->magic == kMagic && layout->version == Board::kVersion &&
                        layout->size == sizeof(Layout) && layout->boot == this_boot();
  if (!is_known) {
    std::memset(memory, 0, sizeof(Layout));
    layout->version = Board::kVersion;
    layout->size = sizeof(Layout);
    layout->boot = this_boot();
    layout->magic = kMagic;
  }
  return BoardFile{.board = &layout->board, .is_new = !is_known};
}

}  // namespace guard
