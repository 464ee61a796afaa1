#include "streams/http/admin/node_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/drivers/problem_report.h"
#include "base/drivers/slice.h"
#include "streams/http/admin/node_metrics.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/topic.h"
#include "streams/node/admin/cluster_changes.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/stored_name.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

admin::ListedTopic listed_topic(const Engine& engine, const stream::View& view, std::string topic) {
  admin::ListedTopic facts{.name = std::move(topic)};
  for (const stream::Partition& one : stream::partitions_of(view, facts.name)) {
    const core::Offset end = std::max(engine.status().tail(one.id, *one.row).end, one.row->end);
    facts.records += end - std::min(end, one.row->start);
    facts.partitions += 1;
  }
  return facts;
}

core::Nullable<std::uint64_t> id_or_null(std::optional<core::NodeId> node) {
  return node ? std::optional(raw(*node)) : std::nullopt;
}

}  // namespace

/// A single node counts as the holder, because its data directory admits no second node.
std::optional<core::NodeId> NodeAdmin::lease_holder() const {
  if (node_.lease() == nullptr) return engine().life().node;
  const auto holder = node_.lease()->holder();
  return holder ? std::optional(holder->node) : std::nullopt;
}

admin::NodeReadiness NodeAdmin::readiness() {
  admin::NodeReadiness readiness{};
  readiness.fenced = !engine().view()->nodes.is_live(engine().life());
  readiness.ready = !readiness.fenced && !is_stopping_;
  if (is_stopping_) readiness.reason = "the node is shutting down";
  if (readiness.fenced) readiness.reason = "the node was fenced";
  return readiness;
}

ports::Task<admin::ClusterStatus> NodeAdmin::cluster() {
  const stream::ViewPtr view = engine().view();
  admin::ClusterStatus facts{.cluster_id = options_.cluster_id,
                             .node_id = raw(engine().life().node),
                             .node_epoch = raw(engine().life().epoch),
                             .applied_index = raw(view->applied),
                             .lease_holder = id_or_null(lease_holder()),
                             .streams = streams_of_users(*view),
                             .pending_transfers = view->transfers.size(),
                             .format_level = view->nodes.cluster.format_level,
                             .kafka = options_.has_kafka};
  for (const auto& [id, row] : view->nodes.rows) {
    if (stream::is_member(*view, id)) facts.nodes += 1;
  }
  Slice slice(engine().executor());
  for (const auto& [id, row] : view->objects) {
    if (slice.is_full()) co_await slice.pause();
    if (row.state != stream::ObjectState::committed) continue;
    facts.objects += 1;
    facts.object_bytes += row.bytes;
  }
  facts.backlog_bytes = engine().status().gauges().backlog_bytes;
  facts.backlog_records = co_await engine().status().backlog_records();
  co_await watch_.refresh_losses();
  const cluster::Problems problems = watch_.find();
  facts.damage = stream::damage_in(problems);
  facts.clock_doubted_ms = engine().status().gauges().clock_jump_ms;
  facts.warnings = stream::warnings_in(problems);
  co_return facts;
}

admin::Status NodeAdmin::status() {
  const stream::ViewPtr view = engine().view();
  const stream::NodeEvidence seen = watch_.evidence();
  admin::Status status{.condition = {condition_of(watch_.problems())},
                       .cluster = options_.cluster_id,
                       .identity = core::text_of(view->nodes.cluster.identity),
                       .node = raw(seen.self),
                       .nodes = {}};
  for (const auto& [id, row] : view->nodes.rows) {
    if (!stream::is_member(*view, id)) continue;
    status.nodes.push_back({.id = raw(id),
                            .address = row.address,
                            .state = stream::node_state(*view, seen, id),
                            .streams = stream::streams_on(*view, id),
                            .lease_holder = lease_holder() == id});
  }
  return status;
}

ports::Task<admin::StreamNodeList> NodeAdmin::nodes() {
  const stream::ViewPtr view = engine().view();
  std::map<core::NodeId, stream::Owned> owned;  // Of all lives.
  for (const auto& [life, counts] : view->owned) {
    owned[life.node].streams += counts.streams;
    owned[life.node].open += counts.open;
  }
  admin::StreamNodeList list{.warnings = stream::warnings_in(watch_.find())};
  for (const auto& [id, row] : view->nodes.rows) {
    if (!stream::is_member(*view, id)) continue;
    list.nodes.push_back({.id = raw(id),
                          .epoch = raw(row.epoch),
                          .address = row.address,
                          .slots = row.slots,
                          .streams = owned[id].streams,
                          .open_streams = owned[id].open,
                          .heartbeats = row.beats,
                          .fenced = row.fenced,
                          .local = id == engine().life().node,
                          .lease_holder = lease_holder() == id,
                          .mode = stream::name_of(view->balance.mode_of(id))});
  }
  co_return list;
}

