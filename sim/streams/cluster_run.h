#pragma once

#include <deque>
#include <string>

#include "sim/streams/cluster.h"
#include "sim/streams/log_judge.h"
#include "sim/streams/recovery/disasters.h"
#include "sim/streams/stream_clients.h"
#include "sim/streams/upgrade/rolling_upgrade.h"
#include "sim/streams/wal.h"

namespace sim {

/// What kind of cluster, and what befalls it, a seed stands for.
struct ClusterOptions {
  std::size_t nodes = 3;
  core::Time length = std::chrono::seconds(8);
  core::Time most_calm = std::chrono::seconds(1);  // Between two mishaps.
  core::Time most_between_transfers = std::chrono::milliseconds(400);
  StreamNodeOptions node;
  ClientOptions clients;
  StoreFaults store;
  LogFaults log;
  LeaseFaults lease;
  std::uint64_t lost_answers = 0;
  core::Time patience = std::chrono::seconds(1);  // Of clients.
  core::Time most_restart_pause = std::chrono::seconds(1);
  bool prints = false;                       // Every note, to stderr.
  bool is_single_node = false;               // One node without a lease, with a local WAL.
  std::optional<DisasterOptions> disasters;  // None: the database is never lost.

  static ClusterOptions draw(std::uint64_t seed);
  /// The same with losses of the database, and an archive that is pruned often.
  static ClusterOptions draw_with_disasters(std::uint64_t seed);

  /// How long a node that is gone may keep its streams while all else is well.
  core::Time takeover_bound() const;
};

/// A cluster of stream nodes, clients that enter by any of them, and everything that can go wrong
/// with one node or with all. First things break; then all is healed, and every stream must be live
/// again; then one node dies for good, and what it had must be taken over in time; then all stop
/// and start. What clients were told is judged all the time (History), what the command log says as
/// well (LogJudge).
class ClusterRun {
 public:
  ClusterRun(std::uint64_t seed, const ClusterOptions& options, WalMaker make_wals);

  /// What is wrong; empty: nothing.
  std::string run();

  SimWorld& world() { return world_; }
  /// How often each kind of fault and each path was come by.
  const std::map<std::string, std::uint64_t>& reached() { return judge_.reached(); }
  /// The last of what happened, for a failing run.
  std::string log_tail() const;

 private:
  // What goes wrong, cluster_mishaps.cc.
  void schedule_mishap();
  void mishap();
  void kill(ClusterNode& node, core::Time pause);
  void pause(ClusterNode& node, core::Time for_);
  void stop(ClusterNode& node, core::Time pause);
  void cut(ClusterNode& node, core::Time for_);
  void restart(ClusterNode& node);
  void set_log_down(ClusterNode& node, bool is_cut);
  void heal();
  ports::Task<void> run_transfers();

  void wire(StreamNode& node);
  void note_appended(const stream::AppendRequest& request, core::Life by);
  void note_end(const StreamNode& node, const core::Error& error);
  std::string name_of(const StreamNode& node) const;

  // Losses of the database, recovery/cluster_disasters.cc.
  void add_disasters(std::uint64_t seed);
  bool is_current(const StreamNode& node) const;
  void check_stores();

  // What must hold in the end.
  void settle();
  void settle_without(ClusterNode& lost);
  bool wait(const std::function<bool()>& done, core::Time limit, const std::string& what);
  bool all_up();
  bool wait_until_all_up(const std::string& what);
  bool check_liveness(core::Time limit, const std::string& what);
  ports::Task<void> append_to_all(std::shared_ptr<bool> done);
  bool wait_for_rest();
  std::string unrest();
  /// `expected` has the ID of each problem, followed by a space.
  void check_problems(const std::string& expected);
  void check_views();
  void check_followers();
  void read_everything();
  ports::Task<core::Result<bool>> read_all(std::string name);
  bool stop_and_start_all();
  ClusterNode& most_loaded();

  SimWorld world_;
  SimLogStore log_;
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  SimWalStore local_wals_{world_};
  SimTimers timers_{world_};
  ClusterOptions options_;
  core::Random chance_;
  History history_;
  LogJudge judge_{history_};
  std::deque<std::string> lines_;
  Cluster cluster_;
  StreamClients clients_;
  RollingUpgrade upgrade_;
  std::unique_ptr<Disasters> disasters_;  // Null if the options have none.
  bool is_healing_ = false;
  bool are_transfers_over_ = false;
};

}  // namespace sim
