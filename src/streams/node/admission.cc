#include "streams/node/admission.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "streams/engine/audit/store_check.h"
#include "streams/model/features.h"
#include "streams/model/object/data_object.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/node/founding/database_recorder.h"
#include "streams/node/repository/restore_claim.h"
#include "streams/ports/generation.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

using core::Errc;
using core::fail;
using ports::Task;

const FoundWal* find(const std::vector<FoundWal>& found, core::Life life) {
  const auto at = std::find_if(found.begin(), found.end(),
                               [life](const FoundWal& wal) { return wal.life == life; });
  return at == found.end() ? nullptr : &*at;
}

std::string text_of(core::Life life) {
  return fmt::format("node {} epoch {}", raw(life.node), raw(life.epoch));
}

std::string what_to_do(core::Life life) {
  return fmt::format(
      "restore the log, or accept the loss of those acknowledged records with `clouduler admin "
      "abandon-wal {} {} --i-accept-loss`",
      raw(life.node), raw(life.epoch));
}

core::Error with_wal_remedy(core::Error error) {
  error.context += ". Until then, start the nodes with their previous --wal";
  return error;
}

core::Result<void> check_unrecovered(const cluster::LifeRow& row, const core::WalPlace& place,
                                     const std::vector<FoundWal>& found) {
  if (row.wal.store != place.store) {
    return fail(Errc::not_found,
                fmt::format("the write-ahead log of {} may hold records that are nowhere else. "
                            "That log is in {} (store {}), but this node is configured with {} "
                            "(store {}). Set --wal to the previous location, {}",
                            text_of(row.life), row.wal.url, core::text_of(row.wal.store), place.url,
                            core::text_of(place.store), what_to_do(row.life)));
  }
  if (find(found, row.life) == nullptr) {
    return fail(Errc::not_found,
                fmt::format("the write-ahead log of {} may hold records that are nowhere else, and "
                            "it is not in {}: {}",
                            text_of(row.life), place.url, what_to_do(row.life)));
  }
  return {};
}

/// Its life, or where it began, is in the command log's future.
bool is_ahead(const cluster::Nodes& nodes, core::Index applied, const FoundWal& wal) {
  const cluster::NodeRow* row = nodes.find(wal.life.node);
  return row == nullptr || wal.life.epoch > row->epoch || wal.origin.log_index > applied;
}

/// It was begun by who had another command log, or another end of this one.
bool is_of_another_log(const FoundWal& wal) {
  return wal.log_checksum && *wal.log_checksum != wal.origin.log_checksum;
}

core::Result<void> check_found(const cluster::Nodes& nodes, core::Index applied,
                               const core::WalPlace& place, const FoundWal& wal) {
  if (is_of_another_log(wal)) {
    return fail(
        Errc::corrupt,
        fmt::format("the write-ahead log of {} in {} does not match the command log: it expects "
                    "entry {} to have the running checksum {:016x}, but the command log has "
                    "{:016x}. The command log was restored from an older copy and has diverged, or "
                    "the two logs do not belong together. The write-ahead log was not modified. "
                    "{}. If they do not belong together, start with another --wal",
                    text_of(wal.life), place.url, raw(wal.origin.log_index),
                    wal.origin.log_checksum, *wal.log_checksum, stream::kRollbackRemedy));
  }
  const cluster::NodeRow* row = nodes.find(wal.life.node);
  const bool has_unheard_of = row != nullptr && wal.life.epoch > row->opened && wal.has_records;
  if (is_ahead(nodes, applied, wal) || has_unheard_of) {
    return fail(
        Errc::corrupt,
        fmt::format("the command log ends at entry {} and is older than the write-ahead log of {} "
                    "in {}, which was created after entry {}: it was restored from an older copy, "
                    "or the two logs do not belong together. {}",
                    raw(applied), text_of(wal.life), place.url, raw(wal.origin.log_index),
                    stream::kRollbackRemedy));
  }
  return {};
}

}  // namespace

core::Result<void> check_wals(const cluster::Nodes& nodes, core::NodeId node, core::Index applied,
                              const core::WalPlace& place, const std::vector<FoundWal>& found,
                              std::uint64_t generation) {
  for (const cluster::LifeRow& row : nodes.lives) {
    if (row.life.node == node) TRY_VOID(check_unrecovered(row, place, found));
  }
  for (const FoundWal& wal : found) {
    if (stream::predates_generation(wal.life, generation)) continue;
    TRY_VOID(check_found(nodes, applied, place, wal));
  }
  return {};
}

