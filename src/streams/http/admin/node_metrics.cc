#include "streams/http/admin/node_metrics.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

#include "base/core/encoding/duration.h"
#include "streams/http/cleaner/cleaner_metrics.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/rewind/rewinds.h"
#include "streams/node/admin/loss_list.h"
#include "streams/node/backup/backup_metrics.h"
#include "streams/node/node.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

using metric::counter;
using metric::gauge;

std::vector<Sample> engine_counters(const EngineStats& stats, const BlockReaderStats& blocks) {
  return {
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
      counter("block_requests_total", "Requests to the object store for blocks or an index",
              blocks.requests),
  };
}

std::vector<Sample> engine_gauges(const Engine& engine) {
  const stream::ViewPtr view = engine.view();
  const EngineGauges gauges = engine.status().gauges();
  const std::size_t damaged = engine.status().damaged_objects().size();
  const auto& lives = view->nodes.lives;
  const auto is_over = [&](const cluster::LifeRow& row) { return !view->nodes.is_live(row.life); };
  const auto unrecovered =
      static_cast<std::uint64_t>(std::count_if(lives.begin(), lives.end(), is_over));
  return {
      gauge("applied_index", "Index of the last command log entry that this node applied",
            core::raw(view->applied)),
      gauge("streams", "Streams in the cluster", streams_of_users(*view)),
      gauge("active_streams", "Streams that are active in this node's memory",
            gauges.active_streams),
      gauge("damaged_streams", "Streams that lost records because of corruption",
            engine.status().stats().damaged_streams),
      gauge("damaged_objects", "Data objects that this node found missing or corrupt when reading",
            damaged),
      gauge("unrecovered_logs",
            "Write-ahead logs of fenced node incarnations that are not yet recovered", unrecovered),
      gauge("abandoned_logs", "Write-ahead logs that an operator abandoned with admin abandon-wal",
            stream::count_abandoned_wals(*view)),
      gauge("objects", "Data objects in the cluster", view->objects.size()),
      gauge("backlog_bytes",
            "Bytes in the write-ahead log that are not yet uploaded to the object store",
            gauges.backlog_bytes),
      gauge("log_cache_bytes", "Bytes of record batches in the log cache", gauges.log_cache_bytes),
      gauge("block_cache_bytes", "Bytes of data object blocks in the block cache",
            gauges.block_cache_bytes),
      gauge("epoch", "Epoch of this node, which increases with each start",
            core::raw(engine.life().epoch)),
      gauge("heartbeat_age_milliseconds",
            "Age of this node's newest heartbeat in the command log, in milliseconds",
            core::ms_of(engine.timers().now() - gauges.alive_at)),
      gauge("fenced", "1 if this node is fenced and about to exit, otherwise 0",
            view->nodes.is_live(engine.life()) ? 0 : 1),
  };
}

void add_failover_samples(std::vector<Sample>& samples, Node& node) {
  if (node.failover() == nullptr) return;
  const stream::ViewPtr view = node.proposer().view();
  samples.push_back(gauge("lease_held",
                          "1 if this node holds the cluster lease and runs failovers, otherwise 0",
                          node.lease()->is_held() ? 1 : 0));
  samples.push_back(gauge("pending_transfers", "Streams that are being transferred between nodes",
                          view->transfers.size()));
  samples.push_back(gauge("wal_stuck_milliseconds",
                          "Age of the oldest pending write to the write-ahead log, in milliseconds",
                          core::ms_of(node.engine()->status().wal().stuck_for)));
  const TakeoverTotals& totals = node.failover()->totals();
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
              core::ms_of(totals.replaying)));
  samples.push_back(
      counter("takeover_store_milliseconds_total",
              "Time that takeovers spent uploading recovered records, in milliseconds",
              core::ms_of(totals.storing)));
  samples.push_back(
      counter("takeover_release_milliseconds_total",
              "Time that takeovers spent releasing streams to new owners, in milliseconds",
              core::ms_of(totals.releasing)));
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
        node.failover()->clock().silence(id)));
    samples.back().labels = {{"node", std::to_string(raw(id))}};
  }
}

}  // namespace

Sample metric::counter(const char* name, const char* help, std::uint64_t value) {
  return sample_of(std::string("clouduler_") + name, help, Sample::Kind::counter,
                   static_cast<double>(value));
}

Sample metric::gauge(const char* name, const char* help, std::uint64_t value) {
  return sample_of(std::string("clouduler_") + name, help, Sample::Kind::gauge,
                   static_cast<double>(value));
}

std::uint64_t streams_of_users(const stream::View& view) {
  std::uint64_t own = 0;
  for (const std::string_view root : {"__access", "__ds", "__groups"}) {
    for (auto at = view.names.from(root); at != std::default_sentinel; ++at) {
      if (!(*at).key.starts_with(root)) break;
      own += durable::is_reserved((*at).key) ? 1 : 0;
    }
  }
  return view.streams.size() - own;
}

std::vector<Sample> node_samples(Node& node, LossCount& losses) {
  const Engine& engine = *node.engine();
  const stream::ViewPtr view = engine.view();
  std::vector<Sample> samples =
      engine_counters(engine.status().stats(), engine.status().block_stats());
  std::ranges::move(engine_gauges(engine), std::back_inserter(samples));
  add_backup_samples(samples, *view, node.archive(), engine.timers().wall_now());
  add_cleaner_samples(samples, engine);
  samples.push_back(sample_of(
      "clouduler_erasure_oldest_pending_seconds",
      "Age of the oldest deletion, trim or expiry whose records may not be erased yet",
      Sample::Kind::gauge,
      static_cast<double>(stream::erasure_age_ms(view->erasure, engine.now().date_ms())) / 1'000));
  if (const auto lost = losses.get(view, engine.executor())) {
    samples.push_back(gauge("given_up_streams",
                            "Streams that may have lost records in an abandoned write-ahead log",
                            *lost));
  }
  add_failover_samples(samples, node);
  if (const Histogram* times = node.engine()->status().wal().flush_times) {
    samples.push_back(sample_of(
        "clouduler_wal_flush_seconds",
        "Time that the write-ahead log took to make appends durable, in seconds", *times));
  }
  return samples;
}

}  // namespace drivers
