#include "streams/node/rollback/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/audit/store_scan.h"
#include "streams/node/fsck/findings.h"
#include "streams/ports/generation.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

using ports::Task;

// A scan fails when the writer trims its WAL concurrently, or when a single request fails.
constexpr int kScanTries = 3;

constexpr core::Time kRecheckPause = std::chrono::milliseconds(100);

// After a change of the log's server, writes wait for the stores for this many timeouts.
constexpr int kRecheckTimeouts = 3;

bool must_stop(const core::Result<void>& checked) {
  return !checked && (checked.error().code == core::Errc::corrupt ||
                      checked.error().code == core::Errc::fenced);
}

/// Whether a heartbeat of `life` was applied between the two states.
bool has_sent_heartbeat(const cluster::Nodes& before, const cluster::Nodes& now, core::Life life) {
  return before.is_live(life) && now.is_live(life) &&
         now.find(life.node)->beats > before.find(life.node)->beats;
}

bool is_another_node_quiet(const cluster::Nodes& before, const cluster::Nodes& now,
                           core::NodeId self) {
  return std::any_of(before.rows.begin(), before.rows.end(), [&](const auto& node) {
    const core::Life life{node.first, node.second.epoch};
    return life.node != self && !node.second.fenced && !has_sent_heartbeat(before, now, life);
  });
}

}  // namespace

Task<core::Result<void>> RollbackGuard::check_start(core::WalPlace own, bool has_store,
                                                    std::vector<stream::DataObject> orphans) {
  own_place_ = std::move(own);
  auto checked = co_await check_stores(has_store, std::move(orphans));
  is_started_ = true;
  co_return checked;
}

Task<core::Result<void>> RollbackGuard::check_stores(bool has_store,
                                                     std::vector<stream::DataObject> orphans) {
  // A heartbeat proves something only if it was appended after the check began.
  CO_TRY_VOID(co_await ports_.proposer.sync());
  Scan scan{ports_.proposer.view(), {}};
  for (const auto& [id, row] : scan.view->nodes.rows) scan.nodes.insert(id);
  if (has_store) {
    CO_TRY_VOID(co_await scan_uncommitted_objects(scan.audit, scan.view, ports_.store, std::nullopt,
                                                  std::move(orphans)));
  }
  CO_TRY_VOID(co_await scan_place(scan, own_place_));
  co_await scan_other_places(scan, own_place_.store);
  // The markers come last: other nodes may have been storing theirs during the scan.
  if (has_store) {
    const core::ClusterIdentity cluster = scan.view->nodes.cluster.identity;
    CO_TRY_VOID(co_await scan_markers(scan.audit, ports_.log, ports_.store, cluster));
    CO_TRY_VOID(co_await scan_archive(scan.audit, scan.view, ports_.log, ports_.store));
  }
  are_markers_unchecked_ = !has_store;
  co_return co_await conclude(scan);
}

Task<core::Result<void>> RollbackGuard::check_takeover(core::NodeId dead,
                                                       std::set<core::NodeId> suspects) {
  // Only evidence counts here. The recovery fails by itself if the object store is unavailable.
  const auto marked = co_await ports::first_of(
      check_markers(), ports_.timers.sleep_until(ports_.timers.now() + timeout_));
  const core::Result<void>* result = std::get_if<0>(&marked);
  if (result != nullptr && !*result && result->error().code == core::Errc::corrupt) {
    co_return *result;
  }
  Scan scan{ports_.proposer.view(), {}};
  // First only the names: a WAL of the dead node that was removed would replay as an empty one.
  const auto& lives = scan.view->nodes.lives;
  const auto first = std::find_if(lives.begin(), lives.end(), [dead](const cluster::LifeRow& row) {
    return row.life.node == dead;
  });
  if (first != lives.end()) CO_TRY_VOID(co_await scan_place(scan, first->wal));
  suspects.erase(dead);
  scan.nodes = std::move(suspects);
  const core::StoreId none;
  co_await scan_other_places(scan, none);
  co_return co_await conclude(scan);
}

Task<core::Error> RollbackGuard::watch(core::NodeId self, core::Time period) {
  const auto executor = co_await ports::asio::this_coro::executor;
  server_changed_.emplace(executor);
  const auto ended = co_await ports::first_of(watch_markers(self, period), watch_server());
  co_return ended.index() == 0 ? std::get<0>(ended) : std::get<1>(ended);
}

bool RollbackGuard::is_server_checked() {
  // Until the start's check has ended, the node can only found the cluster.
  if (!is_started_ || accepted_changes_ == ports_.log.server_changes()) return true;
  if (server_changed_) server_changed_->notify_all();
  return false;
}

