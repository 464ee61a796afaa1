#include "streams/node/recover/recovery_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/engine/audit/object_index.h"
#include "streams/engine/audit/store_scan.h"
#include "streams/model/features.h"
#include "streams/node/fsck/findings.h"
#include "streams/node/recover/generation_markers.h"

namespace drivers {

using stream::DatabaseState;

RecoveryScan::RecoveryScan(const RecoveryPorts& with, const RecoveryOptions& options,
                           core::ClusterIdentity cluster, std::uint64_t generation)
    : ports_(with),
      cluster_(cluster),
      generation_(generation),
      wals_(with, options, cluster, generation),
      archive_(with.store, cluster) {}

ports::Task<core::Result<stream::RecoveryReport>> RecoveryScan::run() {
  CO_TRY_VOID(co_await list_objects());
  CO_TRY_VOID(co_await wals_.read_own());
  // The entries in a WAL can name further WALs and locations.
  for (bool is_incomplete = true; is_incomplete;) {
    CO_TRY_VOID(co_await archive_.refresh());
    CO_TRY(database_, co_await read_database(ports_.log));
    CO_TRY_VOID(rebuild());
    CO_TRY(const bool has_new_wals, co_await wals_.read_named(log_.state.view.nodes));
    CO_TRY(const bool has_new_missing, co_await confirm_missing_objects());
    is_incomplete = has_new_wals || has_new_missing;
  }
  CO_TRY_VOID(check_archive());
  CO_TRY_VOID(co_await read_uncommitted_objects());
  plan_ = stream::plan_recovery(log_, wals_.summaries(), uncommitted_);
  newest_marker_ = std::max(newest_marker_, wals_.newest_marker());
  CO_TRY(const DatabaseState database, co_await compare_database());
  co_return make_report(database);
}

ports::Task<core::Result<void>> RecoveryScan::list_objects() {
  ports::ObjectStore& store = ports_.store;
  CO_TRY(newest_marker_, co_await newest_generation_marker(store, cluster_));
  CO_TRY(const auto markers, co_await store.list(rollback_marker_prefix(cluster_)));
  for (const ports::ObjectInfo& marker : markers) {
    const auto position = parse_rollback_marker_name(cluster_, marker.name);
    if (position) rollback_markers_.push_back(*position);
  }
  CO_TRY(const auto objects, co_await store.list(stream::data_prefix(cluster_)));
  for (const ports::ObjectInfo& info : objects) {
    sizes_[info.name] = info.size;
    if (const auto object = stream::data_object_of(cluster_, info.name))
      objects_.push_back(*object);
  }
  co_return core::Result<void>();
}

/// A running node may have committed an object after the first listing, so the store is listed
/// again. It may also have deleted one since the log was read, so this returns true if it has found
/// a missing object that the next reading of the log must confirm.
ports::Task<core::Result<bool>> RecoveryScan::confirm_missing_objects() {
  const stream::View& view = log_.state.view;
  if (std::ranges::includes(missing_, stream::find_missing_objects(view, sizes_))) co_return false;
  CO_TRY(const auto objects, co_await ports_.store.list(stream::data_prefix(cluster_)));
  for (const ports::ObjectInfo& info : objects) sizes_[info.name] = info.size;
  const auto known = std::exchange(missing_, stream::find_missing_objects(view, sizes_));
  co_return !std::ranges::includes(known, missing_);
}

bool RecoveryScan::is_database_usable() const {
  return database_.cluster() == cluster_ &&
         database_.state.view.archive.generation >= archive_.log().generation;
}

core::Result<void> RecoveryScan::rebuild() {
  const auto runs_of = [this](std::uint64_t generation) {
    std::vector<const stream::EntryRun*> runs;
    for (const auto& [first, run] : archive_.segments()) runs.push_back(&run);
    for (const stream::WalSummary& wal : wals_.summaries()) {
      for (const stream::EntryRun& run : wal.carried) {
        if (run.segment.log == stream::LogIdentity{cluster_, generation}) runs.push_back(&run);
      }
    }
    if (is_database_usable()) runs.push_back(&database_.entries);
    return runs;
  };
  TRY(log_, stream::rebuild_log(archive_.base(), runs_of(archive_.log().generation)));
  // The archive once reached the database's snapshot, which therefore bridges a lost part of it.
  const std::optional<stream::LogState>& snapshot = database_.snapshot;
  if (is_database_usable() && snapshot && snapshot->view.applied > log_.state.view.applied) {
    TRY(log_, stream::rebuild_log(*snapshot, runs_of(snapshot->view.archive.generation)));
  }
  return {};
}

core::Result<void> RecoveryScan::check_archive() const {
  const stream::View& view = log_.state.view;
  const bool has_snapshot = archive_.base().view.applied != core::Index{};
  const bool has_level = view.nodes.cluster.identity == cluster_ &&
                         view.nodes.cluster.supports(stream::feature::kLogArchive);
  if (has_level && (has_snapshot || view.archive.has_base())) return {};
  if (!archive_.unreadable().empty()) {
    return core::fail(core::Errc::corrupt,
                      archive_.unreadable().front().reason +
                          "; the archive has no other starting point. Restore that object, or "
                          "restore a backup");
  }
  return core::fail(
      core::Errc::not_found,
      fmt::format("the object store has no usable log archive of cluster {} below {}. A cluster "
                  "has one from format level {}, about a second after `clouduler admin "
                  "finalize-upgrade`. Check --storage, or restore the database from a backup",
                  core::text_of(cluster_), stream::archive_prefix(cluster_),
                  stream::feature::kLogArchive.level));
}

ports::Task<core::Result<void>> RecoveryScan::read_uncommitted_objects() {
  const stream::View& view = log_.state.view;
  for (const stream::DataObject& object : objects_) {
    // An earlier recovery has checked the objects of earlier generations.
    if (raw(object.id) <= view.archive.generation * stream::kIdsPerGeneration) continue;
    const stream::ObjectRow* row = view.objects.find(object.id);
    const bool is_settled =
        row != nullptr && row->life == object.life && row->state != stream::ObjectState::reserved;
    if (is_settled) continue;
    auto runs = co_await load_runs(ports_.store, object);
    if (!runs && !is_damage(runs.error())) co_return std::unexpected(runs.error());
    if (runs) uncommitted_.push_back({object, std::move(*runs)});
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<DatabaseState>> RecoveryScan::compare_database() {
  const stream::View& stored = database_.state.view;
  if (!database_.damage.empty()) co_return DatabaseState::unreadable;
  if (!database_.cluster().is_known()) co_return DatabaseState::empty;
  if (database_.cluster() != cluster_) co_return DatabaseState::other_cluster;
  if (!is_database_usable()) co_return DatabaseState::outdated;
  if (log_.lacks(stored.applied, database_.state.checksum)) co_return DatabaseState::diverged;
  const bool has_other_history = std::ranges::any_of(
      log_.discarded, [](const auto& run) { return run.has_changes || !run.fork; });
  const bool is_behind =
      stored.applied != log_.state.view.applied || has_other_history ||
      newest_marker_ > stored.archive.generation ||
      stream::are_stores_ahead(stored, wals_.summaries(), objects_, uncommitted_);
  if (is_behind) co_return DatabaseState::outdated;
  std::vector<LogPosition> positions = rollback_markers_;
  for (const stream::WalSummary& wal : wals_.summaries()) {
    if (!stored.nodes.is_abandoned(wal.life))
      positions.push_back({wal.origin, wal.origin_checksum});
  }
  for (const LogPosition position : positions) {
    CO_TRY(const bool is_lacking, co_await log_lacks(ports_.log, position));
    if (is_lacking) co_return DatabaseState::outdated;
  }
  co_return DatabaseState::current;
}

stream::RecoveryReport RecoveryScan::make_report(DatabaseState database) const {
  const stream::View& view = log_.state.view;
  stream::RecoveryReport report{.cluster = cluster_, .label = view.nodes.cluster.label};
  report.is_needed = database != DatabaseState::current;
  report.database = database;
  report.database_end = database_.state.view.applied;
  report.source_generation = view.archive.generation;
  const std::uint64_t newest =
      std::max({newest_marker_, view.archive.generation, archive_.newest_generation()});
  report.generation = generation_ != 0 ? generation_ : newest + 1;
  report.snapshot = log_.base;
  report.last_entry = view.applied;
  report.last_source = log_.last_source;
  report.streams = stream::count_user_streams(view);
  for (const stream::WalSummary& wal : wals_.summaries()) {
    const bool is_needed = stream::is_needed(view, wal);
    const bool is_missing = wal.is_removed || !wal.missing.empty();
    if (is_missing && !is_needed) continue;
    report.wals.push_back({wal.life, wal.place.url, wal.records, is_needed, is_missing});
  }
  report.losses = plan_.losses;
  report.warnings = wals_.warnings();
  report.warnings.insert(report.warnings.end(), plan_.warnings.begin(), plan_.warnings.end());
  if (!database_.damage.empty()) {
    report.warnings.push_back("the database is unreadable: " + database_.damage);
  }
  for (const LogPosition position : rollback_markers_) {
    if (!log_.lacks(position.index, position.checksum)) continue;
    report.warnings.push_back(fmt::format(
        "a node had applied entry {}, which no store has; no acknowledged record depends on it",
        raw(position.index)));
  }
  report_unreadable(report);
  stream::report_missing_objects(view, missing_, report);
  return report;
}

/// A corrupt archive object is harmless only if readable sources are known to reach beyond it.
void RecoveryScan::report_unreadable(stream::RecoveryReport& report) const {
  const auto& segments = archive_.segments();
  for (const ArchiveSource::Unreadable& object : archive_.unreadable()) {
    const core::Index index = object.name.index;
    const auto following = segments.upper_bound(index);
    const bool is_followed =
        following != segments.end() && following->first <= next(report.last_entry);
    const bool is_covered =
        object.name.is_snapshot ? index <= report.last_entry : index <= log_.base || is_followed;
    if (is_covered) {
      report.warnings.push_back(object.reason + "; other sources have its content");
    } else {
      report.losses.push_back(object.reason + "; entries that only this object has are lost");
    }
  }
}

std::set<core::NodeId> RecoveryScan::named_nodes() const {
  std::set<core::NodeId> nodes;
  for (const stream::WalSummary& wal : wals_.summaries()) nodes.insert(wal.life.node);
  for (const stream::DataObject& object : objects_) nodes.insert(object.life.node);
  return nodes;
}

}  // namespace drivers
