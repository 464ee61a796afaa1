#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "streams/format1/conversion.h"
#include "streams/format1/old_stores.h"

namespace format1 {

/// A format-1 WAL file whose content has been read.
struct WalFile {
  std::string path{};             // Relative to the WAL root.
  std::uint32_t fingerprint = 0;  // Tells it from a file of the same name in another directory.
};

/// The file that exists next to the command log during a conversion. It lists what must be deleted
/// after an interruption: the new files before the commit, the old files after it.
struct Journal {
  core::ClusterIdentity identity{};  // Part of the names of all new files.
  core::ObjectId next_object{};      // Old data objects below this ID are replaced.
  std::vector<WalFile> wal_files{};
};

std::string journal_path(const Stores& stores);

/// None: no conversion is in progress.
core::Result<std::optional<Journal>> read_journal(const Stores& stores);

/// Writes the journal durably. Must precede the first new file.
core::Result<Journal> write_journal(const Options& options, const OldStores& old);

/// Deletes the new files of a conversion that was not committed, and then its journal.
core::Result<void> roll_back(const Stores& stores, const Journal& journal);

/// Deletes the old files of a committed conversion, and then its journal.
/// invalid: the flags name other stores than those that were converted.
core::Result<void> delete_old_files(const Options& options, const Journal& journal);

}  // namespace format1
