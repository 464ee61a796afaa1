#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "streams/format1/conversion.h"

namespace format1 {

/// The format-1 WAL of one incarnation.
struct OldWal {
  core::Life life{};
  std::string directory{};           // Relative to the WAL root.
  std::vector<std::string> files{};  // All names in that directory, in order.
  bool is_obsolete = false;          // A chain that is marked as removed.
};

/// One append or close in a WAL record.
struct OldWalEntry {
  core::StreamId stream{};
  core::Offset base = 0;
  core::Offset end = 0;  // Equals `base` for a close without content.
  bool closes = false;
  std::string_view batch{};  // Empty if it does not match its checksum.
};

/// Receives an entry and the path of the file that holds it.
using EntryVisitor = std::function<core::Result<void>(const OldWalEntry&, const std::string&)>;

/// Lists the WALs of all nodes, oldest first for each node.
/// conflict: a WAL's directory holds a file that format 1 did not write.
core::Result<std::vector<OldWal>> list_old_wals(const Stores& stores);

/// Visits all entries of a WAL in order. A last record that was not written completely is skipped,
/// because it was never acknowledged. corrupt: a record is missing or its entries are unknown.
core::Result<void> read_old_wal(const Stores& stores, const OldWal& wal, const EntryVisitor& visit);

}  // namespace format1
