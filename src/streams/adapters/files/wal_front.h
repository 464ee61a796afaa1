#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "streams/adapters/wal_owner.h"

namespace adapters {

// The front of a local write-ahead log: the file `front` beside its segments says where the log
// begins, so that what was trimmed can be told from what is missing. docs/internals/formats/wal.md,
// "Front".

struct WalFront {
  std::uint64_t segment = 0;   // The first that anybody needs...
  std::uint64_t sequence = 0;  // ...and the number of its first record, there or to come.
  bool operator==(const WalFront&) const = default;
};

/// Makes the file, durable but for its name, with all the space that it will ever need.
core::Result<void> create_front(const std::string& directory, const WalOwner& owner);

/// Durable on return. To be called before any segment below `front` is removed. It writes over what
/// is there, so that a disk that is full to the last block can be trimmed.
core::Result<void> update_front(const std::string& directory, const WalOwner& owner,
                                const WalFront& front);

/// corrupt: it is missing, damaged, or another log's. unavailable: it cannot be read.
core::Result<WalFront> read_front(const std::string& directory, const WalOwner& owner);

}  // namespace adapters
