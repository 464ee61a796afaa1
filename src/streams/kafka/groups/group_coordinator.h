#pragma once

#include "streams/kafka/groups/classic_groups.h"
#include "streams/kafka/groups/group_admin.h"
#include "streams/kafka/groups/group_janitor.h"

namespace drivers {

/// Owns and connects the services for consumer groups. State that members rely on is durable before
/// they receive it, so the next coordinator continues with the same members and generation. The
/// services run on the logic thread, and outlive their callers.
struct GroupCoordinator {
  GroupCoordinator(Engine& engine, const GroupOptions& options, core::Random seeded)
      : random(seeded),
        shards(engine, options.consumers),
        classic(shards, engine.timers(), random, options.limits),
        consumers(engine, shards, random),
        commits(engine, shards, options.offsets_kept),
        admin(engine, shards),
        janitor(engine, shards, consumers, commits, options) {}
  GroupCoordinator(const GroupCoordinator&) = delete;

  core::Random random;  // For member IDs.
  GroupShards shards;
  ClassicGroups classic;
  ConsumerGroups consumers;
  GroupCommits commits;
  GroupAdmin admin;
  GroupJanitor janitor;
};

}  // namespace drivers
