#pragma once

#include <string>
#include <utility>

#include "streams/model/cleaner/cleaner_plan.h"
#include "tests/streams/model/state/apply_world.h"

namespace stream {

/// A state at the newest format level, with helpers for compacted topics.
class CleanerWorld : public ApplyTest {
 protected:
  /// Creates an open stream that is the first partition of a compacted topic.
  StreamId create_compacted(const std::string& name, TopicSettings settings = {}) {
    settings.emplace("cleanup.policy", "compact");
    const StreamId id = create(name, {.life = kLife, .name = name, .topic = std::move(settings)});
    open(id);
    return id;
  }

  void configure(StreamId id, const TopicSettings& wanted) {
    const TopicSettings seen = row(id).topic ? *row(id).topic : TopicSettings();
    const ConfigureTopic command{.life = kLife, .stream = id, .seen = seen, .wanted = wanted};
    EXPECT_EQ(run(command).verdict, Verdict::applied);
  }

  /// Reserves an object, and returns the command that replaces all extents by 4 bytes in it.
  CleanExtents clean_all(StreamId id) {
    const ObjectId object = reserve();
    const Extent to{
        .object = object, .base = row(id).extents.front().base, .end = row(id).end, .bytes = 4};
    return {.life = kLife,
            .object = object,
            .bytes = 100,
            .rewrite = {.stream = id, .from = row(id).extents, .to = to},
            .revision = cleaner(id).revision,
            .floor = fork_floor(state, id),
            .end = row(id).end};
  }

  CleanerPlan plan(StreamId id, core::WallMs now) {
    return plan_cleaning(state, id, core::PlausibleTime::exact(now)).value();
  }

  FinishCleaning finish_of(StreamId id, const PassResult& result, core::WallMs now) {
    FinishCleaning command =
        finish_cleaning(plan(id, now), result, core::PlausibleTime::exact(now));
    command.life = kLife;
    return command;
  }
  void finish(StreamId id, const PassResult& result, core::WallMs now) {
    EXPECT_EQ(run(finish_of(id, result, now)).verdict, Verdict::applied);
  }

  core::Index request(StreamId id) {
    const Outcome outcome = run(RequestCompaction{.life = kLife, .streams = {id}});
    EXPECT_EQ(outcome.verdict, Verdict::applied);
    state.applied = next(state.applied);
    return core::Index{outcome.value};
  }

  const CleanerRow& cleaner(StreamId id) { return cleaner_row(row(id)); }
};

}  // namespace stream
