#pragma once

#include "streams/kafka/groups/group_shards.h"
#include "streams/protocol/kafka/groups/group_members.h"

namespace drivers {

/// The classic membership protocol, in which the group's leader assigns the partitions.
class ClassicGroups {
 public:
  ClassicGroups(GroupShards& shards, ports::Timers& timers, core::Random& random,
                stream::GroupLimits limits)
      : shards_(shards), timers_(timers), random_(random), limits_(limits) {}

  ports::Task<kafka::JoinGroupAnswer> join(kafka::JoinGroupRequest request, std::int16_t version,
                                           GroupClient client);
  ports::Task<kafka::SyncGroupAnswer> sync(kafka::SyncGroupRequest request);
  ports::Task<kafka::ErrorCode> heartbeat(kafka::HeartbeatRequest request);
  ports::Task<kafka::LeaveGroupAnswer> leave(kafka::LeaveGroupRequest request);

 private:
  GroupShards& shards_;
  ports::Timers& timers_;
  core::Random& random_;
  const stream::GroupLimits limits_;
};

}  // namespace drivers