Task<core::Result<Admission::Admitted>> Admission::run() {
  CO_TRY_VOID(co_await found());
  // Before the first node is registered nothing can be in the store.
  const bool may_be_new = nodes().rows.empty();
  // A cluster with other markers but not this one would prevent unrelated clusters in the store.
  if (may_be_new) CO_TRY_VOID(co_await write_database_marker());
  // In a cluster, check_rollback reports the log archive together with all other evidence.
  const auto check = options_.check_rollback ? check_object_names : check_objects;
  const auto objects = co_await check(proposer_, store_, options_.fresh_objects, may_be_new);
  // What is in the write-ahead logs can be served without it.
  const bool is_away = !objects && objects.error().code == Errc::unavailable && !may_be_new;
  if (!objects && !is_away) co_return std::unexpected<core::Error>(objects.error());
  if (may_be_new) co_await warn_of_other_clusters();
  CO_TRY(const core::WalPlace place, co_await claim_wals());
  if (place.kind == core::StoreKind::segment_wal) {
    CO_TRY_VOID(
        nodes().cluster.require(stream::feature::kSegmentWal).transform_error(with_wal_remedy));
  }
  const std::uint64_t generation = proposer_.view()->archive.generation;
  if (ports::SharedWalStore* shared = ports::as_shared(wals_)) {
    const core::ClusterIdentity cluster = nodes().cluster.identity;
    CO_TRY_VOID(co_await ports::check_generation(shared->objects(), cluster, generation));
  }
  CO_TRY(const std::vector<FoundWal> wals, co_await find_wals());
  const auto own =
      check_wals(nodes(), options_.node, proposer_.position().first, place, wals, generation);
  // A rollback can explain a missing WAL, and abandoning that WAL would be the wrong remedy.
  if (options_.check_rollback && (own || own.error().code == Errc::not_found)) {
    std::vector<stream::DataObject> orphans;
    if (objects) orphans = *objects;
    CO_TRY_VOID(co_await options_.check_rollback(place, !is_away, std::move(orphans)));
  }
  CO_TRY_VOID(own);
  const bool is_recorded = co_await try_database_marker(!is_away);
  co_return Admitted{place, !is_away, is_recorded};
}

Task<core::Result<void>> Admission::write_database_marker() {
  return record_database(marker_stores(store_, wals_), nodes().cluster.identity,
                         {options_.label, options_.founding.database});
}

/// A full or unavailable store must not keep an existing cluster down.
Task<bool> Admission::try_database_marker(bool has_store) {
  if (!has_store) co_return options_.founding.database.empty();
  const auto written = co_await write_database_marker();
  if (written) co_return true;
  options_.log_line("could not record the cluster's database in its stores, and will retry: " +
                    written.error().context);
  co_return false;
}

/// Clusters may share a store, but an empty database is more often a wrong or a lost one.
Task<void> Admission::warn_of_other_clusters() {
  const MarkerStores stores(1, &store_);
  const auto clusters = co_await find_clusters(stores);
  if (!clusters) {
    options_.log_line("could not search the object store for other clusters: " +
                      clusters.error().context);
    co_return;
  }
  const core::ClusterIdentity own = nodes().cluster.identity;
  std::set<std::string> others;
  for (const stream::StoredCluster& cluster : *clusters) {
    if (cluster.identity != own) others.insert(core::text_of(cluster.identity));
  }
  if (others.empty()) co_return;
  options_.log_line(fmt::format(
      "the command log was empty, so this node created the new, empty cluster {}, but the object "
      "store already holds cluster {}. That data is untouched and cannot be read without its own "
      "command log. To serve it, stop this node and set --meta-url to that command log. If that "
      "log is lost, stop all nodes and rebuild it with `clouduler admin recover`",
      core::text_of(own), fmt::join(others, ", ")));
}

