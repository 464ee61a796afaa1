#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "streams/model/state/view.h"

// A rewind is an event after which streams assign offsets again: an abandoned WAL, a restore, or a
// recovery with loss. `Nodes::abandoned` lists all rewinds in order. The last two kinds affect the
// whole cluster, and are listed as node 0 with the epoch at which all streams continued.
// See docs/internals/client-identities.md.

namespace stream {

/// Bounds a stream's row. Beyond it, the two oldest marks are merged.
inline constexpr std::size_t kMaxEarlierLosses = 16;

inline bool is_cluster_rewind(core::Life entry) {
  return entry.node == core::NodeId{};
}

std::size_t count_abandoned_wals(const View& view);

/// Sets the stream's loss mark. From kRecordedLoss, also keeps the earlier marks and aborts the
/// open transactions that include the stream, because their records may be among the lost ones.
void mark_loss(View& view, core::StreamId id, const Loss& loss);

/// The loss marks of a stream, oldest first.
std::vector<Loss> loss_marks(const StreamRow& row);

/// The offset at which the stream continued after the cluster rewind to `epoch`. None if the stream
/// is younger, or if it lost nothing and has not been opened since.
std::optional<core::Offset> rewound_end(const StreamRow& row, core::Epoch epoch);

/// The first offset that was assigned again after a client read a record of `leader_epoch`. None if
/// no rewind followed.
std::optional<core::Offset> first_reassigned(const View& view, const StreamRow& row,
                                             core::Epoch leader_epoch);

/// The offset at which the stream continued after its newest rewind. None if it had none.
std::optional<core::Offset> last_rewound_end(const View& view, const StreamRow& row);

/// Whether the stream had a rewind, and no trim or key compaction has removed a later record.
bool is_complete_since_rewind(const View& view, const StreamRow& row);

/// A number that changes whenever a range of the stream may get other content under the same
/// offsets and compaction revision. 0 if that has never happened.
std::uint64_t timeline_of(const View& view, const StreamRow& row);

}  // namespace stream
