#include <algorithm>
#include <string>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/cli/server/node_admin.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/model/topic.h"
#include "streams/protocol/http/target.h"

namespace app {
namespace {

drivers::TopicFacts facts_of(const drivers::EngineContext& context, const stream::View& view,
                             std::string topic) {
  drivers::TopicFacts facts{.name = std::move(topic)};
  for (const stream::Partition& one : stream::partitions_of(view, facts.name)) {
    const core::Offset end = drivers::known_end(context, one);
    facts.records += end - std::min(end, one.row->start);
    facts.partitions += 1;
  }
  return facts;
}

}  // namespace

ports::Task<std::vector<drivers::TopicFacts>> NodeAdmin::topics(durable::ListQuery wanted) {
  const stream::ViewPtr view = context().view();
  std::vector<drivers::TopicFacts> found;
  drivers::Slice slice(context().ports.executor);
  const std::string& from = std::max(wanted.prefix, wanted.start_after);
  for (auto at = view->names.from(from); at != std::default_sentinel; ++at) {
    const auto [name, id] = *at;
    if (found.size() >= wanted.limit || !name.starts_with(wanted.prefix)) break;
    if (slice.is_full()) co_await slice.pause();
    const stream::StreamRow* row = view->find(id);
    const bool is_listed = name != wanted.start_after && !durable::is_reserved(name) &&
                           row != nullptr && !row->deleted;
    auto topic = is_listed ? stream::topic_of(*view, *row) : std::nullopt;
    if (!topic || stream::partition_of(*view, *topic, 0).id != id) continue;
    drivers::TopicFacts& facts = found.emplace_back(facts_of(context(), *view, std::move(*topic)));
    facts.first = name;
    if (slice.is_full(facts.partitions)) co_await slice.pause();
  }
  co_return found;
}

}  // namespace app
