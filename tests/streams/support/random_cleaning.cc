#include "tests/streams/support/random_cleaning.h"

#include <string>

#include "streams/model/cleaner/cleaner_plan.h"

namespace tests {
namespace {

core::StreamId prefer_compacted(core::Random& random, const stream::View& view,
                                core::StreamId otherwise) {
  for (const auto& [id, row] : view.streams) {
    const bool is_compacted = stream::compaction_of(view, id) != stream::Compaction::off;
    if (is_compacted && !row.extents.empty() && random.chance(80)) return id;
  }
  return otherwise;
}

stream::Command random_clean_extents(core::Random& random, const stream::View& view,
                                     core::Life life, core::StreamId id) {
  stream::CleanExtents command{.life = life, .bytes = 100, .rewrite = {id, {}, {}}};
  for (const auto& [object, row] : view.objects) {
    if (row.state != stream::ObjectState::reserved || random.chance(30)) continue;
    command.object = object;
    command.life = row.life;
  }
  const stream::StreamRow* row = view.find(id);
  if (row == nullptr || row->extents.empty()) return command;
  command.rewrite.from = row->extents;
  command.rewrite.to = {
      .object = command.object, .base = row->extents.front().base, .end = row->end, .bytes = 50};
  command.revision = stream::cleaner_row(*row).revision + (random.chance(10) ? 1 : 0);
  command.floor = random.chance(80) ? stream::fork_floor(view, id) : 0;
  command.end = row->end + (random.chance(10) ? 1 : 0);
  return command;
}

stream::Command random_finish(core::Random& random, const stream::View& view, core::Life life,
                              core::StreamId id) {
  const auto now = static_cast<core::WallMs>(random.below(100'000));
  const auto plan = stream::plan_cleaning(view, id, core::PlausibleTime::exact(now));
  if (!plan) return stream::FinishCleaning{.life = life, .stream = id};
  const stream::PassResult result{.end = plan->end + (random.chance(10) ? 1 : 0),
                                  .bytes = random.below(100),
                                  .is_partial = random.chance(20)};
  stream::FinishCleaning command =
      stream::finish_cleaning(*plan, result, core::PlausibleTime::exact(now));
  command.life = life;
  command.revision += random.chance(10) ? 1 : 0;
  return command;
}

stream::Command random_group_config(core::Random& random, const stream::View& view,
                                    core::Life life) {
  stream::ConfigureGroup command{
      .life = life, .group = "g" + std::to_string(random.below(12)), .seen = {}, .wanted = {}};
  const stream::GroupSettings* stored = view.group_configs.find(command.group);
  if (stored != nullptr && random.chance(90)) command.seen = *stored;
  if (random.chance(80)) {
    command.wanted["consumer.session.timeout.ms"] = std::to_string(45'000 + random.below(3));
  }
  return command;
}

}  // namespace

stream::Command random_cleaning(core::Random& random, const stream::View& view, core::Life life,
                                core::StreamId stream) {
  const core::StreamId id = prefer_compacted(random, view, stream);
  switch (random.below(7)) {
    case 0:
      return stream::EnableCompaction{.life = life,
                                      .topic = random.chance(20) ? core::StreamId{} : id};
    case 1: return stream::RequestCompaction{.life = life, .streams = {id, stream}};
    case 2: return random_finish(random, view, life, id);
    case 3: return random_group_config(random, view, life);
    default: return random_clean_extents(random, view, life, id);
  }
}

}  // namespace tests
