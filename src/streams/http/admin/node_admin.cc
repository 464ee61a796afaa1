#include "streams/http/admin/node_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/drivers/slice.h"
#include "streams/http/admin/node_metrics.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/topic.h"
#include "streams/node/admin/cluster_changes.h"
#include "streams/protocol/http/stored_name.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

TopicFacts topic_facts(const Engine& engine, const stream::View& view, std::string topic) {
  TopicFacts facts{.name = std::move(topic)};
  for (const stream::Partition& one : stream::partitions_of(view, facts.name)) {
    const core::Offset end = std::max(engine.status().tail(one.id, *one.row).end, one.row->end);
    facts.records += end - std::min(end, one.row->start);
    facts.partitions += 1;
  }
  return facts;
}

}  // namespace

/// A single node counts as the holder, because its data directory admits no second node.
std::optional<core::NodeId> NodeAdmin::lease_holder() const {
  if (node_.lease() == nullptr) return engine().life().node;
  const auto holder = node_.lease()->holder();
  return holder ? std::optional(holder->node) : std::nullopt;
}

Readiness NodeAdmin::readiness() {
  Readiness readiness;
  readiness.fenced = !engine().view()->nodes.is_live(engine().life());
  readiness.ready = !readiness.fenced && !is_stopping_;
  if (is_stopping_) readiness.reason = "the node is shutting down";
  if (readiness.fenced) readiness.reason = "the node was fenced";
  return readiness;
}

ports::Task<ClusterFacts> NodeAdmin::cluster() {
  const stream::ViewPtr view = engine().view();
  ClusterFacts facts;
  facts.cluster_id = options_.cluster_id;
  facts.life = engine().life();
  facts.applied = view->applied;
  facts.lease_holder = lease_holder();
  facts.pending_transfers = view->transfers.size();
  for (const auto& [id, row] : view->nodes.rows) {
    if (stream::is_member(*view, id)) facts.nodes += 1;
  }
  facts.streams = streams_of_users(*view);
  Slice slice(engine().executor());
  for (const auto& [id, row] : view->objects) {
    if (slice.is_full()) co_await slice.pause();
    if (row.state != stream::ObjectState::committed) continue;
    facts.objects += 1;
    facts.object_bytes += row.bytes;
  }
  facts.backlog_bytes = engine().status().gauges().backlog_bytes;
  facts.backlog_records = co_await engine().status().backlog_records();
  facts.damage = damage();
  const LossList lost = co_await losses_in(view, engine().executor());
  facts.damage.insert(facts.damage.end(), lost.lines.begin(), lost.lines.end());
  facts.format_level = view->nodes.cluster.format_level;
  facts.has_kafka = options_.has_kafka;
  facts.clock_doubted_ms = engine().status().gauges().clock_jump_ms;
  co_return facts;
}

/// The corruption that reads and recovery have found on this node.
std::vector<std::string> NodeAdmin::damage() const {
  std::vector<std::string> found;
  constexpr std::size_t kMaxObjectLines = 1'000;
  for (const auto& [name, reason] : engine().status().damaged_objects()) {
    if (found.size() == kMaxObjectLines) break;
    found.push_back(fmt::format("object {}: {}", name, reason));
  }
  for (const auto& [id, reason] : engine().status().damaged_streams()) found.push_back(reason);
  return found;
}

ports::Task<std::vector<NodeFacts>> NodeAdmin::nodes() {
  const stream::ViewPtr view = engine().view();
  std::map<core::NodeId, stream::Owned> owned;  // Of all lives.
  for (const auto& [life, counts] : view->owned) {
    owned[life.node].streams += counts.streams;
    owned[life.node].open += counts.open;
  }
  std::vector<NodeFacts> nodes;
  for (const auto& [id, row] : view->nodes.rows) {
    if (!stream::is_member(*view, id)) continue;
    NodeFacts facts;
    facts.id = id;
    facts.epoch = row.epoch;
    facts.address = row.address;
    facts.slots = row.slots;
    facts.streams = owned[id].streams;
    facts.open_streams = owned[id].open;
    facts.heartbeats = row.beats;
    facts.fenced = row.fenced;
    facts.local = id == engine().life().node;
    facts.lease_holder = lease_holder() == id;
    facts.mode = view->balance.mode_of(id);
    nodes.push_back(std::move(facts));
  }
  co_return nodes;
}

std::vector<std::string> NodeAdmin::warnings() {
  std::vector<std::string> found = stream::node_warnings(*engine().view());
  for (std::string& warning : engine().status().retention_warnings()) {
    found.push_back(std::move(warning));
  }
  if (node_.failover() == nullptr) return found;
  for (const FailoverReport& report : node_.failover()->reports()) {
    if (report.failure.empty() || engine().view()->nodes.find(report.of) == nullptr) continue;
    found.push_back(fmt::format("node {} at epoch {} is not recovered yet: {}", raw(report.of.node),
                                raw(report.of.epoch), report.failure));
  }
  return found;
}

std::optional<StreamPlace> NodeAdmin::stream(const std::string& name) {
  const stream::ViewPtr view = engine().view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) id = view->names.find(durable::stored_name(name));
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row == nullptr) return std::nullopt;
  StreamPlace place;
  place.name = name;
  place.id = *id;
  place.owner = row->owner.node;
  place.state = row->deleted ? "deleted" : row->open ? "open" : "closed";
  place.epoch = row->epoch;
  place.start = row->start;
  const StreamTail tail = engine().status().tail(*id, *row);
  place.end = tail.end;
  place.ended = tail.is_closed;
  place.content_type = row->config.content_type;
  place.transfer_to = row->transfer;
  place.pinned_to = row->pinned_to;
  place.loss = row->loss;
  place.lost_ranges = stream::lost_ranges(*view, *id);
  return place;
}

std::vector<FailoverFacts> NodeAdmin::failovers() {
  std::vector<FailoverFacts> found;
  if (node_.failover() == nullptr) return found;
  for (const FailoverReport& report : node_.failover()->reports()) {
    FailoverFacts facts;
    facts.of = report.of;
    facts.why = report.why;
    facts.at_ms = report.at_ms;
    facts.placed = report.placed;
    facts.failure = report.failure;
    if (report.takeover) {
      const TakeoverReport& done = *report.takeover;
      const auto after = [&](core::Time when) { return core::ms_of(when - done.began); };
      facts.replayed_ms = after(done.replayed);
      facts.stored_ms = after(done.stored);
      facts.released_ms = after(done.released);
      facts.wal_records = done.records;
      facts.wal_bytes = done.bytes;
      facts.streams = done.streams;
    }
    found.push_back(std::move(facts));
  }
  return found;
}

ports::Task<std::vector<TopicFacts>> NodeAdmin::topics(durable::ListQuery wanted) {
  const stream::ViewPtr view = engine().view();
  std::vector<TopicFacts> found;
  Slice slice(engine().executor());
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
    TopicFacts& facts = found.emplace_back(topic_facts(engine(), *view, std::move(*topic)));
    facts.first = name;
    if (slice.is_full(facts.partitions)) co_await slice.pause();
  }
  co_return found;
}

std::vector<Sample> NodeAdmin::samples() {
  std::vector<Sample> samples = node_samples(node_, losses_);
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
  if (!is_stopping_ && !fsck().is_running) options_.begin_fsck();
}

}  // namespace drivers
