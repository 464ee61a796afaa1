#include "streams/http/cleaner/compaction_status.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/model/cleaner/cleaner_plan.h"
#include "streams/model/features.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

using StatusJson = nlohmann::ordered_json;

/// The cost of describing one partition, in the steps of a Slice.
constexpr std::size_t kStepsPerPartition = 16;

const char* compaction_name(stream::Compaction compaction) {
  if (compaction == stream::Compaction::on) return "on";
  return compaction == stream::Compaction::off ? "off" : "not_enabled";
}

bool is_in_transaction(const stream::View& view, core::StreamId id) {
  const stream::Participation first{.stream = id};
  const auto at = view.participations.from(first);
  return at != std::default_sentinel && (*at).key.stream == id;
}

std::uint64_t extent_bytes(const stream::StreamRow& row) {
  std::uint64_t bytes = 0;
  for (const stream::Extent& extent : row.extents) bytes += extent.bytes;
  return bytes;
}

/// A row of the status of a topic.
struct PartitionCompaction {
  core::NodeId owner{};
  core::Offset start = 0;
  core::Offset shared_end = 0;
  core::Offset compacted_end = 0;
  core::Offset end = 0;
  std::uint64_t stored_bytes = 0;
  std::uint64_t backlog_bytes = 0;
  bool is_requested = false;
  bool is_in_transaction = false;
};

PartitionCompaction partition_compaction(const stream::View& view, stream::Partition partition) {
  const stream::StreamRow& row = *partition.row;
  // The time affects only whether a pass is due.
  const auto plan =
      stream::plan_cleaning(view, partition.id, core::PlausibleTime::exact(row.created_ms));
  const bool is_off = stream::compaction_of(view, partition.id) == stream::Compaction::off;
  return {.owner = row.owner.node,
          .start = row.start,
          .shared_end = stream::fork_floor(view, partition.id),
          .compacted_end = std::max(row.start, plan ? plan->dirty_from : 0),
          .end = row.end,
          .stored_bytes = extent_bytes(row),
          .backlog_bytes = is_off ? 0 : stream::cleaner_backlog(view, partition.id).dirty_bytes,
          .is_requested = plan && plan->seen.request != core::Index{},
          .is_in_transaction = is_in_transaction(view, partition.id)};
}

StatusJson partition_json(std::size_t index, const PartitionCompaction& one) {
  return {{"partition", index},
          {"owner", core::raw(one.owner)},
          {"start_offset", one.start},
          {"fork_offset", one.shared_end},
          {"compacted_offset", one.compacted_end},
          {"end_offset", one.end},
          {"stored_bytes", one.stored_bytes},
          {"backlog_bytes", one.backlog_bytes},
          {"requested", one.is_requested},
          {"in_transaction", one.is_in_transaction}};
}

ports::Task<StatusJson> describe_compaction(stream::ViewPtr view, std::string topic, Slice& slice) {
  const std::vector<stream::Partition> partitions = stream::partitions_of(*view, topic);
  StatusJson rows = StatusJson::array();
  PartitionCompaction total;
  for (const stream::Partition& partition : partitions) {
    if (slice.is_full(kStepsPerPartition)) co_await slice.pause();
    const PartitionCompaction one = partition_compaction(*view, partition);
    total.stored_bytes += one.stored_bytes;
    total.backlog_bytes += one.backlog_bytes;
    total.is_requested = total.is_requested || one.is_requested;
    rows.push_back(partition_json(rows.size(), one));
  }
  const stream::TopicSettings* settings = stream::settings_of(*view, topic);
  StatusJson status;
  status["topic"] = topic;
  status["compaction"] = compaction_name(topic_compaction(*view, topic));
  status["stored_bytes"] = total.stored_bytes;
  status["backlog_bytes"] = total.backlog_bytes;
  status["requested"] = total.is_requested;
  status["min_lag_ms"] = settings == nullptr ? 0 : stream::cleaner_rules(*settings).min_lag_ms;
  status["partitions"] = std::move(rows);
  co_return status;
}

ports::Task<std::set<std::string>> compacted_topic_names(stream::ViewPtr view,
                                                         durable::ListQuery query, Slice& slice) {
  std::set<std::string> names;
  for (const auto& [first, nothing] : view->topics) {
    if (slice.is_full(kStepsPerPartition)) co_await slice.pause();
    if (stream::compaction_of(*view, first) == stream::Compaction::off) continue;
    const std::string name = stream::topic_of(*view, *view->find(first)).value_or("");
    if (name <= query.start_after || !name.starts_with(query.prefix)) continue;
    names.insert(name);
    if (names.size() > query.limit) names.erase(std::prev(names.end()));
  }
  co_return names;
}

