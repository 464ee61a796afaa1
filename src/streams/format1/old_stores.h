#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/core/result.h"
#include "streams/format1/conversion.h"
#include "streams/format1/old_batch.h"
#include "streams/format1/old_wal.h"
#include "streams/model/state/view.h"

namespace format1 {

/// What a stream has in the WALs beyond the end that the command log knows.
struct Tail {
  core::Offset end = 0;
  std::optional<stream::StreamEnd> ended{};
};

/// The format-1 stores of a node, after they have been checked against each other.
struct OldStores {
  stream::View state{};
  std::vector<OldWal> wals{};
  std::map<core::StreamId, Tail> tails{};
  std::uint64_t bytes = 0;  // Of the records to convert.
};

/// Reads the command log and the WALs, and checks that the data objects exist. Changes nothing.
///
/// corrupt: a file is corrupt, missing, or newer than the command log. invalid: the flags do not
/// name the WAL directory that the node used.
core::Result<OldStores> open_old_stores(const Stores& stores);

using BatchVisitor = std::function<core::Result<void>(core::StreamId, const OldBatch&)>;

/// Visits the appends that are only in the WALs and that a stream or one of its forks can still
/// read, in order. Returns the tails of the streams that the WALs extend or close.
core::Result<std::map<core::StreamId, Tail>> replay_old_wals(const Stores& stores,
                                                             const OldStores& old,
                                                             const BatchVisitor& visit);

/// The node recorded a clean stop, so the command log has the last use of each stream with a TTL.
bool has_stopped_cleanly(const OldStores& old);

}  // namespace format1
