#include "streams/node/recover/log_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/crc64.h"
#include "streams/engine/log/archive_store.h"
#include "streams/model/recover/recovered_view.h"
#include "streams/model/state/snapshot.h"
#include "streams/node/founding/database_recorder.h"
#include "streams/node/recover/cluster_choice.h"
#include "streams/node/recover/generation_markers.h"
#include "streams/node/recover/recovery_scan.h"
#include "streams/node/recover/wal_salvage.h"

namespace drivers {
namespace {

using stream::RecoveryReport;

core::Result<void> check_may_recover(const RecoveryReport& report, const RecoveryOptions& options) {
  if (report.database == stream::DatabaseState::unreadable) {
    return core::fail(core::Errc::invalid,
                      "the database is corrupt or was written by a newer release, so it is not "
                      "replaced; set --meta-url to an empty database or schema");
  }
  if (report.losses.empty() || options.accepts_loss) return {};
  return core::fail(
      core::Errc::conflict,
      fmt::format("acknowledged data may be lost: {}{}. Restore what is missing, or "
                  "add --i-accept-loss",
                  report.losses.front(), report.losses.size() > 1 ? ", and more" : ""));
}

/// The operator's consent covers the survey. A brief outage must not turn into an abandoned WAL.
core::Result<void> check_as_surveyed(const RecoveryReport& report, const RecoveryReport& surveyed) {
  const bool is_foreign = report.database == stream::DatabaseState::other_cluster;
  if (is_foreign &&
      (surveyed.database != report.database || surveyed.database_end != report.database_end)) {
    return core::fail(core::Errc::invalid,
                      "a node of another cluster has written to the database since the survey; "
                      "stop all nodes and run this command again");
  }
  for (const stream::ReportedWal& wal : report.wals) {
    if (!wal.is_missing || std::ranges::count(surveyed.wals, wal) > 0) continue;
    return core::fail(core::Errc::unavailable,
                      fmt::format("the write-ahead log of node {} epoch {} in {} has become "
                                  "unreadable since the survey; run this command again",
                                  raw(wal.life.node), raw(wal.life.epoch), wal.url));
  }
  return {};
}

std::unexpected<core::Error> overtaken_by(std::uint64_t generation) {
  return core::fail(core::Errc::fenced,
                    fmt::format("another recovery has started generation {}; wait until it has "
                                "ended, then run this command again",
                                generation));
}

/// Decodes the result again, so that no state is stored that a node would refuse.
core::Result<ports::LogSnapshot> first_snapshot(const stream::ViewPtr& view,
                                                std::uint64_t last_checksum) {
  stream::SnapshotWriter writer(view);
  while (!writer.step(std::numeric_limits<std::size_t>::max())) {
  }
  const std::string salt = fmt::format("generation {}", view->archive.generation);
  ports::LogSnapshot snapshot{view->applied, core::extend_crc64(last_checksum, salt),
                              std::move(writer).finish()};
  TRY_VOID(stream::decode_snapshot(snapshot.parts));
  return snapshot;
}

ports::Task<core::Result<void>> install_generation(const RecoveryPorts& with,
                                                   const RecoveryScan& scan,
                                                   stream::LogIdentity log, bool has_losses) {
  const stream::NewGeneration generation{log.generation, with.timers.wall_now(), scan.named_nodes(),
                                         has_losses};
  const stream::ViewPtr view = std::make_shared<const stream::View>(
      stream::recover_view(scan.log().state.view, scan.plan(), generation));
  // No node of an earlier generation can write to the new log.
  CHECK(view->archive.generation == log.generation);
  for (const auto& node : view->nodes.rows) CHECK(node.second.fenced);
  CO_TRY(ports::LogSnapshot snapshot, first_snapshot(view, scan.log().state.checksum));
  CO_TRY_VOID(co_await write_snapshot(with.store, view, snapshot.checksum));
  // A recovery that creates its marker after this check finds the snapshot and continues from it.
  const auto checked = co_await ports::check_generation(with.store, log.cluster, log.generation);
  if (!checked && checked.error().code == core::Errc::fenced) {
    co_return overtaken_by(log.generation + 1);
  }
  CO_TRY_VOID(checked);
  co_return co_await with.log.replace(std::move(snapshot));
}

}  // namespace

ports::Task<core::Result<RecoveryReport>> survey_recovery(RecoveryPorts with,
                                                          RecoveryOptions options) {
  CO_TRY(const core::ClusterIdentity cluster, co_await choose_cluster(with, options));
  RecoveryScan scan(with, options, cluster, 0);
  CO_TRY(RecoveryReport report, co_await scan.run());
  report.is_needed = report.is_needed || options.is_forced;
  co_return report;
}

ports::Task<core::Result<RecoveryReport>> complete_recovery(RecoveryPorts with,
                                                            RecoveryOptions options,
                                                            RecoveryReport surveyed) {
  CO_TRY_VOID(check_may_recover(surveyed, options));
  const stream::LogIdentity log{surveyed.cluster, surveyed.generation};
  // First, so that no node creates a cluster in this database if the recovery is interrupted.
  const MarkerStores stores = marker_stores(with.store, with.wals);
  const stream::DatabaseMarker marker{surveyed.label, options.database};
  CO_TRY_VOID(co_await record_database(stores, log.cluster, marker));
  options.log_line(fmt::format("starting generation {}", log.generation));
  CO_TRY(const bool is_created,
         co_await create_generation_markers(with.store, log.cluster, log.generation));
  if (!is_created) co_return overtaken_by(log.generation);

  options.log_line("sealing the write-ahead logs and rebuilding the command log");
  RecoveryScan scan(with, options, log.cluster, log.generation);
  CO_TRY(RecoveryReport report, co_await scan.run());
  if (report.source_generation >= log.generation) co_return overtaken_by(report.source_generation);
  report.is_needed = true;
  CO_TRY_VOID(check_as_surveyed(report, surveyed));
  CO_TRY_VOID(check_may_recover(report, options));
  CHECK(scan.plan().losses.empty() || options.accepts_loss);
  if (!scan.plan().salvages.empty()) options.log_line("copying the usable records");
  CO_TRY_VOID(co_await salvage_wals(scan.wals(), scan.plan(), log));

  options.log_line("storing the rebuilt command log");
  CO_TRY_VOID(co_await install_generation(with, scan, log, stream::has_other_losses(report)));
  co_return report;
}

ports::Task<core::Result<RecoveryReport>> recover_log(RecoveryPorts with, RecoveryOptions options) {
  CO_TRY(RecoveryReport surveyed, co_await survey_recovery(with, options));
  if (!surveyed.is_needed) co_return surveyed;
  co_return co_await complete_recovery(std::move(with), std::move(options), std::move(surveyed));
}

}  // namespace drivers
