#include "streams/node/rollback/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <map>
#include <utility>

#include "streams/node/fsck/findings.h"
#include "streams/node/rollback/store_scan.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

using namespace ports::asio::experimental::awaitable_operators;
using ports::Task;

// A scan fails when the writer trims its WAL concurrently, or when a single request fails.
constexpr int kScanTries = 3;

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
  // A heartbeat proves something only if it was appended after the check began.
  CO_TRY_VOID(co_await ports_.proposer.sync());
  Scan scan{ports_.proposer.view(), {}};
  for (const auto& [id, row] : scan.view->nodes.rows) scan.nodes.insert(id);
  if (has_store) {
    CO_TRY_VOID(co_await scan_uncommitted_objects(scan.audit, scan.view, ports_.store, std::nullopt,
                                                  std::move(orphans)));
  }
  CO_TRY_VOID(co_await scan_place(scan, own));
  co_await scan_other_places(scan, own.store);
  // The markers come last: other nodes may have been storing theirs during the scan.
  if (has_store) {
    const core::ClusterIdentity cluster = scan.view->nodes.cluster.identity;
    CO_TRY_VOID(co_await scan_markers(scan.audit, ports_.log, ports_.store, cluster));
  }
  are_markers_unchecked_ = !has_store;
  co_return co_await conclude(scan);
}

Task<core::Result<void>> RollbackGuard::check_takeover(core::NodeId dead,
                                                       std::set<core::NodeId> suspects) {
  // Only evidence counts here. The recovery fails by itself if the object store is unavailable.
  const auto marked =
      co_await (check_markers() || ports_.timers.sleep_until(ports_.timers.now() + timeout_));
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
  for (;;) {
    const cluster::Nodes before = ports_.proposer.view()->nodes;
    co_await ports_.timers.sleep_until(ports_.timers.now() + period);
    if (is_another_node_quiet(before, ports_.proposer.view()->nodes, self)) {
      are_markers_unchecked_ = true;
    }
    if (!are_markers_unchecked_) continue;
    const auto checked = co_await check_markers();
    if (!checked && checked.error().code == core::Errc::corrupt) co_return checked.error();
    are_markers_unchecked_ = !checked;
  }
}

Task<core::Result<void>> RollbackGuard::check_markers() {
  Scan scan{ports_.proposer.view(), {}};
  const core::ClusterIdentity cluster = scan.view->nodes.cluster.identity;
  const auto scanned = co_await scan_markers(scan.audit, ports_.log, ports_.store, cluster);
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
    const auto ended = co_await (scan_place(scan, place) ||
                                 ports_.timers.sleep_until(ports_.timers.now() + timeout_));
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
    const auto ended =
        co_await (scan_life(scan, *wals, life, place.url) || wait_for_heartbeat(scan.view, life));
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
  if (!origin && is_damage(origin.error())) co_return core::Result<void>();
  if (!origin) co_return tl::unexpected(origin.error());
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
  co_return tl::unexpected(stream::rollback_error(view->applied, evidence));
}

}  // namespace drivers
