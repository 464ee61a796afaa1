#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "streams/model/groups/group_ledger.h"
#include "streams/model/state/view.h"

namespace stream {

/// The record with which a coordinator begins to write, or begins a snapshot. It states that the
/// records after it take the first `rewinds` rewinds into account (see rewinds.h). Below
/// kRecordedLoss, it does so only after a rewind.
StoredOpening opening_of(const View& view, core::NodeId node, std::size_t rewinds);

/// Lowers an offset that a client commits if its leader epoch shows that it covers lost records.
void correct_by_leader_epoch(const View& view, StoredOffset& offset);

/// Loads the records of one internal group stream, and corrects those that precede a rewind. Their
/// offsets are lowered to where the partition continued. Their members are removed, so that they
/// join again and drop the positions that they hold in memory.
class GroupReplay {
 public:
  /// `stream` is the internal stream's row in `view`. All references must outlive the replay.
  GroupReplay(const View& view, const StreamRow& stream, GroupLedger& ledger, core::WallMs now_ms)
      : view_(view), stream_(stream), ledger_(ledger), now_ms_(now_ms) {}

  /// Applies the next record, which was written at the stream epoch `epoch`.
  void apply(GroupRecord record, core::Epoch epoch);

  /// Whether the ledger differs from the stored records.
  bool has_corrections() const { return has_corrections_; }

 private:
  bool precedes_rewind(std::size_t index) const;
  bool precedes_any_rewind() const;
  bool precedes_loss(const Loss& mark, core::WallMs written_ms) const;
  void open(const StoredOpening& opening);
  void correct(StoredCommit& commit);
  void correct(StoredPending& pending);
  bool renew(core::WallMs& written_ms);

  const View& view_;
  const StreamRow& stream_;
  GroupLedger& ledger_;
  const core::WallMs now_ms_;
  core::Epoch epoch_{};               // Of the current record.
  std::optional<std::size_t> known_;  // Rewinds that its writer knew; none for an older release.
  std::map<std::uint64_t, Loss> unended_;  // Producers whose outcome may be part of that loss.
  bool has_corrections_ = false;
};

}  // namespace stream
