#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "streams/model/groups/consumer_group.h"
#include "streams/model/groups/group_offsets.h"
#include "streams/model/groups/group_record.h"

namespace stream {

/// The stored state of one group. At most one of `classic` and `consumers` is set.
struct DurableGroup {
  std::optional<StoredGroup> classic{};      // The last generation that was stored.
  std::optional<ConsumerGroup> consumers{};  // Only restored; it never receives a heartbeat.
  GroupOffsets offsets{};
  core::WallMs used_ms = 0;  // The time of its newest record; retention counts from here.
};

/// The result of applying the records of one internal stream in order
/// (docs/internals/formats/consumer-groups.md).
///
/// A coordinator applies each record here both when it loads the record and when it has stored it.
/// So the ledger always equals what the next coordinator will load, even while the live groups are
/// ahead of it.
class GroupLedger {
 public:
  void apply(const GroupRecord& record);

  const std::map<std::string, DurableGroup>& groups() const { return groups_; }
  /// Null if the group has no record.
  const DurableGroup* find(const std::string& group) const;
  /// Empty if the group has no record.
  const GroupOffsets& offsets(const std::string& group) const;
  /// Whether the producer has staged offsets in any group and has not ended its transaction.
  bool has_transaction(std::uint64_t producer) const;

  /// Encoded records that recreate this ledger, in batches of about `batch_records`. A group's
  /// records are never split, so applying any prefix of the batches to this ledger changes nothing.
  std::vector<std::vector<std::string>> snapshot(std::size_t batch_records) const;

 private:
  DurableGroup& touch(const std::string& group, core::WallMs at_ms);

  std::map<std::string, DurableGroup> groups_;
};

}  // namespace stream
