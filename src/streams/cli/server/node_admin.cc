#include "streams/cli/server/node_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/cli/server/access_samples.h"
#include "base/cli/server/process_samples.h"
#include "base/core/encoding/duration.h"
#include "base/drivers/metrics_text.h"
#include "base/drivers/slice.h"
#include "streams/cli/stream_count.h"
#include "streams/engine/storage/damage_watch.h"
#include "streams/http/admin_handler.h"
#include "streams/http/cleaner/cleaner_metrics.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/node/backup/backup_metrics.h"
#include "streams/protocol/http/stored_name.h"

namespace app {
namespace {

using drivers::Sample;

constexpr std::size_t kMostLags = 1'000;  // Each is a series that somebody keeps.

Sample sample(const char* name, const char* help, Sample::Kind kind, double value) {
  return drivers::sample_of(std::string("clouduler_") + name, help, kind, value);
}

Sample counter(const char* name, const char* help, std::uint64_t value) {
  return sample(name, help, Sample::Kind::counter, static_cast<double>(value));
}

Sample gauge(const char* name, const char* help, std::uint64_t value) {
  return sample(name, help, Sample::Kind::gauge, static_cast<double>(value));
}

}  // namespace

bool NodeAdmin::is_fenced() const {
  return !context().view()->nodes.is_live(context().life);
}

/// As this node knows it; one that is alone needs no lease.
std::optional<core::NodeId> NodeAdmin::lease_holder() const {
  if (node_.lease() == nullptr) return context().life.node;
  const auto holder = node_.lease()->holder();
  return holder ? std::optional(holder->node) : std::nullopt;
}

drivers::Readiness NodeAdmin::readiness() {
  drivers::Readiness readiness;
  readiness.fenced = is_fenced();
  readiness.ready = !readiness.fenced && !is_stopping_;
  if (is_stopping_) readiness.reason = "the node is shutting down";
  if (readiness.fenced) readiness.reason = "the node was fenced";
  return readiness;
}

ports::Task<drivers::ClusterFacts> NodeAdmin::cluster() {
  const stream::ViewPtr view = context().view();
  drivers::ClusterFacts facts;
  facts.cluster_id = options_.cluster_id;
  facts.life = context().life;
  facts.applied = view->applied;
  facts.lease_holder = lease_holder();
  facts.pending_transfers = view->transfers.size();
  for (const auto& [id, row] : view->nodes.rows) {
    if (stream::is_member(*view, id)) facts.nodes += 1;
  }
  facts.streams = streams_of_users(*view);
  drivers::Slice slice(context().ports.executor);
  for (const auto& [id, row] : view->objects) {
    if (slice.is_full()) co_await slice.pause();
    if (row.state != stream::ObjectState::committed) continue;
    facts.objects += 1;
    facts.object_bytes += row.bytes;
  }
  facts.backlog_bytes = context().active.dirty_bytes();
  const std::set<core::StreamId>& dirty = context().active.dirty();
  core::StreamId last{};
  for (auto at = dirty.begin(); at != dirty.end(); at = dirty.upper_bound(last)) {
    last = *at;
    const drivers::ActiveStream* stream = context().active.find(last);
    facts.backlog_records += stream->durable - stream->uploaded;
    if (slice.is_full()) co_await slice.pause();
  }
  facts.damage = damage();
  const LossList lost = co_await losses_in(view, context().ports.executor);
  facts.damage.insert(facts.damage.end(), lost.lines.begin(), lost.lines.end());
  facts.format_level = view->nodes.cluster.format_level;
  facts.has_kafka = kafka_ != nullptr;
  facts.clock_doubted_ms = context().clock.doubted();
  co_return facts;
}

/// What readers met so far, and what recovery found: known to this node alone.
std::vector<std::string> NodeAdmin::damage() const {
  std::vector<std::string> found;
  constexpr std::size_t kMaxObjectLines = 1'000;
  for (const core::ObjectId id : damaged_objects(context())) {
    if (found.size() == kMaxObjectLines) break;
    found.push_back(fmt::format("object {}: {}", name_of(*context().data_object(id)),
                                context().blocks.damaged().find(id)->reason));
  }
  for (const core::StreamId id : context().damaged_streams) {
    const drivers::ActiveStream* stream = context().active.find(id);
    if (stream != nullptr && stream->damage) found.push_back(*stream->damage);
  }
  return found;
}

ports::Task<std::vector<drivers::NodeFacts>> NodeAdmin::nodes() {
  const stream::ViewPtr view = context().view();
  std::map<core::NodeId, stream::Owned> owned;  // Of all lives.
  for (const auto& [life, counts] : view->owned) {
    owned[life.node].streams += counts.streams;
    owned[life.node].open += counts.open;
  }
  std::vector<drivers::NodeFacts> nodes;
  for (const auto& [id, row] : view->nodes.rows) {
    if (!stream::is_member(*view, id)) continue;
    drivers::NodeFacts facts;
    facts.id = id;
    facts.epoch = row.epoch;
    facts.address = row.address;
    facts.slots = row.slots;
    facts.streams = owned[id].streams;
    facts.open_streams = owned[id].open;
    facts.heartbeats = row.beats;
    facts.fenced = row.fenced;
    facts.local = id == context().life.node;
    facts.lease_holder = lease_holder() == id;
    facts.mode = view->balance.mode_of(id);
    nodes.push_back(std::move(facts));
  }
  co_return nodes;
}

std::vector<std::string> NodeAdmin::warnings() {
  std::vector<std::string> found = stream::node_warnings(*context().view());
  if (node_.failover() == nullptr) return found;
  for (const drivers::FailoverReport& report : node_.failover()->reports()) {
    if (report.failure.empty() || context().view()->nodes.find(report.of) == nullptr) continue;
    found.push_back(fmt::format("node {} at epoch {} is not recovered yet: {}", raw(report.of.node),
                                raw(report.of.epoch), report.failure));
  }
  return found;
}

std::optional<drivers::StreamPlace> NodeAdmin::stream(const std::string& name) {
  const stream::ViewPtr view = context().view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) id = view->names.find(durable::stored_name(name));
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row == nullptr) return std::nullopt;
  drivers::StreamPlace place;
  place.name = name;
  place.id = *id;
  place.owner = row->owner.node;
  place.state = row->deleted ? "deleted" : row->open ? "open" : "closed";
  place.epoch = row->epoch;
  place.start = row->start;
  const drivers::ActiveStream* active = context().active.find(*id);
  place.end = active != nullptr ? active->durable : row->end;
  place.ended = active != nullptr ? active->ended.has_value() : row->ended.has_value();
  place.content_type = row->config.content_type;
  place.transfer_to = row->transfer;
  place.pinned_to = row->pinned_to;
  place.loss = row->loss;
  place.lost_ranges = stream::lost_ranges(*view, *id);
  return place;
}

