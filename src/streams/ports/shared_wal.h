#pragma once

#include <functional>
#include <vector>

#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace ports {

struct ListedWal {
  core::Life life;
  bool is_removed = false;  // It was recovered; only the marker of its removal counts.
  bool operator==(const ListedWal&) const = default;
};

/// A WalStore that several nodes can use at once. It adds read-only access to the WALs of other
/// nodes, whose writers may be running.
class SharedWalStore : public WalStore {
 public:
  /// The store that holds the WALs. It also holds generation markers (ports/generation.h).
  virtual ObjectStore& objects() = 0;

  /// As `take_over`, but fails with `corrupt` if the WAL ends before `length` records. It then
  /// writes no seal, which would take the name of the object that an operator has to restore.
  virtual Task<core::Result<void>> take_over_complete(core::Life ended, std::uint64_t length) = 0;

  /// The WALs of all nodes of the cluster, removed ones included, ordered by life.
  virtual Task<core::Result<std::vector<ListedWal>>> list_all() = 0;

  /// Passes each record of the WAL to `visit`, in order, without sealing it, and returns its
  /// origin.
  ///
  /// not_found: the WAL is missing or removed. A writer that trims concurrently can cause not_found
  /// or corrupt. After any error, the records that were visited are valid but incomplete.
  virtual Task<core::Result<WalOrigin>> scan(core::Life life,
                                             std::function<void(const WalRecord&)> visit) = 0;
};

/// Null if `wals` belongs to one node alone.
inline SharedWalStore* as_shared(WalStore& wals) {
  return dynamic_cast<SharedWalStore*>(&wals);
}

}  // namespace ports
