#pragma once

#include <vector>

#include "streams/kafka/groups/group_shards.h"
#include "streams/protocol/kafka/groups/consumer_groups.h"

namespace drivers {

/// The KIP-848 membership protocol, in which the coordinator assigns the partitions.
class ConsumerGroups {
 public:
  ConsumerGroups(Engine& engine, GroupShards& shards, core::Random& random)
      : engine_(engine), shards_(shards), random_(random) {}

  ports::Task<kafka::ConsumerHeartbeatAnswer> beat(kafka::ConsumerHeartbeatRequest request,
                                                   GroupClient client);
  ports::Task<std::vector<kafka::DescribedConsumerGroup>> describe_consumers(
      kafka::GroupNames request);
  /// Expires sessions, resolves the subscriptions again, and stores the changes.
  ports::Task<void> look_after(GroupShardPtr shard, GroupEntryPtr entry);

 private:
  ports::Task<bool> settle(GroupShardPtr shard, GroupEntryPtr entry);

  Engine& engine_;
  GroupShards& shards_;
  core::Random& random_;
};

}  // namespace drivers
