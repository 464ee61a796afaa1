#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "streams/engine/log/proposer.h"
#include "streams/model/state/rollback_audit.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

/// Keeps a node of a cluster from working on a command log that was rolled back, by checking what
/// all nodes have stored. It changes no store. docs/internals/stream-safety.md lists the checks.
///
/// Each check fails with `corrupt` if something is ahead of the log. The node must then stop.
class RollbackGuard {
 public:
  struct Ports {
    Proposer& proposer;
    ports::CommandLog& log;
    ports::ObjectStore& store;
    ports::Timers& timers;
    std::function<ports::Task<core::Result<ports::WalStore*>>(core::WalPlace)> wals_at;
    std::function<void(const std::string&)> log_line;
  };

  /// `timeout` limits the wait for each WAL location that the caller does not need itself.
  RollbackGuard(Ports with, core::Time timeout) : ports_(std::move(with)), timeout_(timeout) {}

  /// Before the node registers. `own` is the location of its WALs, which must be readable. Without
  /// `has_store` the object store is unavailable, and `watch` checks the markers later.
  /// `orphans` are the objects without a row that the admission has listed.
  ports::Task<core::Result<void>> check_start(core::WalPlace own, bool has_store,
                                              std::vector<stream::DataObject> orphans);

  /// Before the takeover of `dead`, whose own WAL entries are checked by its Recovery. Scans the
  /// WALs of `suspects`: the nodes that are fenced or miss heartbeats, and that may have received
  /// its streams in an entry that was lost.
  ports::Task<core::Result<void>> check_takeover(core::NodeId dead,
                                                 std::set<core::NodeId> suspects);

  /// Runs from the end of `check_start`, and returns only when the node must stop.
  ///
  /// It checks the generation marker in each `period`. It checks the rollback markers and the log
  /// archive in each `period` in which another node sent no heartbeat, because a node that stored a
  /// marker has exited. It repeats the check of the start whenever the log's server has changed.
  ports::Task<core::Error> watch(core::NodeId self, core::Time period);

  /// False from a change of the log's server until `watch` has compared the log with the stores, or
  /// has waited three timeouts for them. A call that returns false wakes `watch`.
  bool is_server_checked();

 private:
  /// The state of one check.
  struct Scan {
    stream::ViewPtr view;          // When the check began.
    std::set<core::NodeId> nodes;  // Whose WAL entries are read.
    stream::RollbackAudit audit{};
  };

  ports::Task<core::Result<void>> check_stores(bool has_store,
                                               std::vector<stream::DataObject> orphans);
  ports::Task<core::Error> watch_markers(core::NodeId self, core::Time period);
  ports::Task<core::Error> watch_server();
  ports::Task<core::Result<void>> recheck_until_done();
  ports::Task<core::Result<void>> recheck();
  ports::Task<void> limit_wait(std::uint64_t changes);
  ports::Task<core::Result<void>> check_generation();
  ports::Task<core::Result<void>> check_markers();
  ports::Task<void> scan_other_places(Scan& scan, core::StoreId except);
  ports::Task<core::Result<void>> scan_place(Scan& scan, core::WalPlace place);
  ports::Task<core::Result<void>> scan_life(Scan& scan, ports::WalStore& wals, core::Life life,
                                            std::string url);
  ports::Task<void> wait_for_heartbeat(stream::ViewPtr since, core::Life life);
  ports::Task<core::Result<void>> conclude(Scan& scan);

  Ports ports_;
  const core::Time timeout_;
  core::WalPlace own_place_;
  bool is_started_ = false;             // check_start has ended.
  std::uint64_t accepted_changes_ = 0;  // The log's server_changes() at which writes are allowed.
  std::optional<ports::Signal> server_changed_;
  bool are_markers_unchecked_ = false;
  std::set<core::StoreId> reported_;  // Locations whose last scan failed.
};

}  // namespace drivers
