#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "streams/model/groups/group_record.h"

namespace stream {

/// The committed offsets of one group, and the offsets that open transactions have staged for it.
///
/// As in Kafka, the offset that was written last wins, and a transaction's offset is written when
/// it is staged, not when the transaction commits. So an offset that takes effect discards every
/// offset that was staged earlier for its partition.
class GroupOffsets {
 public:
  using Place = std::pair<std::string, std::int32_t>;  // Topic and partition.

  /// A negative offset deletes the partition's offsets. If it names a stream, it deletes only
  /// offsets in that stream: the topic may have been recreated.
  void commit(const StoredOffset& offset);
  void stage(std::uint64_t producer, const std::vector<StoredOffset>& offsets);
  void end_transaction(std::uint64_t producer, bool commits);

  const std::map<Place, StoredOffset>& committed() const { return committed_; }
  /// Whether an open transaction may still change the partition's committed offset.
  bool is_staged(const Place& place) const { return staged_.contains(place); }
  /// Whether the producer has staged offsets, discarded ones included, and has not ended.
  bool has_transaction(std::uint64_t producer) const { return producers_.contains(producer); }
  const std::set<std::uint64_t>& producers() const { return producers_; }
  bool has_transactions() const { return !producers_.empty(); }

  /// Records that recreate this state. They must be stored in one batch, because the first record
  /// discards the staged offsets that the others bring back.
  std::vector<GroupRecord> records(const std::string& group, core::WallMs at_ms) const;

  bool operator==(const GroupOffsets&) const = default;

 private:
  struct Staged {
    std::uint64_t producer = 0;
    StoredOffset offset;
    bool operator==(const Staged&) const = default;
  };

  void set_committed(const Place& place, const StoredOffset& offset);

  std::map<Place, StoredOffset> committed_;
  std::map<Place, std::vector<Staged>> staged_;  // Oldest first; never empty.
  std::set<std::uint64_t> producers_;
};

}  // namespace stream
