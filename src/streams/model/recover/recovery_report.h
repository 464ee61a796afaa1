#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "streams/model/loss/lost_records.h"

namespace stream {

/// Where a command log entry was found.
enum class EntrySource : std::uint8_t { snapshot, archive, wal, database };

/// How the database compares with the stores.
enum class DatabaseState : std::uint8_t {
  empty,
  current,        // Nothing in the stores is ahead of it.
  outdated,       // It lacks entries, or belongs to an earlier generation.
  diverged,       // It has entries that contradict the stores.
  other_cluster,  // A node has founded a new, unused cluster in it.
  unreadable,     // Its snapshot or its entries are corrupt.
};

struct ReportedWal {
  core::Life life;
  std::string url;
  std::uint64_t records = 0;  // Flushes.
  bool is_needed = false;     // The rebuilt log has not recovered it yet.
  bool is_missing = false;
  bool operator==(const ReportedWal&) const = default;
};

/// The findings of a survey or of a completed recovery.
struct RecoveryReport {
  core::ClusterIdentity cluster;
  std::string label{};
  bool is_needed = true;  // False: the database is current, and nothing is changed.
  DatabaseState database = DatabaseState::empty;
  core::Index database_end{};
  std::uint64_t source_generation = 0;
  std::uint64_t generation = 0;  // The new one.
  core::Index snapshot{};        // 0: the archive starts at the first entry.
  core::Index last_entry{};
  EntrySource last_source = EntrySource::snapshot;
  std::uint64_t streams = 0;  // Without deleted ones.
  std::vector<ReportedWal> wals{};
  std::vector<std::string> warnings{};
  /// Reasons why acknowledged records or requests may be lost. The operator must accept them.
  std::vector<std::string> losses{};
  /// Committed data objects that the store lacks or has with another size, and their records.
  std::vector<std::string> missing_objects{};
  std::vector<LostRange> missing_records{};
  bool operator==(const RecoveryReport&) const = default;
};

}  // namespace stream
