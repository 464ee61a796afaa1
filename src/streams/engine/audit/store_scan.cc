#include "streams/engine/audit/store_scan.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <functional>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/audit/damage.h"
#include "streams/engine/audit/object_index.h"
#include "streams/engine/log/archive_store.h"
#include "streams/ports/shared_wal.h"

namespace drivers {
namespace {

using core::Errc;
using ports::Task;
using Visit = std::function<void(const ports::WalRecord&)>;

constexpr std::size_t kWalScanBytes = 4u << 20;

Task<core::Result<std::vector<ports::ListedWal>>> list_wals(stream::ViewPtr view,
                                                            ports::WalStore& wals) {
  if (ports::SharedWalStore* shared = ports::as_shared(wals)) co_return co_await shared->list_all();
  std::vector<ports::ListedWal> listed;
  for (const auto& [id, row] : view->nodes.rows) {
    CO_TRY(const std::vector<core::Life> lives, co_await wals.lives(id));
    for (const core::Life life : lives) listed.push_back({life, false});
  }
  co_return listed;
}

Task<core::Result<ports::WalOrigin>> visit_records(ports::WalStore& wals, core::Life life,
                                                   Visit visit) {
  if (ports::SharedWalStore* shared = ports::as_shared(wals)) {
    co_return co_await shared->scan(life, std::move(visit));
  }
  CO_TRY(const auto origin, co_await wals.origin(life));
  if (!origin) co_return core::fail(Errc::not_found, "the write-ahead log is missing");
  for (std::uint64_t from = 0;;) {
    CO_TRY(const auto records, co_await wals.replay(life, from, kWalScanBytes));
    if (records.empty()) co_return *origin;
    for (const ports::WalRecord& record : records) visit(record);
    from = records.back().sequence + 1;
  }
}

/// The last entry that an object of the log archive covers.
Task<core::Result<LogPosition>> read_archived_end(ports::ObjectStore& store,
                                                  stream::ArchiveName name) {
  if (name.is_snapshot) {
    CO_TRY(const stream::ArchivedSnapshot snapshot, co_await read_snapshot(store, name));
    co_return LogPosition{snapshot.index, snapshot.checksum};
  }
  CO_TRY(const stream::LogSegment segment, co_await read_segment(store, name));
  co_return LogPosition{segment.end(), segment.end_checksum()};
}

/// Compares the newest readable object among `names`, which are in ascending order, with the log.
Task<core::Result<void>> scan_newest_archived(stream::RollbackAudit& audit, ports::CommandLog& log,
                                              ports::ObjectStore& store,
                                              std::vector<stream::ArchiveName> names) {
  for (; !names.empty(); names.pop_back()) {
    const auto end = co_await read_archived_end(store, names.back());
    if (!end && is_damage(end.error())) continue;
    if (!end) co_return std::unexpected(end.error());
    CO_TRY(const bool is_lacking, co_await log_lacks(log, *end));
    if (is_lacking) {
      audit.add(
          {"log archive object", name_of(names.back()),
           fmt::format("it has entry {}, which is now missing or different", raw(end->index))});
    }
    break;
  }
  co_return core::Result<void>();
}

}  // namespace

Task<core::Result<bool>> log_lacks(ports::CommandLog& log, LogPosition position) {
  if (position.index == core::Index{0}) co_return false;
  const core::Index before{raw(position.index) - 1};
  const auto entries = co_await log.read(before, 1);
  if (!entries && entries.error().code == Errc::not_found) co_return false;
  if (!entries) co_return std::unexpected(entries.error());
  co_return entries->empty() || entries->front().checksum != position.checksum;
}

Task<core::Result<void>> scan_markers(stream::RollbackAudit& audit, ports::CommandLog& log,
                                      ports::ObjectStore& store, core::ClusterIdentity cluster) {
  CO_TRY(const auto markers, co_await store.list(rollback_marker_prefix(cluster)));
  for (const ports::ObjectInfo& marker : markers) {
    const auto position = parse_rollback_marker_name(cluster, marker.name);
    if (!position) continue;
    CO_TRY(const bool is_lacking, co_await log_lacks(log, *position));
    if (!is_lacking) continue;
    audit.add({"rollback marker", marker.name,
               fmt::format("a node had applied entry {}, which is now missing or different",
                           raw(position->index))});
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> scan_archive(stream::RollbackAudit& audit, stream::ViewPtr view,
                                      ports::CommandLog& log, ports::ObjectStore& store) {
  // At every format level: the entry that raised the level may be among the lost ones.
  std::string prefix = stream::archive_prefix(log_identity(*view));
  CO_TRY(const auto names, co_await list_archive(store, std::move(prefix)));
  std::vector<stream::ArchiveName> segments;
  std::vector<stream::ArchiveName> snapshots;
  for (const stream::ArchiveName& name : names) {
    const core::Index reported = name.is_snapshot ? view->archive.snapshot : view->archive.upto;
    if (name.index > reported) (name.is_snapshot ? snapshots : segments).push_back(name);
  }
  CO_TRY_VOID(co_await scan_newest_archived(audit, log, store, std::move(segments)));
  co_return co_await scan_newest_archived(audit, log, store, std::move(snapshots));
}

Task<core::Result<void>> compare_carried(stream::RollbackAudit& audit, ports::CommandLog& log,
                                         core::Life life) {
  const std::optional<stream::CarriedEnd> end = audit.carried_end(life);
  if (!end) co_return core::Result<void>();
  const LogPosition position{end->index, end->checksum};
  CO_TRY(const bool is_lacking, co_await log_lacks(log, position));
  if (is_lacking) audit.note_carried_lost(life);
  co_return core::Result<void>();
}

Task<core::Result<std::vector<stream::DataObject>>> scan_object_names(stream::RollbackAudit& audit,
                                                                      stream::ViewPtr view,
                                                                      ports::ObjectStore& store,
                                                                      std::string prefix) {
  CO_TRY(const auto listed, co_await store.list(std::move(prefix)));
  const auto executor = co_await ports::asio::this_coro::executor;
  Slice slice(executor);
  std::vector<stream::DataObject> orphans;
  for (const ports::ObjectInfo& info : listed) {
    if (slice.is_full()) co_await slice.pause();
    const auto object = stream::data_object_of(view->nodes.cluster.identity, info.name);
    if (!object) continue;
    audit.add_object_name(*view, *object);
    if (stream::is_orphan(*view, *object)) orphans.push_back(*object);
  }
  co_return orphans;
}

Task<core::Result<void>> scan_uncommitted_objects(stream::RollbackAudit& audit,
                                                  stream::ViewPtr view, ports::ObjectStore& store,
                                                  std::optional<core::NodeId> node,
                                                  std::vector<stream::DataObject> orphans) {
  std::vector<stream::DataObject> objects = std::move(orphans);
  const auto executor = co_await ports::asio::this_coro::executor;
  Slice slice(executor);
  for (const auto& [id, row] : view->objects) {
    if (slice.is_full()) co_await slice.pause();
    if (row.state != stream::ObjectState::reserved || (node && row.life.node != *node)) continue;
    objects.push_back({view->nodes.cluster.identity, row.life, id});
  }
  for (const stream::DataObject& object : objects) {
    auto runs = co_await load_runs(store, object);
    if (!runs && is_damage(runs.error())) continue;
    if (!runs) co_return std::unexpected(runs.error());
    std::set<core::ObjectId> missing;
    if (stream::are_missing_copies_evidence(*view)) {
      CO_TRY(missing, co_await find_missing_copies(store, view, *runs));
    }
    audit.add_uncommitted_object(object, std::move(*runs), std::move(missing));
  }
  co_return core::Result<void>();
}

Task<core::Result<std::vector<core::Life>>> scan_wal_names(stream::RollbackAudit& audit,
                                                           stream::ViewPtr view,
                                                           ports::WalStore& wals, std::string url) {
  CO_TRY(const auto listed, co_await list_wals(view, wals));
  const cluster::Nodes& nodes = view->nodes;
  std::vector<core::Life> wanted;
  for (const ports::ListedWal& wal : listed) {
    audit.add_wal(wal.life, url, wal.is_removed);
    if (wal.is_removed || !stream::is_registered(nodes, wal.life)) continue;
    const bool is_unopened = wal.life.epoch > nodes.find(wal.life.node)->opened;
    if (is_unopened || nodes.find(wal.life) != nullptr) wanted.push_back(wal.life);
  }
  co_return wanted;
}

Task<core::Result<ports::WalOrigin>> scan_wal(stream::RollbackAudit& audit, stream::ViewPtr view,
                                              ports::WalStore& wals, core::Life life) {
  bool is_intact = true;
  Visit visit = [&](const ports::WalRecord& record) {
    const auto parsed = stream::parse_wal_batch(record.payload, !record.damage.empty());
    is_intact = is_intact && parsed && record.damage.empty();
    if (!parsed) return;
    audit.add_carried(*view, life, *parsed);
    for (const stream::ParsedWalEntry& one : parsed->entries)
      audit.add_entry(*view, life, one.entry);
  };
  auto origin = co_await visit_records(wals, life, std::move(visit));
  if (origin && is_intact) audit.complete_wal(life);
  co_return origin;
}

}  // namespace drivers
