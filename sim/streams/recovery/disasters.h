#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log/replica.h"
#include "sim/streams/cluster.h"
#include "sim/streams/recovery/number_ledger.h"
#include "sim/streams/recovery/recovery_process.h"
#include "streams/model/state/machine.h"

namespace sim {

struct DisasterOptions {
  core::Time max_calm = std::chrono::seconds(4);  // Between a recovery and the next loss.
  /// Between a loss and its recovery, and between that and the restart of each old node.
  core::Time max_delay = std::chrono::milliseconds(800);
  std::uint64_t kill_percent = 50;      // Of the runs of the recovery.
  std::uint64_t survival_percent = 40;  // Of the losses: the old primary keeps serving its nodes.
  std::uint64_t provoke_percent = 10;   // Of the calls of provoke().
  LogFaults log{};                      // Between the recovery and its database.
};

/// Repeatedly takes the database away from a simulated cluster, and acts as the operator who
/// recovers it. The operator gets an empty or outdated database, runs `admin recover` until a run
/// succeeds, and then restarts the nodes one by one on that database.
///
/// Construct it before the first node starts. Its destructor kills the nodes.
class Disasters {
 public:
  Disasters(Cluster& cluster, const DisasterOptions& options, std::uint64_t seed);
  Disasters(const Disasters&) = delete;
  Disasters& operator=(const Disasters&) = delete;
  ~Disasters();

  void start();
  /// Starts no further loss. A recovery in progress continues.
  void stop() { is_stopped_ = true; }
  /// Sometimes loses the database and all nodes at once. Call it right after an acknowledgement.
  void provoke();

  /// False from a loss until the last node has moved to the recovered database.
  bool is_calm() const { return phase_ % 2 == 0; }
  /// Whether the node uses the newest database.
  bool is_current(const StreamNode& node) const { return &node.database() == &database(); }
  SimLogStore& database() const { return *databases_.back().log; }

  /// A loss happens only while this returns true.
  std::function<bool()> may_strike = [] { return true; };
  /// Called for each entry of the newest database, and when a recovery has replaced its content.
  std::function<void(const ports::LogEntry&)> on_entry = [](const ports::LogEntry&) {};
  std::function<void(const ports::LogSnapshot&)> on_recovered = [](const ports::LogSnapshot&) {};
  /// Called with each kind of event that a run should reach.
  std::function<void(const std::string&)> on_event = [](const std::string&) {};
  std::function<void(const std::string&)> on_failure = [](const std::string&) {};

 private:
  /// One database server, with its whole history since it was last replaced.
  struct Database {
    SimLogStore* log = nullptr;
    SimLeaseStore* lease = nullptr;
    std::optional<ports::LogSnapshot> base{};
    std::vector<std::string> payloads{};
    cmdlog::Replica<stream::Machine> replica{};
  };

  void schedule_loss();
  void strike(bool kills_all);
  void add_database();
  void copy_prefix(const Database& source, SimLogStore& target);
  void watch(Database& database);
  void record_entry(Database& database, const ports::LogEntry& entry);
  void record_replacement(Database& database, const ports::LogSnapshot& snapshot);
  ports::Task<void> repair();
  ports::Task<bool> recover();
  ports::Task<std::optional<RecoveryProcess::Result>> run_recovery(bool has_faults, bool is_forced);
  ports::Task<void> move_nodes();
  void count_findings(const stream::RecoveryReport& report);

  Cluster& cluster_;
  const ClusterWorld& shared_;
  const DisasterOptions options_;
  core::Random random_;
  NumberLedger ledger_;
  std::deque<SimLogStore> logs_;
  std::deque<SimLeaseStore> leases_;
  std::deque<Database> databases_;  // Oldest first.
  std::unique_ptr<RecoveryProcess> process_;
  core::Time usual_duration_ = std::chrono::milliseconds(60);  // Of a whole recovery.
  std::uint64_t phase_ = 0;                                    // Rises whenever is_calm() changes.
  bool is_stopped_ = false;
};

}  // namespace sim
