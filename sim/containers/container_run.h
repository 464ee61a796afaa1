#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/format.h"
#include "containers/model/state/settings.h"
#include "sim/containers/container_host.h"
#include "sim/containers/container_judge.h"
#include "sim/containers/modules/webhook_receivers.h"
#include "sim/containers/network/network_judge.h"

namespace sim {

/// What kind of cluster, and what befalls it, a seed stands for.
struct ContainerRunOptions {
  std::size_t nodes = 3;
  std::size_t voters = 3;
  std::size_t without_guard = 0;  // So many of the nodes have none.
  core::Time length = std::chrono::seconds(60);
  core::Time most_calm = std::chrono::seconds(4);            // Between two mishaps.
  core::Time most_between_wishes = std::chrono::seconds(8);  // Of operators.
  container::FailoverSettings settings;
  /// Of the first node, which leads first. Raft's leaders give up once they hear of no majority for
  /// so long; nothing may hang on that.
  core::Time first_election_timeout = adapters::RaftOptions().election_timeout;
  core::Time answer_timeout = adapters::RaftOptions().answer_timeout;
  core::Time longest_write = std::chrono::milliseconds(2);  // Of a disk that is well.
  std::uint64_t lost_messages = 0;                          // Percent, on all links.
  std::uint64_t doubled_messages = 0;
  std::uint64_t lost_engine_answers = 0;
  std::uint32_t format_level = container::kNewestFormat;  // At first; an operator raises it.
  bool has_emergencies = false;  // Operators who have a node that is cut off take the cluster over.
  bool has_network = false;      // Stacks have networks, and operators use the cluster network.
  bool starts_with_network = false;  // Otherwise an operator turns it on during the run.
  bool has_floating_ip = false;
  bool has_unsupported_host = false;  // The last host lacks a program until the faults end.
  bool has_drive_faults = false;
  bool has_storage_fence = false;
  bool has_managed_drive = false;  // The storage fences single clients, which the daemons mount.
  bool checks_problems = false;    // The nodes keep lists of problems, and a last fault tests them.
  bool prints = false;             // Every line, to stderr.

  static ContainerRunOptions draw(std::uint64_t seed);
};

/// A cluster of container nodes and everything that can go wrong with one machine or with all.
/// First things break, while operators deploy, move and drain; then all is healed, and everything
/// that can run has to. What machines ran is judged from outside (container_judge.h).
class ContainerRun {
 public:
  ContainerRun(std::uint64_t seed, const ContainerRunOptions& options);

  /// What is wrong; empty: nothing.
  std::string run();

  SimWorld& world() { return world_; }
  /// How often each kind of fault and each path was come by.
  const std::map<std::string, std::uint64_t>& reached() const { return reached_; }
  /// The last of what happened, for a failing run.
  std::string log_tail() const;

 private:
  void found_cluster();
  void make_host(std::size_t index);
  void tune_log(ContainerHost& host);
  void note(const std::string& line);
  void count(const std::string& what) { reached_[what] += 1; }

  // What goes wrong, container_mishaps.cc.
  void schedule_mishap();
  ContainerHost& victim();
  void mishap();
  void process_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_);
  void machine_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_);
  void link_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_);
  void log_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_);
  void after(core::Time pause, std::function<void()> event);

  // Faults of the shared drive, drives/drive_faults.cc.
  void schedule_drive_fault();
  void restore_fenced_machines();

  // What makes a second cluster of one, container_emergencies.cc.
  void emergency_mishap(ContainerHost& host, core::Time for_);
  void take_over(ContainerHost& host);
  void look_for_later_generations();
  void meet(ContainerHost& host, ContainerHost& later);
  void follow(ContainerHost& host, std::uint64_t generation);
  void heal();

  // What operators want, container_wishes.cc.
  void schedule_wish();
  void wish();
  bool may_change_members() const;
  void wish_role(core::NodeId node);
  void wish_removal(ContainerHost& host);
  void vouch_for_removed(const container::State& view);
  container::StackSpec draw_stack(const std::string& name);
  void propose(container::Command command);
  /// Through any daemon that runs; false: none took it.
  bool propose_now(container::Command command);

  // The cluster network, container_network.cc.
  container::NetworkSettings first_network_settings() const;
  void add_networks(const std::string& name, container::StackSpec& stack);
  std::vector<container::Command> edge_commands();
  void schedule_network_event();
  void change_network();
  void change_network_setting(const container::State& view);
  void set_network(const container::State& view, const container::NetworkSettings& settings);
  void network_mishap(ContainerHost& host, core::Time duration);
  void watch_network();

  // Updates, restarts and one-off runs, rollout/rollout_workload.cc.
  void add_rollout_images(SimMachine& machine);
  void draw_group(const std::string& name, container::StackSpec& stack);
  void draw_compose_defaults(container::StackSpec& stack);
  void add_update_options(container::StackSpec& stack);
  container::StackSpec draw_app();
  void schedule_rollout_event();
  void change_app(const container::State& view);
  void redeploy(const std::string& name, const container::StackRow& stack,
                container::StackSpec spec, container::DeployCause cause);
  void run_once(const container::State& view);
  void fail_health_check();
  void repair_app(const container::State& view);
  void count_rollouts(const container::State& view);

  // Whether faults become problems and problems end, health/lasting_faults.cc.
  std::string check_problems();
  std::string inject_lasting_fault(ContainerHost& host, ContainerHost& other);
  bool is_fault_reported(ContainerHost& faulty, const cluster::Problems& before);
  std::string await_no_problems();
  std::string find_lasting_problem();
  std::string check_notifications();

  // What must hold in the end.
  std::string settle();
  /// Why the cluster is not at rest; empty: it is.
  std::string unrest();
  std::string find_unsettled_vote(ContainerHost& host, const container::State& view);
  std::string find_unplaced(const container::State& view);
  void count_events();
  void judge();
  container::StatePtr newest_view();
  ContainerHost& any() { return *hosts_[chance_.below(hosts_.size())]; }
  std::string name_of(const ContainerHost& host) const;

  SimWorld world_;
  ContainerRunOptions options_;
  core::Random chance_;
  SimTimers timers_{world_};
  PeerNet net_;
  SimLan lan_{net_};
  RaftJudge raft_judge_;
  std::set<std::uint64_t> generations_;  // That emergencies began.
  std::set<core::NodeId> unwanted_;      // That an operator has tried to remove.
  std::set<core::NodeId> on_their_way_;  // Into a later generation.
  DriveMarks marks_;
  DriveContents contents_;
  SimStorageFence storage_{world_};
  const core::ClusterIdentity identity_{1, 2};
  SimWebhookReceivers receivers_{world_};
  ContainerHosts hosts_;
  std::optional<NetworkJudge> network_judge_;
  std::map<core::NodeId, std::map<std::string, ports::HostDrive>> drives_;  // All that each has.
  std::deque<std::string> lines_;
  std::map<std::string, std::uint64_t> reached_;
  core::Index counted_{};  // Events up to there.
  std::uint64_t one_off_runs_ = 0;
  std::string broken_;
  bool is_healing_ = false;
};

}  // namespace sim
