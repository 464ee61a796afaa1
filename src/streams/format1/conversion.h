#pragma once

#include <cstdint>
#include <string>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"

namespace format1 {

// The entry point of this folder, and the only header that other folders may include. The folder
// converts the stores of the first release (format 1); see docs/internals/formats/format-1.md.

/// The stores of one node, as named on the command line.
struct Stores {
  std::string meta;     // The SQLite file of the command log.
  std::string objects;  // The directory of data objects.
  std::string wal;      // The directory of WALs.
  bool is_wal_chain = false;
  bool is_local = true;  // False if `objects` or `wal` is a URL of S3 or PostgreSQL.
};

struct Options {
  Stores stores;
  core::NodeId node{};  // Owns all streams after the conversion.
  std::string label;    // --cluster-id.
  std::uint32_t format_level = 0;
  // Drawn at random by the caller.
  core::ClusterIdentity identity;
  core::StoreId objects_id;
  core::StoreId wal_id;
  core::WallMs now_ms = 0;
};

/// Converts the stores if they have format 1, or finishes a conversion that was interrupted. Does
/// nothing otherwise. Blocks, and logs its progress. The caller must hold the lock of the command
/// log's directory and must not have opened any of the stores.
///
/// corrupt: an old file is corrupt or missing. Other codes: the flags are wrong, another process
/// uses the stores, or the disk failed. Each error names the file and the remedy.
core::Result<void> convert_if_needed(const Options& options);

}  // namespace format1
