#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/quorum/fence.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/service/drives/stop_flusher.h"
#include "containers/service/node_ports.h"
#include "containers/service/runtime/engine_steps.h"
#include "containers/service/runtime/exit_logs.h"
#include "containers/service/runtime/network_sweep.h"

namespace drivers {

class MountKeeper;

/// Makes this node's engine have what the view gives to it, and stops everything once the node has
/// to give up on itself.
///
///     run_engine   list ──> found ─┐
///     see          quorum ─> fence ├─> turn ──> renew the guard, plan ──> steps, side by side
///     view ────────────────────────┘                             └─────> reports, confirmations
///
/// A turn never waits for anything, so that nothing that hangs holds up the fence. It alone renews
/// the guard's deadline: if it stands still, the guard does its work (rule Q23).
class Reconciler {
 public:
  using View = std::function<container::StatePtr()>;

  struct Self {
    core::NodeId node{};
    core::ClusterIdentity cluster;
    std::uint64_t generation = 1;
  };

  Reconciler(const ContainerNodePorts& ports, Images& images, NetworkKeeper& network,
             DriveTracker& drives, MountKeeper& mounts, LocalVolumes& volumes, Self self,
             View view);

  /// Learns what an earlier process left to the guard. Once, before the rest.
  ports::Task<void> start();

  /// Both for ever, side by side.
  ports::Task<void> run();
  ports::Task<void> run_engine();

  /// A proof of a quorum.
  void see(const container::Quorum& quorum);
  /// The view is another one.
  void wake();
  /// Closes the fence for good.
  void give_up(std::string why);
  /// The container of a run with ServiceSpec::awaits_client starts only while this is set for it.
  void set_attached(const std::string& container, bool is_attached);

  MountSources& sources() { return steps_.sources(); }
  VolumeRegistry& volumes() { return steps_.volumes(); }
  const VolumeRegistry& volumes() const { return steps_.volumes(); }
  const container::Fence& fence() const { return fence_; }
  const std::vector<container::Found>& found() const { return found_; }
  /// Whether Docker has listed the containers at least once.
  bool has_listed() const { return lists_done_ > 0; }
  ExitLogs& exit_logs() { return exit_logs_; }
  const ExitLogs& exit_logs() const { return exit_logs_; }
  /// Since the last turn ended.
  core::Time pass_age() const { return ports_.timers.now() - last_turn_; }
  bool has_engine() const;
  /// Whether the view shows no container of this node as running that does not run.
  bool has_current_reports() const;
  bool has_guard() const;
  /// Something did not stop when it was killed.
  bool has_stuck_run() const { return steps_.has_stuck_run(); }
  /// The engine does not put containers where the guard looks.
  bool has_stray_run() const { return steps_.has_stray_run(); }
  /// The guard lets runs go on no longer than the view's settings say: they can be acknowledged.
  bool keeps_to_settings() const;

  /// What came of the turns, to be proposed. Returns once it is in the log, or is not.
  std::function<ports::Task<void>(std::vector<container::InstanceReport>,
                                  std::vector<container::StoppedRun>)>
      report;
  std::function<bool(const container::Run&)> has_left_balancing;
  std::function<std::string(const container::Mount&)> upload_obstacle;
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  static core::Time fence_timeout(const container::State& view);

  core::Time turn();
  bool look_at_fence(const container::State& view);
  void look_at_marks();
  void renew_guard(core::Time fence_timeout);
  ports::Task<void> send_renewal(core::Time deadline, bool opens);
  void look_at_guard(const container::State& view);
  ports::Task<void> tend_guard(std::vector<std::string> overdue);
  std::vector<std::string> endangered_starts(const container::State& view) const;
  ports::Task<void> kill_writers(std::string drive);
  ports::Task<void> renew_graces();
  void look_at_mounts(const container::State& view);
  void plan(const container::StatePtr& view);
  void tell(std::vector<container::InstanceReport> reports,
            std::vector<container::StoppedRun> stopped);
  ports::Task<void> send_reports(std::vector<container::InstanceReport> reports,
                                 std::vector<container::StoppedRun> stopped);
  ports::Task<void> carry_out(container::Step step);
  ports::Task<bool> list_containers();
  ports::Task<void> do_without_engine(std::vector<ports::FenceGuard::Watched> watched);
  bool has_lost_engine() const;
  void take(const std::vector<ports::ContainerSeen>& seen, std::uint64_t number);
  /// Something is being done about them, or was since the newest known list began.
  struct Busy {
    std::set<container::InstanceKey> instances;
    std::set<container::Run> overlapping;
  };
  Busy busy(const container::State& view) const;
  std::set<std::string> stacks_here() const;

  /// Of a run: steps under way, and the newest list that had begun when the last one ended.
  struct Work {
    int under_way = 0;
    std::uint64_t stale_until = 0;
  };

  const ContainerNodePorts& ports_;
  const core::NodeId self_;
  const std::uint64_t generation_;
  const std::string cluster_;
  View view_;
  container::Fence fence_;
  std::string is_over_;  // Why this node has given up for good.
  container::Tries tries_;
  container::StopOrder stop_order_;
  NetworkRemovals removals_;
  EngineSteps steps_;
  ExitLogs exit_logs_;
  NetworkSweep networks_;
  DriveTracker& drives_;
  MountKeeper& mounts_;
  StopFlusher flusher_;
  std::vector<container::Found> found_;
  std::set<std::string> attached_;  // Container IDs.
  std::map<container::Run, Work> work_;
  std::uint64_t lists_begun_ = 0;
  std::uint64_t lists_done_ = 0;
  std::optional<core::Time> list_begun_;  // That is under way.
  bool engine_answers_ = false;
  std::optional<core::Time> silent_since_;  // It has not answered since.
  bool is_list_wanted_ = false;
  std::optional<core::Time> guard_answered_;
  core::Time guard_deadline_{0};  // That this node asked for last.
  core::Time guard_asked_{0};
  bool is_renewing_ = false;
  bool is_tending_guard_ = false;
  bool had_guard_ = false;        // At the last turn.
  bool must_open_guard_ = false;  // Its deadline has passed, and the fence is open.
  bool is_arming_ = false;        // The fence has just opened, and the guard was not told yet.
  bool is_renewing_graces_ = false;
  bool is_reporting_ = false;
  bool is_due_ = true;  // Something has changed since the last plan.
  std::optional<core::Time> look_again_;
  core::Time last_turn_;
  ports::Signal woken_;
  ports::Signal list_wanted_;
};

}  // namespace drivers
