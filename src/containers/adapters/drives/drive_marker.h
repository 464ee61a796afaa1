#pragma once

#include <cstdint>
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
core::Result<DriveMark> read_drive_mark(const std::string& path);
core::Result<std::string> read_drive_id(const std::string& path);

/// Replaces the mark by that of a later generation. Whoever is of an earlier one finds it.
core::Result<void> write_drive_mark(const std::string& path, const DriveMark& mark);

/// Whether it can be written to now. A full drive can: what is on it can be changed. `who` is this
/// node's name, which has a file of its own for it.
core::Result<void> try_drive(const std::string& path, const std::string& who);

}  // namespace adapters
