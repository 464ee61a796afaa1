#include <utility>

#include "streams/engine/audit/store_scan.h"
#include "streams/node/fsck/checker.h"

namespace drivers {

using ports::Task;

Task<core::Result<void>> Checker::check_rollback(ports::WalStore* wals, ports::ObjectStore* store) {
  const core::ClusterIdentity cluster = view().nodes.cluster.identity;
  // Behind a corrupt entry the state is unknown, and everything newer would seem to be ahead.
  if (!cluster.is_known() || !audit_.is_whole() || !sink_.goes_on()) co_return core::Result<void>();
  if (is_superseded_) co_return core::Result<void>();  // Reported by check_archive.
  stream::RollbackAudit rollback;
  if (store != nullptr) {
    CO_TRY_VOID(co_await scan_markers(rollback, log_, *store, cluster));
    CO_TRY_VOID(co_await scan_archive(rollback, view_, log_, *store));
    CO_TRY(auto orphans,
           co_await scan_object_names(rollback, view_, *store, stream::data_prefix(cluster)));
    CO_TRY_VOID(co_await scan_uncommitted_objects(rollback, view_, *store, std::nullopt,
                                                  std::move(orphans)));
  }
  if (wals != nullptr && wal_url_) {
    CO_TRY(const auto lives, co_await scan_wal_names(rollback, view_, *wals, *wal_url_));
    for (const core::Life life : lives) {
      const auto scanned = co_await scan_wal(rollback, view_, *wals, life);
      if (!scanned && !is_damage(scanned.error())) co_return std::unexpected(scanned.error());
      CO_TRY_VOID(co_await compare_carried(rollback, log_, life));
      if (!sink_.goes_on()) co_return core::Result<void>();
    }
  }
  if (rollback.evidence(view()).empty()) co_return core::Result<void>();
  // Running nodes have appended entries since the command log was read.
  CO_TRY_VOID(co_await read_entries());
  if (!audit_.is_whole()) co_return core::Result<void>();
  for (const stream::RollbackEvidence& one : rollback.evidence(*audit_.view())) {
    sink_.add(Finding{true,
                      "command log",
                      "",
                      "it is older than " + one.what + " " + one.place + " (" + one.reason + ")",
                      {}});
  }
  co_return core::Result<void>();
}

}  // namespace drivers
