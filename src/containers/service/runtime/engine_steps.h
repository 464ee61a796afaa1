#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/reconcile/found.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/reconcile/reconcile_plan.h"
#include "containers/model/reconcile/without_engine.h"
#include "containers/service/network/network_keeper.h"
#include "containers/service/node_ports.h"
#include "containers/service/runtime/container_config.h"
#include "containers/service/runtime/endings.h"
#include "containers/service/runtime/images.h"
#include "containers/service/runtime/mount_sources.h"
#include "containers/service/runtime/networks/network_removals.h"
#include "containers/service/runtime/volume_registry.h"
#include "containers/service/volumes/local_volumes.h"

namespace drivers {

/// Carries out what a plan says, one step at a time each, and remembers which containers this
/// process has made and stopped: only it knows which ended by themselves.
class EngineSteps {
 public:
  using View = std::function<container::StatePtr()>;

  EngineSteps(const ContainerNodePorts& ports, Images& images, NetworkKeeper& network,
              NetworkRemovals& removals, LocalVolumes& rows, core::ClusterIdentity cluster,
              View view, VolumeRegistry::Log log)
      : ports_(ports),
        images_(images),
        network_(network),
        removals_(removals),
        rows_(rows),
        cluster_(cluster),
        view_(std::move(view)),
        log_(std::move(log)),
        sources_(ports, cluster, log_),
        volumes_(ports, cluster, log_),
        endings_(ports) {}

  ports::Task<core::Result<void>> carry_out(container::Step step);

  /// What the guard has killed (rule Q35), and which starts it knows at all: a machine that was off
  /// has ended the others.
  void note_guard(const std::vector<ports::FenceGuard::Watched>& watched);

  /// Learns whose starts of earlier processes are, and lets the guard forget those that left no
  /// container.
  ports::Task<void> adopt(std::vector<container::Found> found);

  /// Removes the files that earlier processes have left to containers that are gone. Does it once.
  ports::Task<void> sweep_files(std::vector<container::Found> found);

  /// Who ended what has exited: to be known before `found` says so.
  Endings& endings() { return endings_; }

  MountSources& sources() { return sources_; }
  VolumeRegistry& volumes() { return volumes_; }
  const VolumeRegistry& volumes() const { return volumes_; }

  /// Call it before asking the engine for the containers that are passed to found().
  void begin_list() { listed_reruns_ = reruns_; }
  container::Found found(const ports::ContainerSeen& seen) const;

  /// What the guard and the engine's last list show of each start.
  std::vector<container::GuardedStart> starts(
      const std::vector<ports::FenceGuard::Watched>& watched,
      const std::vector<container::Found>& found) const;

  /// Starts that the guard knows, and has not killed and found empty.
  bool has_living_start() const;
  /// Of those runs, the starts that it has not even begun to kill.
  std::vector<std::string> spared_starts(const std::set<container::Run>& of) const;

  /// Rule Q07: a kill of its cgroup does not end a container that runs outside of it. `watched` was
  /// asked for after `found`.
  void look_for_strays(const std::vector<ports::FenceGuard::Watched>& watched,
                       const std::vector<container::Found>& found);
  /// There was one, and no start has come to lie in its cgroup since.
  bool has_stray_run() const { return has_stray_run_; }

  bool has_stuck_run() const { return !stuck_.empty(); }
  std::set<container::Run> stuck_runs() const;

  /// Whether the guard gives no run more time to stop than the view does: the leader counts on it
  /// once this node has acknowledged its settings (rules Q12, Q26).
  bool keeps_graces() const;
  /// Makes it so.
  ports::Task<void> renew_graces();

  /// Called for a container that has stopped, before it is removed or started again.
  std::function<ports::Task<void>(container::Run, std::string id)> save_log;

 private:
  /// After the name of a start: the owner of a memory file that records this node's stop request.
  static constexpr const char* kStopMark = ".stopping";

  ports::Task<core::Result<void>> act(container::PullImage step);
  ports::Task<core::Result<void>> act(container::MakeContainer step);
  ports::Task<core::Result<void>> act(container::StartContainer step);
  ports::Task<core::Result<void>> act(container::StopContainer step);
  ports::Task<core::Result<void>> act(container::RemoveContainer step);
  ports::Task<core::Result<void>> report_image_volumes(container::Run run);
  ports::Task<core::Result<void>> find_volumes(container::StackSpec stack,
                                               container::ServiceSpec service,
                                               std::string stack_name);
  ports::Task<core::Result<ContainerPlace>> provide_storage(container::StatePtr view,
                                                            ContainerPlace place,
                                                            container::Words image_volumes);
  core::Result<std::string> text_of_file(const container::State& view, const std::string& name,
                                         const container::FileUse& use) const;
  ports::Task<core::Result<ContainerPlace>> put_files(container::StatePtr view,
                                                      ContainerPlace place, std::string image_user);
  ports::Task<core::Result<std::string>> create(ports::ContainerConfig config);
  ports::Task<bool> clear_name(std::string name);
  ports::Task<core::Result<void>> kill(std::string start);
  ports::Task<core::Result<std::string>> watch(std::string start, container::Run run);
  /// Of a start that has no container: nothing is left of it, here or with the guard.
  ports::Task<void> forget(std::string start);

  /// Fills in who ended a container that has exited.
  void describe_end(container::Found& found) const;

  struct Guarded;
  /// The health of a container whose check fails. A freeze makes it fail, and changes nothing.
  container::Found::Health failing_health(const container::Found& found) const;
  bool keeps_grace(const std::string& start, const Guarded& guarded) const;

  /// What the guard knows of a start.
  struct Guarded {
    container::Run run;                        // Of nobody, if an earlier process began it.
    std::optional<core::Time> grace;           // None: unknown, of an earlier process.
    bool was_populated = false;                // Its container lies where the guard looks.
    std::optional<core::Time> astray_since{};  // It runs, and was never seen there,
    bool is_stray = false;   // for so long that no kill of the guard's will end it.
    bool is_doomed = false;  // The guard kills whatever is in it.
    bool is_populated = false;
    bool is_recovering = false;  // From a freeze.
  };

  const ContainerNodePorts& ports_;
  Images& images_;
  NetworkKeeper& network_;
  NetworkRemovals& removals_;
  LocalVolumes& rows_;
  const core::ClusterIdentity cluster_;
  View view_;
  VolumeRegistry::Log log_;
  MountSources sources_;
  VolumeRegistry volumes_;
  std::set<std::string> made_;     // Starts, by this process.
  std::set<std::string> stopped_;  // By it.
  std::set<std::string> killed_;   // By the guard; nothing of them is left.
  std::set<std::string> stuck_;    // Not confirmed to have stopped.
  std::set<std::string> failed_reruns_;
  std::map<std::string, std::uint32_t> reruns_;         // By start.
  std::map<std::string, std::uint32_t> listed_reruns_;  // Those that ended before the list began.
  std::map<std::string, Guarded> guarded_;
  Endings endings_;
  bool has_asked_guard_ = false;
  bool has_stray_run_ = false;
  bool has_swept_files_ = false;
};

}  // namespace drivers