std::optional<admin::StreamStatus> NodeAdmin::stream(const std::string& name) {
  const stream::ViewPtr view = engine().view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) id = view->names.find(durable::stored_name(name));
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row == nullptr) return std::nullopt;
  const StreamTail tail = engine().status().tail(*id, *row);
  admin::StreamStatus status{.name = name,
                             .id = raw(*id),
                             .owner = raw(row->owner.node),
                             .state = row->deleted ? "deleted" : (row->open ? "open" : "closed"),
                             .epoch = raw(row->epoch),
                             .start_offset = durable::offset_text(row->start),
                             .end_offset = durable::offset_text(tail.end),
                             .closed = tail.is_closed,
                             .content_type = row->config.content_type,
                             .pending_transfer = id_or_null(row->transfer),
                             .pinned_to = id_or_null(row->pinned_to)};
  if (const auto& loss = row->loss) {
    status.loss = admin::WalLoss{.from_offset = durable::offset_text(loss->offset),
                                 .node = raw(loss->life.node),
                                 .epoch = raw(loss->life.epoch),
                                 .at_ms = loss->at_ms};
  }
  for (const stream::OffsetRange& range : stream::lost_ranges(*view, *id)) {
    status.lost_ranges.push_back(
        {durable::offset_text(range.base), durable::offset_text(range.end)});
  }
  return status;
}

admin::StreamFailoverList NodeAdmin::failovers() {
  admin::StreamFailoverList found;
  if (node_.failover() == nullptr) return found;
  for (const FailoverReport& report : node_.failover()->reports()) {
    admin::StreamFailover facts{.node = raw(report.of.node),
                                .epoch = raw(report.of.epoch),
                                .why = report.why,
                                .at_ms = report.at_ms,
                                .placed_streams = report.placed,
                                .failure = report.failure};
    if (report.takeover) {
      const TakeoverReport& done = *report.takeover;
      const auto after = [&](core::Time when) { return core::ms_of(when - done.began); };
      facts.replayed_after_ms = after(done.replayed);
      facts.stored_after_ms = after(done.stored);
      facts.released_after_ms = after(done.released);
      facts.wal_records = done.records;
      facts.wal_bytes = done.bytes;
      facts.open_streams = done.streams;
    }
    found.failovers.push_back(std::move(facts));
  }
  return found;
}

ports::Task<admin::TopicPage> NodeAdmin::topics(durable::ListQuery wanted) {
  const stream::ViewPtr view = engine().view();
  admin::TopicPage found;
  Slice slice(engine().executor());
  const std::string& from = std::max(wanted.prefix, wanted.start_after);
  for (auto at = view->names.from(from); at != std::default_sentinel; ++at) {
    const auto [name, id] = *at;
    if (found.next_start_after || !name.starts_with(wanted.prefix)) break;
    if (slice.is_full()) co_await slice.pause();
    const stream::StreamRow* row = view->find(id);
    const bool is_listed = name != wanted.start_after && !durable::is_reserved(name) &&
                           row != nullptr && !row->deleted;
    auto topic = is_listed ? stream::topic_of(*view, *row) : std::nullopt;
    if (!topic || stream::partition_of(*view, *topic, 0).id != id) continue;
    found.topics.push_back(listed_topic(engine(), *view, std::move(*topic)));
    if (found.topics.size() >= wanted.limit) found.next_start_after = name;
    if (slice.is_full(found.topics.back().partitions)) co_await slice.pause();
  }
  co_return found;
}

std::vector<Sample> NodeAdmin::samples() {
  std::vector<Sample> samples = node_samples(node_, losses_);
  std::ranges::move(problem_samples("clouduler_", watch_.problems()), std::back_inserter(samples));
  options_.add_samples(samples);
  return samples;
}

ports::Task<core::Result<void>> NodeAdmin::transfer(std::string name, core::NodeId to, bool pins) {
  return request_transfer(node_, std::move(name), to, pins);
}

ports::Task<core::Result<void>> NodeAdmin::set_slots(core::NodeId node, std::uint32_t slots) {
  return set_node_slots(node_, node, slots);
}

ports::Task<core::Result<std::uint32_t>> NodeAdmin::finalize_upgrade() {
  return raise_format_level(node_, engine().timers(), options_.newest_format, is_stopping_);
}

core::WallMs NodeAdmin::believe_clock() {
  return node_.engine()->accept_clock();
}

void NodeAdmin::begin_fsck() {
  if (!is_stopping_ && !fsck().running) options_.begin_fsck();
}

}  // namespace drivers