/// The new server may lack entries that only other nodes have applied.
Task<core::Error> RollbackGuard::watch_server() {
  for (;;) {
    while (accepted_changes_ == ports_.log.server_changes()) co_await server_changed_->wait();
    // The time limit begins once the log is available.
    const auto synced = co_await ports_.proposer.sync();
    if (must_stop(synced)) co_return synced.error();
    if (!synced) {
      co_await ports_.timers.sleep_until(ports_.timers.now() + kRecheckPause);
      continue;
    }
    const std::uint64_t changes = ports_.log.server_changes();
    const auto ended = co_await ports::first_of(recheck_until_done(), limit_wait(changes));
    const core::Result<void>* checked = std::get_if<0>(&ended);
    if (checked == nullptr) continue;
    if (!*checked) co_return checked->error();
    accepted_changes_ = changes;
    ports_.log_line(
        "the command log's server was restarted or replaced; no stored data is newer than the log");
  }
}

/// Allows writes again if the check takes too long. Returns when the server changes once more.
Task<void> RollbackGuard::limit_wait(std::uint64_t changes) {
  const core::Time limit = kRecheckTimeouts * timeout_;
  const core::Time deadline = ports_.timers.now() + limit;
  while (ports_.log.server_changes() == changes) {
    if (accepted_changes_ != changes && ports_.timers.now() >= deadline) {
      accepted_changes_ = changes;
      ports_.log_line(fmt::format(
          "could not compare the command log with the stores within {} s after its server changed; "
          "writing to it "
          "again while the check is retried. A rollback of the log would be detected late",
          std::chrono::duration_cast<std::chrono::seconds>(limit).count()));
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kRecheckPause);
  }
}

/// Fails only if the node must stop.
Task<core::Result<void>> RollbackGuard::recheck_until_done() {
  for (core::Time pause = kRecheckPause;; pause = std::min(2 * pause, timeout_)) {
    auto checked = co_await recheck();
    if (checked || must_stop(checked)) co_return checked;
    co_await ports_.timers.sleep_until(ports_.timers.now() + pause);
  }
}

/// Without the object store it still searches the WALs for evidence, and then fails.
Task<core::Result<void>> RollbackGuard::recheck() {
  auto reached = co_await check_generation();
  if (must_stop(reached)) co_return reached;
  std::vector<stream::DataObject> orphans;
  if (reached) {
    CO_TRY_VOID(co_await check_markers());  // First, because the rest can take long.
    Scan scan{ports_.proposer.view(), {}};
    std::string prefix = stream::data_prefix(scan.view->nodes.cluster.identity);
    CO_TRY(orphans,
           co_await scan_object_names(scan.audit, scan.view, ports_.store, std::move(prefix)));
    CO_TRY_VOID(co_await conclude(scan));
  }
  CO_TRY_VOID(co_await check_stores(reached.has_value(), std::move(orphans)));
  co_return reached;
}

/// fenced: a recovery has started a newer generation.
Task<core::Result<void>> RollbackGuard::check_generation() {
  const core::ClusterIdentity cluster = ports_.proposer.view()->nodes.cluster.identity;
  const std::uint64_t generation = ports_.proposer.view()->archive.generation;
  const auto ended =
      co_await ports::first_of(ports::check_generation(ports_.store, cluster, generation),
                               ports_.timers.sleep_until(ports_.timers.now() + timeout_));
  if (ended.index() == 0) co_return std::get<0>(ended);
  co_return core::fail(core::Errc::unavailable, "reading the generation marker timed out");
}

Task<core::Error> RollbackGuard::watch_markers(core::NodeId self, core::Time period) {
  for (;;) {
    const cluster::Nodes before = ports_.proposer.view()->nodes;
    co_await ports_.timers.sleep_until(ports_.timers.now() + period);
    if (is_another_node_quiet(before, ports_.proposer.view()->nodes, self)) {
      are_markers_unchecked_ = true;
    }
    const auto current = co_await check_generation();
    if (must_stop(current)) co_return current.error();
    if (!are_markers_unchecked_) continue;
    const auto checked = co_await check_markers();
    if (!checked && checked.error().code == core::Errc::corrupt) co_return checked.error();
    are_markers_unchecked_ = !checked;
  }
}

Task<core::Result<void>> RollbackGuard::check_markers() {
  Scan scan{ports_.proposer.view(), {}};
  const core::ClusterIdentity cluster = scan.view->nodes.cluster.identity;
  auto scanned = co_await scan_markers(scan.audit, ports_.log, ports_.store, cluster);
  if (scanned) scanned = co_await scan_archive(scan.audit, scan.view, ports_.log, ports_.store);
  if (scanned) co_return co_await conclude(scan);
  // The log lost entries that this node has seen. Reading through the proposer stores its marker.
  if (scanned.error().code == core::Errc::corrupt) (void)co_await ports_.proposer.sync();
  co_return scanned;
}

