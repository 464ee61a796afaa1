#pragma once

#include <string>

#include "base/core/encoding/codec.h"
#include "base/core/result.h"

namespace adapters {

// Small files in the run directory that outlive the daemon, but not a reboot. The next release
// reads them, so fields of their structs are only ever appended.

/// Replaces the file atomically, without a sync.
core::Result<void> write_run_record(const std::string& file, const std::string& bytes);

/// Empty if the file is missing or is from an earlier boot.
core::Result<std::string> read_run_record_bytes(const std::string& file);

/// A default `Record` if there is none.
template <class Record>
core::Result<Record> read_run_record(const std::string& file) {
  TRY(const std::string bytes, read_run_record_bytes(file));
  return core::decoded<Record>(bytes).value_or(Record());
}

}  // namespace adapters