std::vector<drivers::FailoverFacts> NodeAdmin::failovers() {
  std::vector<drivers::FailoverFacts> found;
  if (node_.failover() == nullptr) return found;
  for (const drivers::FailoverReport& report : node_.failover()->reports()) {
    drivers::FailoverFacts facts;
    facts.of = report.of;
    facts.why = report.why;
    facts.at_ms = report.at_ms;
    facts.placed = report.placed;
    facts.failure = report.failure;
    if (report.takeover) {
      const drivers::TakeoverReport& done = *report.takeover;
      const auto after = [&](core::Time when) {
        return static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::milliseconds>(when - done.began).count());
      };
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

/// Of the cluster, as this node sees it.
void NodeAdmin::add_cluster(std::vector<Sample>& samples) const {
  if (node_.failover() == nullptr) return;
  const stream::ViewPtr view = context().view();
  samples.push_back(gauge("lease_held",
                          "1 if this node holds the cluster lease and runs failovers, otherwise 0",
                          node_.lease()->is_held() ? 1 : 0));
  samples.push_back(gauge("pending_transfers", "Streams that are being transferred between nodes",
                          view->transfers.size()));
  samples.push_back(gauge(
      "wal_stuck_milliseconds",
      "Age of the oldest pending write to the write-ahead log, in milliseconds",
      static_cast<std::uint64_t>(
          std::chrono::duration_cast<std::chrono::milliseconds>(engine_.wal_stuck_for()).count())));
  const drivers::TakeoverTotals& totals = node_.failover()->totals();
  const auto ms = [](core::Time time) {
    return static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
  };
  samples.push_back(counter(
      "takeovers_total", "Takeovers of failed nodes that this node has completed", totals.count));
  samples.push_back(counter("takeover_streams_total", "Streams recovered by this node's takeovers",
                            totals.streams));
  samples.push_back(counter("takeover_bytes_total",
                            "Bytes of write-ahead logs replayed by this node's takeovers",
                            totals.bytes));
  samples.push_back(
      counter("takeover_replay_milliseconds_total",
              "Time that takeovers spent sealing and replaying write-ahead logs, in milliseconds",
              ms(totals.replaying)));
  samples.push_back(
      counter("takeover_store_milliseconds_total",
              "Time that takeovers spent uploading recovered records, in milliseconds",
              ms(totals.storing)));
  samples.push_back(
      counter("takeover_release_milliseconds_total",
              "Time that takeovers spent releasing streams to new owners, in milliseconds",
              ms(totals.releasing)));
  samples.push_back(counter("balance_moves_total",
                            "Transfers that balancing and drains have started in the cluster",
                            view->balance.moves));
  samples.push_back(gauge("timeouts_differ",
                          "1 if the live nodes have different timeouts, otherwise 0",
                          stream::timeouts_warning(*view).empty() ? 0 : 1));
  for (const auto& [id, row] : view->nodes.rows) {
    if (!stream::is_member(*view, id)) continue;
    samples.push_back(gauge(
        "node_silence_heartbeats",
        "Heartbeats that this node has sent since it last saw a heartbeat from the labelled node",
        node_.failover()->clock().silence(id)));
    samples.back().labels = {{"node", std::to_string(raw(id))}};
  }
}

std::vector<Sample> NodeAdmin::samples() {
  const drivers::EngineStats& stats = context().stats;
  const drivers::BlockReaderStats& blocks = context().blocks.stats();
  const stream::ViewPtr view = context().view();
  const std::size_t damaged = damaged_objects(context()).size();
  const auto& lives = view->nodes.lives;
  const auto is_over = [&](const cluster::LifeRow& row) { return !view->nodes.is_live(row.life); };
  const auto unrecovered =
      static_cast<std::uint64_t>(std::count_if(lives.begin(), lives.end(), is_over));
  std::vector<Sample> samples{
      counter("appends_total", "Appends acknowledged", stats.appends),
      counter("append_records_total", "Records in acknowledged appends", stats.append_records),
      counter("append_bytes_total", "Bytes of record batches in acknowledged appends",
              stats.append_bytes),
      counter("append_failures_total", "Appends that failed because of a server-side error",
              stats.append_failures),
      counter("reads_total", "Reads served", stats.reads),
      counter("uploads_total", "Data objects uploaded and committed", stats.uploads),
      counter("upload_bytes_total", "Bytes of data objects uploaded and committed",
              stats.upload_bytes),
      counter("upload_linked_bytes_total",
              "Uploaded bytes that were not written again, because a WAL segment became the data "
              "object",
              stats.linked_bytes),
      counter("upload_failures_total", "Failed uploads of data objects, which are retried",
              stats.upload_failures),
      counter("wal_trim_failures_total", "Failed attempts to delete from a write-ahead log",
              stats.wal_trim_failures),
      counter("compactions_total", "Compactions that merged small data objects", stats.compactions),
      counter("replayed_records_total", "Write-ahead log records replayed at start",
              stats.replayed_records),
      counter("replayed_bytes_total", "Bytes of write-ahead log records replayed at start",
              stats.replayed_bytes),
      counter("block_hits_total",
              "Reads of data object blocks that were served from the block cache",
              blocks.block_hits),
      counter("block_misses_total", "Blocks fetched from the object store", blocks.block_misses),
      counter("block_fetched_bytes_total", "Bytes fetched from the object store",
              blocks.bytes_fetched),
      gauge("applied_index", "Index of the last command log entry that this node applied",
            core::raw(view->applied)),
      gauge("streams", "Streams in the cluster", streams_of_users(*view)),
      gauge("active_streams", "Streams that are active in this node's memory",
            context().active.size()),
      gauge("damaged_streams", "Streams that lost records because of corruption",
            stats.damaged_streams),
      gauge("damaged_objects", "Data objects that this node found missing or corrupt when reading",
            damaged),
      gauge("unrecovered_logs",
            "Write-ahead logs of fenced node incarnations that are not yet recovered", unrecovered),
      gauge("abandoned_logs", "Write-ahead logs that an operator abandoned with admin abandon-wal",
            stream::count_abandoned_wals(*view)),
      gauge("objects", "Data objects in the cluster", view->objects.size()),
      gauge("backlog_bytes",
            "Bytes in the write-ahead log that are not yet uploaded to the object store",
            context().active.dirty_bytes()),
      gauge("log_cache_bytes", "Bytes of record batches in the log cache",
            context().active.cached_bytes()),
      gauge("block_cache_bytes", "Bytes of data object blocks in the block cache",
            context().blocks.cached_bytes()),
      gauge("epoch", "Epoch of this node, which increases with each start",
            core::raw(context().life.epoch)),
      gauge("heartbeat_age_milliseconds",
            "Age of this node's newest heartbeat in the command log, in milliseconds",
            core::ms_of(context().ports.timers.now() - context().alive_at)),
      gauge("fenced", "1 if this node is fenced and about to exit, otherwise 0",
            is_fenced() ? 1 : 0),
  };
  drivers::add_backup_samples(samples, *view, node_.archive(), context().ports.timers.wall_now());
  drivers::add_cleaner_samples(samples, context());
  if (const auto lost = losses_.get(view, context().ports.executor)) {
    samples.push_back(gauge("given_up_streams",
                            "Streams that may have lost records in an abandoned write-ahead log",
                            *lost));
  }
  for (Sample& one : process_samples()) samples.push_back(std::move(one));
  add_cluster(samples);
  add_connections(samples);
  for (Sample& one : access_samples(tokens_, certificate_)) samples.push_back(std::move(one));
  add_kafka(samples);
  if (const drivers::Histogram* times = engine_.flush_times()) {
    samples.push_back(drivers::sample_of(
        "clouduler_wal_flush_seconds",
        "Time that the write-ahead log took to make appends durable, in seconds", *times));
  }
  return samples;
}

void NodeAdmin::add_kafka(std::vector<Sample>& samples) const {
  if (kafka_ == nullptr) return;
  const adapters::FrameServerStats stats = kafka_server_->stats();
  samples.push_back(gauge("kafka_connections", "Open Kafka client connections", stats.connections));
  samples.push_back(counter("kafka_connections_turned_away_total",
                            "New connections rejected because the connection limit was reached",
                            stats.turned_away));
  samples.push_back(counter("kafka_connections_cut_total",
                            "Kafka connections closed because a request was too large or too slow",
                            stats.cut));
  for (std::size_t i = 0; i < kafka::apis().size(); ++i) {
    samples.push_back(counter("kafka_requests_total", "Kafka requests received",
                              kafka_->meter(i).requests.load()));
    samples.back().labels = {{"api", kafka::apis()[i].name}};
  }
  for (std::size_t i = 0; i < kafka::apis().size(); ++i) {
    samples.push_back(counter("kafka_malformed_total", "Malformed Kafka requests received",
                              kafka_->meter(i).malformed.load()));
    samples.back().labels = {{"api", kafka::apis()[i].name}};
  }
  for (std::size_t i = 0; i < kafka::apis().size(); ++i) {
    const auto& errors = kafka_->meter(i).errors;
    for (std::size_t place = 0; place < errors.size(); ++place) {
      const std::uint64_t count = errors[place].load();
      if (count == 0) continue;  // Most errors are none of most requests.
      samples.push_back(
          counter("kafka_errors_total", "Error codes returned in Kafka responses", count));
      samples.back().labels = {{"api", kafka::apis()[i].name},
                               {"error", kafka::name_of(drivers::KafkaApiMeter::code_at(place))}};
    }
  }
  for (const drivers::GroupLag& lag : kafka_->groups().lags(kMostLags)) {
    samples.push_back(
        gauge("kafka_group_lag",
              "Records between a consumer group's committed offset and the end of the partition",
              lag.records));
    samples.back().labels = {
        {"group", lag.group}, {"topic", lag.topic}, {"partition", std::to_string(lag.partition)}};
  }
}

/// Of the two listeners, as `listener` says.
void NodeAdmin::add_connections(std::vector<Sample>& samples) const {
  const std::vector<adapters::HttpListenerStats> listeners = server_.stats();
  const auto add = [&](auto make, const char* name, const char* help, auto value_of) {
    for (std::size_t i = 0; i < listeners.size(); ++i) {
      samples.push_back(make(name, help, value_of(listeners[i])));
      samples.back().labels = {{"listener", i == 0 ? "streams" : "admin"}};
    }
  };
  using Stats = adapters::HttpListenerStats;
  add(gauge, "connections", "Open HTTP connections", [](const Stats& s) { return s.connections; });
  add(gauge, "connections_idle", "Open HTTP connections that are idle between requests",
      [](const Stats& s) { return s.idle; });
  add(gauge, "connections_max",
      "Maximum number of HTTP connections, derived from the open file limit",
      [](const Stats& s) { return s.max_connections; });
  add(counter, "connections_closed_idle_total",
      "Idle HTTP connections closed to admit new connections",
      [](const Stats& s) { return s.closed_idle; });
  add(counter, "connections_turned_away_total",
      "New connections rejected because the connection limit was reached",
      [](const Stats& s) { return s.turned_away; });
  add(counter, "http_refusals_total",
      "HTTP requests rejected before routing, with a status from 400 to 505",
      [](const Stats& s) { return s.refused; });
  samples.push_back(gauge("request_buffer_bytes",
                          "Bytes of memory used by HTTP requests that are being received",
                          server_.buffered()));
}

}  // namespace app