Task<core::Result<void>> Admission::found() {
  if (!nodes().cluster.identity.is_known()) {
    const MarkerStores stores = marker_stores(store_, wals_);
    const auto allowed = co_await check_may_found(stores, options_.label, options_.founding);
    // The stored cluster may be one that another node has just created in this database.
    if (!allowed) CO_TRY_VOID(co_await proposer_.sync());
    if (!allowed && !nodes().cluster.identity.is_known()) co_return allowed;
  }
  if (!nodes().cluster.identity.is_known()) {
    const stream::Command command =
        cluster::FoundCluster{options_.fresh_identity, options_.label, options_.newest_format};
    CO_TRY_VOID(co_await proposer_.propose_until_known(command));
  }
  const cluster::Founding& founding = nodes().cluster;
  if (options_.founding.left_behind.contains(founding.identity)) {
    options_.log_line(
        fmt::format("--leave-behind {} names this node's own cluster; remove the flag, or the node "
                    "will create an empty cluster if the database is lost",
                    core::text_of(founding.identity)));
  }
  if (founding.label == options_.label) co_return core::Result<void>();
  if (founding.label.starts_with(kRestoreLabel)) {
    co_return fail(
        Errc::invalid,
        fmt::format("the command log is the destination {}; wait for that command, or run it again",
                    founding.label));
  }
  co_return fail(Errc::invalid,
                 fmt::format("--cluster-id {}: the command log belongs to cluster {} ({})",
                             options_.label, founding.label, core::text_of(founding.identity)));
}

Task<core::Result<core::WalPlace>> Admission::claim_wals() {
  const auto is_mine = [this](const cluster::LifeRow& row) {
    return row.life.node == options_.node;
  };
  const auto& lives = nodes().lives;
  const auto mine = std::find_if(lives.begin(), lives.end(), is_mine);
  const bool may_be_new = mine == lives.end();
  auto place = co_await wals_.claim(nodes().cluster.identity, options_.fresh_wal, may_be_new);
  if (!place && place.error().code == Errc::conflict && nodes().rows.empty()) {
    place.error().context +=
        ". The command log was empty; if it was lost, rebuild it with `clouduler admin recover`";
  }
  if (!place && place.error().code == Errc::not_found && !may_be_new) {
    place.error().context += fmt::format(
        "; the write-ahead log of {} may hold records that are nowhere else. That log is in {}. "
        "Set --wal to that location, {}",
        text_of(mine->life), mine->wal.url, what_to_do(mine->life));
  }
  co_return place;
}

Task<core::Result<std::vector<FoundWal>>> Admission::find_wals() {
  CO_TRY(const std::vector<core::Life> lives, co_await wals_.lives(options_.node));
  // Another process with this node's id may have begun one a moment ago.
  CO_TRY_VOID(co_await proposer_.sync());
  std::vector<FoundWal> found;
  for (const core::Life life : lives) {
    if (nodes().is_abandoned(life)) continue;
    CO_TRY(const auto origin, co_await wals_.origin(life));
    if (!origin) continue;
    FoundWal wal{life, *origin, false};
    CO_TRY(wal.log_checksum, co_await checksum_at(origin->log_index));
    // One that the command log does not know: the crash came before it was told, or it went back.
    // What will be refused anyway is left as it is: its writer may be running.
    const bool is_refused =
        is_of_another_log(wal) || is_ahead(nodes(), proposer_.position().first, wal);
    if (nodes().find(life) == nullptr && !is_refused) {
      CO_TRY_VOID(co_await wals_.take_over(life));
      CO_TRY(const auto records, co_await wals_.replay(life, 0, 1));
      wal.has_records = !records.empty();
    }
    found.push_back(wal);
  }
  // That process may have told the command log of it while this one looked, and have used it.
  const bool is_any_unheard =
      std::any_of(found.begin(), found.end(), [](const FoundWal& wal) { return wal.has_records; });
  if (is_any_unheard) CO_TRY_VOID(co_await proposer_.sync());
  co_return found;
}

/// What the command log has there, if it still has it.
Task<core::Result<std::optional<std::uint64_t>>> Admission::checksum_at(core::Index index) {
  using Checksum = std::optional<std::uint64_t>;
  if (index == core::Index{0}) co_return Checksum();
  const core::Index before{raw(index) - 1};
  const auto entries = co_await log_.read(before, 1);
  if (!entries && entries.error().code == Errc::not_found) co_return Checksum();
  if (!entries) co_return std::unexpected<core::Error>(entries.error());
  co_return entries->empty() ? Checksum() : Checksum(entries->front().checksum);
}

}  // namespace drivers
