#include "containers/adapters/drives/drive_marker.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"
#include "base/core/encoding/number.h"

namespace adapters {
namespace {

constexpr std::size_t kIdDigits = 32;

std::string marker_folder(const std::string& path) {
  return path + "/.clouduler";
}

}  // namespace

std::string drive_marker_file(const std::string& path) {
  return marker_folder(path) + "/id";
}

core::Result<DriveMark> parse_drive_mark(const std::string& path, std::optional<std::string> text) {
  if (!text) {
    return core::fail(
        core::Errc::not_found,
        fmt::format(
            "{} is missing: mount the drive, or run `clouduler mark-drive` if the drive is new",
            drive_marker_file(path)));
  }
  while (text->ends_with('\n')) text->pop_back();
  DriveMark mark;
  mark.id = text->substr(0, text->find(' '));
  const bool has_more = text->size() > mark.id.size();
  if (has_more) {
    mark.generation =
        core::parse_number<std::uint64_t>(text->substr(mark.id.size() + 1)).value_or(0);
  }
  const bool is_sound = mark.id.size() == kIdDigits && mark.generation != 0 &&
                        mark.id.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!is_sound) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("{} does not contain a valid drive ID", drive_marker_file(path)));
  }
  return mark;
}

core::Result<std::string> read_drive_id(const std::string& path) {
  TRY(auto text, read_file(drive_marker_file(path)));
  TRY(DriveMark mark, parse_drive_mark(path, std::move(text)));
  return std::move(mark.id);
}

core::Result<void> write_drive_mark(const std::string& path, const DriveMark& mark) {
  return replace_file(marker_folder(path), "id", fmt::format("{} {}\n", mark.id, mark.generation));
}

core::Result<std::string> mark_drive(const std::string& path) {
  if (auto there = read_drive_id(path); there || there.error().code != core::Errc::not_found) {
    return there;
  }
  TRY(const bool is_there, exists(path));
  if (!is_there) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot find the drive at {}: the directory does not exist; "
                                  "create or mount it, then run `clouduler mark-drive`",
                                  path));
  }
  if (const int error = make_shared_directories(marker_folder(path)); error != 0) {
    return disk_failure("cannot create", marker_folder(path), error);
  }
  const std::string id = make_secret().substr(0, kIdDigits);
  const std::string making = "making-" + id;
  TRY_VOID(replace_file(marker_folder(path), making, id + "\n"));
  const std::string made = marker_folder(path) + "/" + making;
  // Whoever links first has named the drive; all others read it.
  const int linked = ::link(made.c_str(), drive_marker_file(path).c_str());
  const int error = errno;
  ::unlink(made.c_str());
  if (linked != 0 && error != EEXIST) {
    return disk_failure("cannot create", drive_marker_file(path), error);
  }
  sync_directory_or_die(marker_folder(path));
  return read_drive_id(path);
}

}  // namespace adapters
