#pragma once

#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// Stores snapshots and drops what they replace, beside others who do. Blocks; one thread at a
/// time.
class LogKeeper {
 public:
  explicit LogKeeper(SqlSession session) : session_(std::move(session)) {}

  /// As ports::CommandLog.
  core::Result<void> store_snapshot(const ports::LogSnapshot& snapshot);

  /// Drops at most `limit` of the entries up to `upto`; false if there are more. The row at `upto`
  /// stays: what follows it goes on from its checksum.
  core::Result<bool> truncate(core::Index upto, std::size_t limit);

 private:
  SqlResult<void> store_in_transaction(const ports::LogSnapshot& snapshot);

  SqlSession session_;
};

}  // namespace adapters
