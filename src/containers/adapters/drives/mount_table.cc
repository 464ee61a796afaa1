#include "containers/adapters/drives/mount_table.h"

#include <fcntl.h>
#include <poll.h>

#include <charconv>
#include <sstream>

#include "base/adapters/files/whole_file.h"
#include "base/core/path.h"

namespace adapters {
namespace {

constexpr const char* kMountInfo = "/proc/self/mountinfo";

std::string without_octal_escapes(std::string text) {
  for (std::size_t at = 0; at + 4 <= text.size(); ++at) {
    if (text[at] != '\\') continue;
    unsigned code = 0;
    std::from_chars(text.data() + at + 1, text.data() + at + 4, code, 8);
    text.replace(at, 4, 1, static_cast<char>(code));
  }
  return text;
}

}  // namespace

std::vector<MountEntry> parse_mount_table(const std::string& text) {
  std::vector<MountEntry> entries;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    MountEntry entry;
    std::string skipped;
    fields >> entry.id >> skipped >> entry.device >> skipped >> entry.path;
    while (fields && skipped != "-") fields >> skipped;
    if (!(fields >> entry.type >> entry.source)) continue;
    entry.path = without_octal_escapes(entry.path);
    entries.push_back(std::move(entry));
  }
  return entries;
}

MountTable::MountTable() : changes_(File::open(kMountInfo, O_RDONLY)) {}

const std::vector<MountEntry>& MountTable::entries() {
  pollfd changed{.fd = changes_.fd(), .events = POLLPRI, .revents = 0};
  if (!changes_ || ::poll(&changed, 1, 0) != 0) is_stale_ = true;
  if (!is_stale_) return entries_;
  if (const auto text = read_file(kMountInfo); text && *text) {
    entries_ = parse_mount_table(**text);
    is_stale_ = false;
  }
  return entries_;
}

MountEntry MountTable::containing(const std::string& path) {
  MountEntry best;
  for (const MountEntry& entry : entries()) {
    const bool contains = core::is_within(path, entry.path);
    if (contains && entry.path.size() >= best.path.size()) best = entry;
  }
  return best;
}

}  // namespace adapters
