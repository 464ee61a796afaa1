#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/kafka/groups/group_shard.h"
#include "streams/model/groups/group_record.h"
#include "streams/model/groups/group_settings.h"
#include "streams/model/rewind/group_replay.h"
#include "streams/protocol/kafka/groups/group_admin.h"

namespace drivers {

/// The number of internal streams. It is part of the stored format: a group's stream depends on it.
inline constexpr std::size_t kGroupShards = 16;

/// Loads and stores the groups whose internal streams this node owns. A group's name determines its
/// stream, and the stream's owner is the group's coordinator.
class GroupShards {
 public:
  GroupShards(Engine& engine, stream::ConsumerLimits limits) : engine_(engine), limits_(limits) {}

  static std::string stream_name(std::size_t index);
  /// Returns the group's internal stream; empty if the streams cannot be created now.
  ports::Task<std::optional<core::StreamId>> stream_of(std::string group);
  ports::Task<std::vector<kafka::Coordinator>> find(kafka::FindCoordinatorRequest request);

  // These load the shards that are not in memory.
  ports::Task<FoundGroup> look_up(std::string group, bool may_create);
  ports::Task<core::Result<GroupShardPtr>> shard(std::size_t index);
  /// Fails with `unavailable` if one of this node's shards cannot be loaded.
  ports::Task<core::Result<std::vector<GroupShardPtr>>> own_shards();

  /// Returns the shards in memory. Each may be null, loading or stale.
  const std::array<GroupShardPtr, kGroupShards>& held() const { return shards_; }
  /// Returns a loaded shard, or null. Drops a shard that has moved or needs a reload.
  GroupShardPtr keep_if_current(std::size_t index);
  bool is_mine(const GroupShard& shard) const;

  ports::Task<core::Result<void>> store(GroupShardPtr shard, stream::GroupRecord record);
  /// Stores a classic group that has become empty, after its record in flight, if there is one.
  ports::Task<core::Result<void>> store_if_emptied(GroupShardPtr shard, GroupEntryPtr entry);
  ports::Task<void> rewrite(GroupShardPtr shard);
  /// A request that arrives while the removal is being stored finds no group, or creates a new one.
  ports::Task<core::Result<void>> remove_group(GroupShardPtr shard, std::string name);

  /// Drops all shards, and refuses to load any.
  void end();
  bool is_ending() const { return is_ending_; }

  // The inputs of the groups' state machines.
  core::Time now() const { return engine_.timers().now(); }
  /// The latest plausible time, so that a jump of the wall clock deletes no committed offsets.
  core::WallMs wall_now() const { return engine_.now().date_ms(); }
  stream::ConsumerGroup::FindTopics finder() const;
  stream::ConsumerTimes times_of(const std::string& group) const;

 private:
  static std::size_t index_of(const std::string& group);
  ports::Task<bool> make_streams();
  ports::Task<core::Result<core::Offset>> append(const GroupShard& shard,
                                                 std::vector<std::string> values);
  ports::Task<core::Result<void>> load(GroupShardPtr shard);
  core::Result<void> take_in(GroupShard& shard, stream::GroupReplay& replay,
                             const stream::ReadReply& read);
  void restore_entries(GroupShard& shard);
  core::Result<core::Offset> skip_unreadable(GroupShard& shard, core::Offset from,
                                             const core::Result<stream::ReadReply>& read);
  bool needs_reload(const GroupShard& shard) const;

  Engine& engine_;
  const stream::ConsumerLimits limits_;
  std::array<GroupShardPtr, kGroupShards> shards_;
  bool has_streams_ = false;
  bool is_ending_ = false;
};

}  // namespace drivers
