#pragma once

#include <string>
#include <vector>

#include "streams/kafka/groups/group_shards.h"
#include "streams/protocol/admin/listings.h"
#include "streams/protocol/kafka/groups/group_admin.h"
#include "streams/protocol/kafka/groups/group_offsets.h"

namespace drivers {

/// How far a group is behind in a partition.
struct GroupLag {
  std::string group;
  std::string topic;
  std::int32_t partition = 0;
  std::uint64_t records = 0;
};

/// Lists, describes and deletes the groups that this node coordinates.
class GroupAdmin {
 public:
  GroupAdmin(Engine& engine, GroupShards& shards) : engine_(engine), shards_(shards) {}

  ports::Task<std::vector<kafka::DescribedGroup>> describe(kafka::GroupNames request,
                                                           std::int16_t version);
  ports::Task<kafka::ListedGroups> list(kafka::ListGroupsRequest request);
  ports::Task<std::vector<kafka::DeletedGroup>> remove(kafka::GroupNames request);
  ports::Task<kafka::OffsetDeleteAnswer> forget_offsets(kafka::OffsetDeleteRequest request);

  /// Returns at most `most` lags, of the shards that are already loaded.
  std::vector<GroupLag> lags(std::size_t most) const;
  /// Returns all groups by name, with at most `most` offsets in total. Fails with `unavailable` if
  /// a shard cannot be loaded.
  ports::Task<core::Result<std::vector<admin::ConsumerGroup>>> standings(std::size_t most);

 private:
  Engine& engine_;
  GroupShards& shards_;
};

}  // namespace drivers
