#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"

namespace format1 {

// The two ways in which format 1 stored WAL records. Both readers pass on a payload whose checksum
// is wrong, because each entry in it has a checksum of its own.

/// Receives a record's payload and the path of the file that holds it.
using RecordVisitor = std::function<core::Result<void>(std::string_view, const std::string&)>;

/// Reads the segment files with these ascending numbers (`--wal file://`).
core::Result<void> read_old_segments(const std::string& directory, core::Life life,
                                     const std::vector<std::uint64_t>& numbers,
                                     const RecordVisitor& visit);

/// Reads the chain of objects with these ascending numbers (`--wal chain+file://`).
core::Result<void> read_old_chain(const std::string& directory, core::Life life,
                                  const std::vector<std::uint64_t>& numbers,
                                  const RecordVisitor& visit);

}  // namespace format1
