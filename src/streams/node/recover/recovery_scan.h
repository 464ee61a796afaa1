#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "streams/engine/audit/rollback_marker.h"
#include "streams/model/recover/missing_objects.h"
#include "streams/model/recover/recovery_plan.h"
#include "streams/node/recover/archive_source.h"
#include "streams/node/recover/database_source.h"
#include "streams/node/recover/wal_source.h"

namespace drivers {

/// One pass over a cluster's stores and the database, which rebuilds the log in memory.
///
/// Nodes may be running, so the order of the reads matters. An object's records are in a WAL before
/// the object exists, a WAL is trimmed only after the archive has the reason, and the database has
/// an entry before any store does. The pass therefore reads object names, WALs, the archive and the
/// database, in that order.
class RecoveryScan {
 public:
  /// `generation` is as for WalSource. The ports and the options must outlive this.
  RecoveryScan(const RecoveryPorts& with, const RecoveryOptions& options,
               core::ClusterIdentity cluster, std::uint64_t generation);

  /// not_found: the store has no usable log archive of the cluster.
  ports::Task<core::Result<stream::RecoveryReport>> run();

  // These are valid after run() has succeeded.
  const stream::RebuiltLog& log() const { return log_; }
  const stream::RecoveryPlan& plan() const { return plan_; }
  const WalSource& wals() const { return wals_; }
  const DatabaseContent& database() const { return database_; }
  /// The nodes that the names of WALs and objects show.
  std::set<core::NodeId> named_nodes() const;

 private:
  ports::Task<core::Result<void>> list_objects();
  ports::Task<core::Result<bool>> confirm_missing_objects();
  core::Result<void> rebuild();
  core::Result<void> check_archive() const;
  ports::Task<core::Result<void>> read_uncommitted_objects();
  ports::Task<core::Result<stream::DatabaseState>> compare_database();
  stream::RecoveryReport make_report(stream::DatabaseState database) const;
  void report_unreadable(stream::RecoveryReport& report) const;
  bool is_database_usable() const;

  const RecoveryPorts& ports_;
  const core::ClusterIdentity cluster_;
  const std::uint64_t generation_;
  WalSource wals_;
  ArchiveSource archive_;
  DatabaseContent database_;
  std::uint64_t newest_marker_ = 0;
  std::vector<LogPosition> rollback_markers_;
  std::vector<stream::DataObject> objects_;
  std::vector<stream::UncommittedObject> uncommitted_;
  stream::ObjectSizes sizes_;
  std::set<core::ObjectId> missing_;
  stream::RebuiltLog log_;
  stream::RecoveryPlan plan_;
};

}  // namespace drivers
