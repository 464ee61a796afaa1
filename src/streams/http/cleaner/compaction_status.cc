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

admin::PartitionCompaction partition_compaction(const stream::View& view, std::size_t index,
                                                stream::Partition partition) {
  const stream::StreamRow& row = *partition.row;
  // The time affects only whether a pass is due.
  const auto plan =
      stream::plan_cleaning(view, partition.id, core::PlausibleTime::exact(row.created_ms));
  const bool is_off = stream::compaction_of(view, partition.id) == stream::Compaction::off;
  return {.partition = index,
          .owner = raw(row.owner.node),
          .start_offset = row.start,
          .fork_offset = stream::fork_floor(view, partition.id),
          .compacted_offset = std::max(row.start, plan ? plan->dirty_from : 0),
          .end_offset = row.end,
          .stored_bytes = extent_bytes(row),
          .backlog_bytes = is_off ? 0 : stream::cleaner_backlog(view, partition.id).dirty_bytes,
          .requested = plan && plan->seen.request != core::Index{},
          .in_transaction = is_in_transaction(view, partition.id)};
}

ports::Task<admin::TopicCompaction> describe_compaction(stream::ViewPtr view, std::string topic,
                                                        Slice& slice) {
  const stream::TopicSettings* settings = stream::settings_of(*view, topic);
  admin::TopicCompaction status{
      .topic = topic,
      .compaction = compaction_name(topic_compaction(*view, topic)),
      .min_lag_ms = settings == nullptr ? 0 : stream::cleaner_rules(*settings).min_lag_ms};
  const std::vector<stream::Partition> partitions = stream::partitions_of(*view, topic);
  for (const stream::Partition& partition : partitions) {
    if (slice.is_full(kStepsPerPartition)) co_await slice.pause();
    const auto one = partition_compaction(*view, status.partitions.size(), partition);
    status.stored_bytes += one.stored_bytes;
    status.backlog_bytes += one.backlog_bytes;
    status.requested = status.requested || one.requested;
    status.partitions.push_back(one);
  }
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

admin::OwnedPartition owned_partition(const Engine& engine, std::size_t index,
                                      stream::Partition partition) {
  const StreamTail tail = engine.status().tail(partition.id, *partition.row);
  const auto error = engine.status().cleaner_errors().find(partition.id);
  admin::OwnedPartition owned{.partition = index,
                              .end_offset = std::max(partition.row->end, tail.end),
                              .stored_bytes = extent_bytes(*partition.row) + tail.backlog_bytes};
  if (error != engine.status().cleaner_errors().end()) owned.error = error->second;
  return owned;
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

ports::Task<core::Result<admin::TopicCompaction>> topic_compaction_status(const Engine& engine,
                                                                          std::string topic) {
  CO_TRY(const stream::ViewPtr view, co_await view_with_topic(engine, topic));
  Slice slice(engine.executor());
  admin::TopicCompaction status = co_await describe_compaction(view, topic, slice);
  status.applied_index = core::raw(view->applied);
  co_return status;
}

ports::Task<admin::CompactedTopicPage> list_compacted_topics(const Engine& engine,
                                                             durable::ListQuery query) {
  // During an outage of the command log, the list is as new as this node's view.
  (void)co_await engine.proposer().sync();
  const stream::ViewPtr view = engine.view();
  Slice slice(engine.executor());
  const std::set<std::string> names = co_await compacted_topic_names(view, query, slice);
  admin::CompactedTopicPage page{
      .available = view->nodes.cluster.supports(stream::feature::kKeyCompaction),
      .enabled_for_all = view->cleaner.is_enabled_for_all};
  for (const std::string& name : names) {
    admin::TopicCompaction status = co_await describe_compaction(view, name, slice);
    status.partitions = {};
    page.topics.push_back(std::move(status));
  }
  if (names.size() == query.limit) page.next_start_after = *names.rbegin();
  co_return page;
}

ports::Task<core::Result<admin::OwnerCompaction>> owner_compaction_status(const Engine& engine,
                                                                          std::string topic) {
  CO_TRY(const stream::ViewPtr view, co_await view_with_topic(engine, topic));
  const std::size_t count = stream::partitions_of(*view, topic).size();
  Slice slice(engine.executor());
  std::vector<admin::OwnedPartition> rows;
  for (std::size_t index = 0; index < count; ++index) {
    if (slice.is_full(kStepsPerPartition)) co_await slice.pause();
    // An upload during a pause moves bytes from memory to the view.
    const stream::ViewPtr now = engine.view();
    const auto partition = stream::partition_of(*now, topic, static_cast<std::int32_t>(index));
    if (partition.row == nullptr || !engine.owns(*partition.row)) continue;
    rows.push_back(owned_partition(engine, index, partition));
  }
  co_return admin::OwnerCompaction{.node = raw(engine.life().node),
                                   .failures = engine.status().cleaner_stats().failures,
                                   .partitions = std::move(rows)};
}

}  // namespace drivers
