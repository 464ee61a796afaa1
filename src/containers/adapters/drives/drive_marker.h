#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"

namespace adapters {

// What lies on a drive so that a node knows it from the empty folder that it is mounted on (rule
// Q42): `.clouduler/id`, 32 hexadecimal digits. Two mounts of one drive show the same. Behind them
// stands the cluster's generation, once there was an emergency (rule Q33).

/// Writes it, unless it is there; returns what is there then. Only on an operator's word: no start
/// of a node does this. May be done by two nodes at once.
core::Result<std::string> mark_drive(const std::string& path);

struct DriveMark {
  std::string id;
  std::uint64_t generation = 1;
  bool operator==(const DriveMark&) const = default;
};

/// not_found: there is none, so that this is not the drive, or a new one.
core::Result<std::string> read_drive_id(const std::string& path);

std::string drive_marker_file(const std::string& path);

/// `text` is the content of drive_marker_file(path). not_found: there is no text.
core::Result<DriveMark> parse_drive_mark(const std::string& path, std::optional<std::string> text);

/// Replaces the mark by that of a later generation. Whoever is of an earlier one finds it.
core::Result<void> write_drive_mark(const std::string& path, const DriveMark& mark);

}  // namespace adapters
