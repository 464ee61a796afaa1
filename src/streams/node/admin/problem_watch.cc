#include "streams/node/admin/problem_watch.h"

#include <fmt/format.h>

#include <chrono>

#include "streams/node/admin/loss_list.h"

namespace drivers {
namespace {

constexpr core::Time kProblemWatchInterval = std::chrono::seconds(2);
constexpr std::uint64_t kPassesPerLossList = 30;
constexpr std::size_t kMaxDamagedObjectLines = 1'000;

}  // namespace

ports::Task<void> ProblemWatch::run() {
  ports::Timers& timers = node_.engine()->timers();
  for (std::uint64_t pass = 0;; ++pass) {
    if (pass % kPassesPerLossList == 0) co_await refresh_losses();
    if (!node_.is_leaving()) {  // Otherwise it no longer follows the other nodes.
      log_changes();
      co_await retry_stores();
    }
    co_await timers.sleep_until(timers.now() + kProblemWatchInterval);
  }
}

void ProblemWatch::log_changes() {
  std::set<std::string> ended = std::exchange(logged_, {});
  for (const cluster::Problem& problem : problems()) {
    if (problem.severity == cluster::Severity::notice) continue;
    logged_.insert(problem.id());
    if (ended.erase(problem.id()) > 0) continue;
    node_.engine()->log(fmt::format("a problem began: {}: {}", problem.id(), problem.text));
  }
  for (const std::string& id : ended) node_.engine()->log("a problem ended: " + id);
}

ports::Task<void> ProblemWatch::retry_stores() {
  LogArchive& archive = node_.archive();
  if (node_.engine()->status().wal().is_failing) (void)co_await node_.engine()->prove_wal();
  if (archive.rounds().error) (void)co_await archive.archive_through(archive.tail().last_change());
}

ports::Task<void> ProblemWatch::refresh_losses() {
  LossList found = co_await losses_in(node_.proposer().view(), node_.engine()->executor());
  losses_ = std::move(found.lines);
}

stream::NodeEvidence ProblemWatch::evidence() const {
  const Engine& engine = *node_.engine();
  const NodeOptions& options = node_.options();
  const EngineGauges gauges = engine.status().gauges();
  const WalStatus wal = engine.status().wal();
  stream::NodeEvidence seen{
      .self = options.node,
      .now = engine.timers().now(),
      .wall_ms = engine.timers().wall_now(),
      .heartbeat_interval = options.heartbeat_interval,
      .node_timeout = options.node_timeout,
      .wal_stall_timeout = options.stall_timeout(),
      .lease_ttl = options.lease_ttl,
      .heartbeat_at = gauges.alive_at,
      .metadata_error = node_.proposer().append_error(),
      .metadata_full_at = node_.proposer().full_at(),
      .wal_error = wal.error,
      .wal_stuck_for = wal.stuck_for,
      .store = node_.archive().rounds(),
      .archive = node_.archive().upkeep,
      .uploads = engine.status().uploads(),
      .backlog_bytes = gauges.backlog_cost_bytes,
      .max_backlog_bytes = options.engine.backlog_bytes,
      .losses = losses_,
      .certificate_ends_ms = certificate_end_ ? certificate_end_() : std::nullopt,
      .is_retention_paused = options.engine.is_retention_paused,
      .clock_jump_ms = gauges.clock_jump_ms,
      .other_clocks = engine.status().other_clocks()};
  for (const auto& [name, reason] : engine.status().damaged_objects()) {
    if (seen.damage.size() == kMaxDamagedObjectLines) break;
    seen.damage.push_back(fmt::format("object {}: {}", name, reason));
  }
  for (const auto& [id, reason] : engine.status().damaged_streams()) seen.damage.push_back(reason);
  const Failover* failover = node_.failover();
  if (failover == nullptr) return seen;
  const stream::ViewPtr view = engine.view();
  for (const auto& [id, row] : view->nodes.rows) {
    seen.missed_heartbeats[id] = failover->clock().silence(id);
  }
  for (const FailoverReport& report : failover->reports()) {
    if (!report.failure.empty()) seen.takeover_failures[report.of] = report.failure;
  }
  return seen;
}

const cluster::Problems& ProblemWatch::problems() {
  problems_ = merge_problems(find(), problems_, node_.engine()->timers().wall_now());
  return problems_;
}

}  // namespace drivers
