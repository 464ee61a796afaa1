#pragma once

#include <cstdint>
#include <string>

#include "containers/adapters/drives/drive_marker.h"

namespace adapters {

struct ProbeOptions {
  std::string node = {};
  std::string file = "probe";  // Concurrent probes of one node need different names.
  bool is_replicated = false;
  bool is_one_off = false;       // Leaves nothing on the drive.
  bool may_mark = false;         // Writes the marker if the drive has none.
  std::uint64_t generation = 1;  // Replaces an earlier generation in the marker.
};

struct ProbeResult {
  DriveMark mark = {};
  std::uint64_t read_at_ms = 0;  // CLOCK_BOOTTIME just before the marker was read.
  std::string real_path = {};
  bool is_full = false;
  bool is_in_memory = false;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;  // 0: unknown.
};

/// Writes to the drive, then reads its marker. Can hang forever, so only a worker calls it, and
/// always for the same drive.
///
/// not_found: the directory exists and has no marker. unknown: an I/O error or a timeout, which is
/// how a soft mount ends a stall.
core::Result<ProbeResult> probe_drive(const std::string& root, const ProbeOptions& options);

}  // namespace adapters