/// A location that cannot be read is reported and skipped: it must hold up only its own streams.
Task<void> RollbackGuard::scan_other_places(Scan& scan, core::StoreId except) {
  std::map<core::StoreId, core::WalPlace> places;
  for (const cluster::LifeRow& row : scan.view->nodes.lives) {
    if (row.wal.store == except || !scan.nodes.contains(row.life.node)) continue;
    places.emplace(row.wal.store, row.wal);
  }
  for (const auto& one : places) {
    const core::WalPlace place = one.second;
    const auto ended = co_await ports::first_of(
        scan_place(scan, place), ports_.timers.sleep_until(ports_.timers.now() + timeout_));
    const core::Result<void>* scanned = std::get_if<0>(&ended);
    if (scanned != nullptr && *scanned) {
      reported_.erase(place.store);
      continue;
    }
    if (!reported_.insert(place.store).second) continue;
    ports_.log_line(
        fmt::format("could not compare the command log with the write-ahead logs in {}: {}",
                    place.url, scanned == nullptr ? "timed out" : scanned->error().context));
  }
}

Task<core::Result<void>> RollbackGuard::scan_place(Scan& scan, core::WalPlace place) {
  CO_TRY(ports::WalStore* const wals, co_await ports_.wals_at(place));
  if (ports::as_shared(*wals) == nullptr) co_return core::Result<void>();
  CO_TRY(const auto lives, co_await scan_wal_names(scan.audit, scan.view, *wals, place.url));
  for (const core::Life life : lives) {
    if (!scan.nodes.contains(life.node)) continue;
    // A node that can append to this log has applied no entry that the log lacks. Its heartbeat
    // therefore ends the scan of its WAL, however long that WAL is.
    if (has_sent_heartbeat(scan.view->nodes, ports_.proposer.view()->nodes, life)) continue;
    const auto ended = co_await ports::first_of(scan_life(scan, *wals, life, place.url),
                                                wait_for_heartbeat(scan.view, life));
    const core::Result<void>* scanned = std::get_if<0>(&ended);
    if (scanned != nullptr && !*scanned) co_return *scanned;
  }
  co_return core::Result<void>();
}

/// A WAL that is missing or corrupt is no error here. Its recovery reports that.
Task<core::Result<void>> RollbackGuard::scan_life(Scan& scan, ports::WalStore& wals,
                                                  core::Life life, std::string url) {
  auto origin = co_await scan_wal(scan.audit, scan.view, wals, life);
  for (int tries = 1; !origin && tries < kScanTries; ++tries) {
    origin = co_await scan_wal(scan.audit, scan.view, wals, life);
  }
  CO_TRY_VOID(co_await compare_carried(scan.audit, ports_.log, life));
  if (!origin && is_damage(origin.error())) co_return core::Result<void>();
  if (!origin) co_return std::unexpected(origin.error());
  const LogPosition begun{origin->log_index, origin->log_checksum};
  CO_TRY(const bool is_lacking, co_await log_lacks(ports_.log, begun));
  if (is_lacking) {
    scan.audit.add(stream::wal_evidence(
        life, url,
        fmt::format("it was created after entry {}, which is now missing or different",
                    raw(begun.index))));
  }
  co_return core::Result<void>();
}

Task<void> RollbackGuard::wait_for_heartbeat(stream::ViewPtr since, core::Life life) {
  while (!has_sent_heartbeat(since->nodes, ports_.proposer.view()->nodes, life)) {
    co_await ports_.proposer.changed(ports_.proposer.position().first);
  }
}

/// Evidence counts only against a view that was read after the stores.
Task<core::Result<void>> RollbackGuard::conclude(Scan& scan) {
  if (scan.audit.evidence(*ports_.proposer.view()).empty()) co_return core::Result<void>();
  CO_TRY_VOID(co_await ports_.proposer.sync());
  const stream::ViewPtr view = ports_.proposer.view();
  const auto evidence = scan.audit.evidence(*view);
  if (evidence.empty()) co_return core::Result<void>();
  // Everything that a newer generation stores is ahead of this log, but needs another remedy.
  const auto current = co_await check_generation();
  if (must_stop(current)) co_return core::fail(core::Errc::corrupt, current.error().context);
  co_return std::unexpected(stream::rollback_error(view->applied, evidence));
}

}  // namespace drivers
