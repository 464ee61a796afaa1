#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <vector>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "containers/adapters/raft/raft_directory.h"

namespace adapters {

// LogChange. The names of the library's files say what is in them: "{first}-{last}" has just these
// entries, "open-{n}" was written last, "snapshot-{term}-{index}-{time}" counts with its ".meta".

namespace {

using core::Errc;

struct Segment {
  std::string name;
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

bool parse_segment(const std::string& name, Segment& segment) {
  unsigned long long first = 0;
  unsigned long long last = 0;
  int length = 0;
  const int found = std::sscanf(name.c_str(), "%16llu-%16llu%n", &first, &last, &length);
  segment = {name, first, last};
  return found == 2 && static_cast<std::size_t>(length) == name.size();
}

core::Result<std::vector<Segment>> closed_segments(const std::string& directory) {
  TRY(const std::vector<std::string> names, list_directory(directory));
  std::vector<Segment> segments;
  for (const std::string& name : names) {
    if (Segment segment; parse_segment(name, segment)) segments.push_back(std::move(segment));
  }
  return segments;
}

/// Whether something was written to a segment that is not closed: its head says so.
core::Result<bool> has_open_entries(const std::string& directory) {
  TRY(const std::vector<std::string> names, list_directory(directory));
  for (const std::string& name : names) {
    if (!name.starts_with("open-")) continue;
    const std::string path = directory + "/" + name;
    const File file = File::open(path, O_RDONLY);
    char head[8] = {};
    std::size_t got = 0;
    if (!file || read_at(file.fd(), head, sizeof head, 0, got) != 0) {
      return disk_failure("cannot read", path, errno);
    }
    if (std::any_of(head, head + got, [](char byte) { return byte != 0; })) return true;
  }
  return false;
}

}  // namespace

core::Result<std::uint64_t> newest_snapshot_index(const std::string& directory) {
  TRY(const std::vector<std::string> names, list_directory(directory));
  std::uint64_t newest = 0;
  for (const std::string& name : names) {
    unsigned long long term = 0;
    unsigned long long index = 0;
    const bool is_snapshot = std::sscanf(name.c_str(), "snapshot-%llu-%llu-", &term, &index) == 2;
    if (is_snapshot && std::binary_search(names.begin(), names.end(), name + ".meta")) {
      newest = std::max<std::uint64_t>(newest, index);
    }
  }
  return newest;
}

core::Result<void> LogChange::begin(const char* what, std::uint64_t index) {
  return replace_file(directory_, "change", fmt::format("{} {}\n", what, index));
}

core::Result<void> LogChange::forget() {
  TRY_VOID(remove_file(directory_ + "/" + "change"));
  // If it came back, the next start would take away what was written since.
  sync_directory_or_die(directory_);
  return {};
}

core::Result<void> LogChange::end() {
  TRY(const auto note, read_file(directory_ + "/change"));
  unsigned long long index = 0;
  if (note && std::sscanf(note->c_str(), "truncate %llu", &index) == 1) {
    // What was appended since is in an open segment.
    TRY(const std::vector<Segment> segments, closed_segments(directory_));
    for (const Segment& segment : segments) {
      if (segment.last < index) continue;
      return core::fail(
          Errc::corrupt,
          fmt::format("{}/{} still exists after the Raft log was truncated at entry {}", directory_,
                      segment.name, index));
    }
  }
  return forget();
}

core::Result<void> LogChange::finish_after_crash() {
  TRY(const auto note, read_file(directory_ + "/change"));
  if (!note) return {};
  unsigned long long index = 0;
  if (std::sscanf(note->c_str(), "truncate %llu", &index) == 1) {
    TRY_VOID(finish_truncation(index));
  } else if (std::sscanf(note->c_str(), "install %llu", &index) == 1) {
    TRY_VOID(finish_installation(index));
  } else {
    return core::fail(Errc::corrupt, fmt::format("{}/change is corrupt", directory_));
  }
  sync_directory_or_die(directory_);
  return forget();
}

/// The library closes all segments, copies what stays of the one that is cut, and then removes that
/// one and all that follow, oldest first.
core::Result<void> LogChange::finish_truncation(std::uint64_t index) {
  TRY(const bool has_open, has_open_entries(directory_));
  if (has_open) return {};  // It had not begun, or it was done and entries followed.
  TRY(const std::vector<Segment> segments, closed_segments(directory_));
  for (const Segment& cut : segments) {
    if (cut.first >= index || cut.last < index) continue;
    const bool has_copy = std::any_of(segments.begin(), segments.end(), [&](const Segment& other) {
      return other.first == cut.first && other.last == index - 1;
    });
    if (!has_copy) return {};  // Nothing was removed yet: the log is as it was.
    TRY_VOID(remove_file(directory_ + "/" + cut.name));
  }
  for (const Segment& segment : segments) {
    if (segment.first >= index) TRY_VOID(remove_file(directory_ + "/" + segment.name));
  }
  return {};
}

/// The library writes the snapshot, and then removes all segments.
core::Result<void> LogChange::finish_installation(std::uint64_t index) {
  TRY(const std::uint64_t newest, newest_snapshot_index(directory_));
  if (newest != index) return {};
  TRY(const std::vector<Segment> segments, closed_segments(directory_));
  for (const Segment& segment : segments) TRY_VOID(remove_file(directory_ + "/" + segment.name));
  return {};
}

}  // namespace adapters
