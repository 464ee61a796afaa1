#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/format1/digest.h"

namespace format1 {

/// Decodes the snapshot of a converted node and reads all its data objects below the directory
/// `objects` with the readers that a running node uses. Fails unless the state is consistent and
/// the records and producers of each stream match `expected`.
core::Result<void> verify(const std::vector<std::string>& snapshot, const std::string& objects,
                          const Digests& expected);

}  // namespace format1
