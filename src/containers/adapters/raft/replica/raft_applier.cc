#include "containers/adapters/raft/replica/raft_applier.h"

#include <fmt/format.h>

#include <utility>

namespace adapters {

core::Result<std::optional<core::Index>> RaftApplier::apply(const RaftEntry& entry) {
  std::optional<core::Index> first;
  if (entry.kind == kRaftCommand) {
    auto batch = decode_batch(entry.data);
    if (!batch) {
      return core::fail(batch.error(), fmt::format("entry {} of the Raft log: {}", index_ + 1,
                                                   batch.error().context));
    }
    bytes_since_snapshot_ += entry.data.size();
    first = log_.apply(std::move(*batch));
  }
  ++index_;
  return first;
}

core::Result<void> RaftApplier::restore(const RaftSnapshot& snapshot) {
  if (const auto restored = log_.restore(snapshot.bytes); !restored) {
    return core::fail(restored.error(),
                      "cannot restore a Raft snapshot: " + restored.error().context);
  }
  index_ = snapshot.point.index;
  note_snapshot(snapshot.bytes.size());
  return {};
}

std::optional<std::string> RaftApplier::take_snapshot_if_due() {
  const bool has_enough_entries = index_ > snapshot_index_ &&  //
                                  index_ - snapshot_index_ >= snapshot_entries_;
  const bool has_enough = has_enough_entries || bytes_since_snapshot_ >= due_bytes_;
  if (!has_enough || bytes_since_snapshot_ < snapshot_bytes_) return std::nullopt;
  std::string bytes = encode();
  note_snapshot(bytes.size());
  return bytes;
}

void RaftApplier::note_snapshot(std::uint64_t bytes) {
  snapshot_index_ = index_;
  snapshot_bytes_ = bytes;
  bytes_since_snapshot_ = 0;
}

}  // namespace adapters