StatusJson owned_partition_json(const Engine& engine, std::size_t index,
                                stream::Partition partition) {
  const StreamTail tail = engine.status().tail(partition.id, *partition.row);
  const auto error = engine.status().cleaner_errors().find(partition.id);
  return {{"partition", index},
          {"end_offset", std::max(partition.row->end, tail.end)},
          {"stored_bytes", extent_bytes(*partition.row) + tail.backlog_bytes},
          {"error", error == engine.status().cleaner_errors().end() ? StatusJson()
                                                                    : StatusJson(error->second)}};
}

}  // namespace

ports::Task<core::Result<stream::ViewPtr>> view_with_topic(const LocalNode& engine,
                                                           std::string topic) {
  if (!stream::is_topic_name(topic)) {
    co_return core::fail(
        core::Errc::invalid,
        fmt::format("invalid topic name '{}': use 1 to {} letters, digits, dots, "
                    "underscores or dashes",
                    topic.substr(0, stream::kMaxTopicName + 1), stream::kMaxTopicName));
  }
  if (!stream::id_of_topic(*engine.view(), topic)) {
    CO_TRY_VOID(co_await engine.proposer().sync());
  }
  const stream::ViewPtr view = engine.view();
  if (stream::id_of_topic(*view, topic)) co_return view;
  co_return core::fail(
      core::Errc::not_found,
      fmt::format("there is no topic '{}'; `clouduler topic ls` lists the topics", topic));
}

stream::Compaction topic_compaction(const stream::View& view, const std::string& topic) {
  const std::vector<stream::Partition> partitions = stream::partitions_of(view, topic);
  if (partitions.empty()) return stream::Compaction::off;
  // The partitions differ only in their age, and the oldest one has the lowest ID.
  const auto oldest = std::ranges::min_element(partitions, {}, &stream::Partition::id);
  return stream::compaction_of(view, oldest->id);
}

CompactionReply topic_compaction_status(const Engine& engine, std::string topic) {
  CO_TRY(const stream::ViewPtr view, co_await view_with_topic(engine, topic));
  Slice slice(engine.executor());
  StatusJson status = co_await describe_compaction(view, topic, slice);
  status["applied_index"] = core::raw(view->applied);
  co_return status;
}

CompactionReply list_compacted_topics(const Engine& engine, durable::ListQuery query) {
  // During an outage of the command log, the list is as new as this node's view.
  (void)co_await engine.proposer().sync();
  const stream::ViewPtr view = engine.view();
  Slice slice(engine.executor());
  const std::set<std::string> names = co_await compacted_topic_names(view, query, slice);
  StatusJson topics = StatusJson::array();
  for (const std::string& name : names) {
    StatusJson status = co_await describe_compaction(view, name, slice);
    status.erase("partitions");
    topics.push_back(std::move(status));
  }
  StatusJson page;
  page["available"] = view->nodes.cluster.supports(stream::feature::kKeyCompaction);
  page["enabled_for_all"] = view->cleaner.is_enabled_for_all;
  page["topics"] = std::move(topics);
  if (names.size() == query.limit) page["next_start_after"] = *names.rbegin();
  co_return page;
}

CompactionReply owner_compaction_status(const Engine& engine, std::string topic) {
  CO_TRY(const stream::ViewPtr view, co_await view_with_topic(engine, topic));
  const std::size_t count = stream::partitions_of(*view, topic).size();
  Slice slice(engine.executor());
  StatusJson rows = StatusJson::array();
  for (std::size_t index = 0; index < count; ++index) {
    if (slice.is_full(kStepsPerPartition)) co_await slice.pause();
    // An upload during a pause moves bytes from memory to the view.
    const stream::ViewPtr now = engine.view();
    const auto partition = stream::partition_of(*now, topic, static_cast<std::int32_t>(index));
    if (partition.row == nullptr || !engine.owns(*partition.row)) continue;
    rows.push_back(owned_partition_json(engine, index, partition));
  }
  StatusJson status;
  status["node"] = core::raw(engine.life().node);
  status["failures"] = engine.status().cleaner_stats().failures;
  status["partitions"] = std::move(rows);
  co_return status;
}

}  // namespace drivers
