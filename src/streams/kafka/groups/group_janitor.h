#pragma once

#include "streams/kafka/groups/consumer_groups.h"
#include "streams/kafka/groups/group_commits.h"
#include "streams/kafka/groups/group_options.h"

namespace drivers {

/// The background work for groups: session timeouts, retention, snapshots and transaction outcomes.
class GroupJanitor {
 public:
  GroupJanitor(Engine& engine, GroupShards& shards, ConsumerGroups& consumers,
               GroupCommits& commits, const GroupOptions& options)
      : engine_(engine),
        shards_(shards),
        consumers_(consumers),
        commits_(commits),
        options_(options),
        ending_(engine.executor()) {}

  ports::Task<void> run();
  /// Ends run() and drops the shards, so that waiting members receive NOT_COORDINATOR.
  void end();

 private:
  ports::Task<void> run_groups();
  ports::Task<void> look_after(GroupShardPtr shard);
  ports::Task<void> forget_leftovers(GroupShardPtr shard);

  Engine& engine_;
  GroupShards& shards_;
  ConsumerGroups& consumers_;
  GroupCommits& commits_;
  const GroupOptions options_;
  ports::Signal ending_;
};

}  // namespace drivers
