#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "containers/ports/webhook_client.h"
#include "containers/service/node.h"
#include "sim/base/timers.h"
#include "sim/base/world.h"
#include "sim/containers/backup_remote.h"
#include "sim/containers/drives/drive_client.h"
#include "sim/containers/engine.h"
#include "sim/containers/guard.h"
#include "sim/containers/host_files.h"
#include "sim/containers/host_network.h"
#include "sim/containers/machine.h"
#include "sim/containers/memory_files.h"
#include "sim/containers/modules/https.h"
#include "sim/containers/modules/upload_store.h"
#include "sim/containers/peers.h"
#include "sim/containers/raft.h"
#include "sim/containers/storage_fence.h"
#include "sim/containers/volumes/sim_volume_copies.h"
#include "sim/containers/volumes/sim_volumes.h"

namespace drivers {
class HealthModule;
class HttpsModule;
class NotificationsModule;
class VolumeJobsModule;
}  // namespace drivers

namespace sim {

/// That of every simulated cluster.
constexpr std::string_view kSealingKey = "simulated";

/// What the machines of a container cluster share. Outlives them.
struct ContainerWorld {
  SimWorld& world;
  PeerNet& net;
  RaftJudge& judge;
  DriveMarks* marks = nullptr;
  SimBackupRemote* backups = nullptr;
  SimStorageFence* storage = nullptr;
  SimLan* lan = nullptr;              // Null: the daemons take no part in the cluster network.
  DriveContents* contents = nullptr;  // Null: machines do not share the files of their drives.
};

/// One machine: its containers, the guard's process and the daemon. Each of them dies, stands still
/// and comes back by itself.
class ContainerHost {
 public:
  ContainerHost(const ContainerWorld& shared, drivers::ContainerNodeOptions options,
                bool has_guard);
  ~ContainerHost();

  void start_daemon();
  /// Belongs to a later generation of the cluster from the next start on, with these members. It
  /// begins that generation's log with `snapshot`, if there is one.
  void enter(std::uint64_t generation, std::map<core::NodeId, std::string> members,
             std::optional<ports::LogSnapshot> snapshot);
  std::uint64_t generation() const { return options_.generation; }
  /// Containers and guard live on.
  void kill_daemon();
  /// SIGSTOP, and its end.
  void pause_daemon();
  void resume_daemon();
  /// The same for the thread of its log alone; `resume_daemon` ends that, too.
  void pause_log() { raft_.set_paused(true); }

  /// The whole machine stands still, and no clock but those that count that: rule Q06.
  void suspend();
  void wake_up();

  void cut_power();
  /// As an operator does it: its power goes once its daemon has handed over what it can.
  void shut_down();
  void restore_power();

  core::NodeId id() const { return options_.node; }
  bool has_power() const { return has_power_; }
  bool is_suspended() const { return suspended_.has_value(); }
  /// Its daemon runs, and can notice something.
  bool is_awake() const { return daemon_ && !is_paused_ && !is_suspended(); }
  /// Null while it is down.
  drivers::ContainerNode* daemon() { return daemon_.get(); }
  ports::Consensus& consensus() { return *log_; }
  SimRaft& raft() { return raft_; }
  /// How it stands in its group, for people.
  std::string describe_log() const;
  SimMachine& machine() { return machine_; }
  MachineNetwork& network() { return network_; }
  SimGuardProcess& guard() { return guard_; }
  SimHostFiles& files() { return files_; }
  SimDriveClient& drives() { return drives_; }
  SimVolumes& volumes() { return volumes_; }
  SimVolumeCopies& copies() { return copies_; }
  /// Null while the daemon is down.
  drivers::VolumeJobsModule* volume_jobs() { return volume_jobs_.get(); }
  /// Null without a daemon or without `watches_health`.
  drivers::HealthModule* health() { return health_.get(); }
  /// Null without a daemon or without `internet`.
  drivers::HttpsModule* https() { return https_.get(); }
  SimMemoryFiles& memory() { return memory_; }
  SimUploadStore& uploads() { return uploads_; }
  SimTimers& timers() { return timers_; }
  /// Of this daemon's calls, and of those that come after it.
  void set_engine_faults(const EngineFaults& faults) {
    engine_faults_ = faults;
    if (engine_) engine_->faults() = faults;
  }

  /// Times in which its containers could not do anything, though they seemed to run.
  struct Pause {
    core::Time began;
    core::Time ended;
  };
  std::vector<Pause> pauses() const;

  bool reads_status = false;    // Each daemon runs read_status_of_each_view().
  bool watches_health = false;  // Each daemon has a HealthModule.
  /// If set, each daemon has a HealthModule and sends notifications.
  ports::WebhookClient* webhooks = nullptr;
  SimInternet* internet = nullptr;  // If set, each daemon has an HttpsModule.
  SimProxyHost proxy;
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  /// The node cannot go on, or its log: the daemon ends, and is started again as its unit would.
  std::function<void(const core::Error&)> on_fatal = [](const core::Error&) {};
  std::function<void(const std::string&)> on_log_fatal = [](const std::string&) {};

 private:
  ports::Task<void> run_start();
  ports::Task<void> run_shut_down();
  void fail(const core::Error& why);
  void restart_soon(const std::string& why);

  const ContainerWorld shared_;
  drivers::ContainerNodeOptions options_;
  SimTimers timers_;
  SimMachine machine_;
  MachineNetwork network_;
  SimGuardProcess guard_;
  SimHostFiles files_;
  SimDriveClient drives_;
  SimVolumes volumes_;
  SimVolumeCopies copies_{timers_, volumes_};
  SimMemoryFiles memory_;
  SimUploadStore uploads_;
  SimRaft raft_;
  EngineFaults engine_faults_;
  const bool has_guard_;
  bool has_power_ = true;
  std::optional<core::Time> suspended_;
  std::vector<Pause> pauses_;
  std::uint64_t starts_ = 0;
  bool is_paused_ = false;

  // Of one process.
  std::unique_ptr<SimPeers> peers_;
  std::unique_ptr<adapters::RaftLog> log_;
  std::unique_ptr<SimEngine> engine_;
  std::unique_ptr<SimHostNetwork> network_link_;
  std::unique_ptr<SimGuard> guard_link_;
  std::unique_ptr<drivers::ContainerNode> daemon_;
  std::unique_ptr<drivers::VolumeJobsModule> volume_jobs_;
  std::unique_ptr<drivers::HealthModule> health_;
  std::unique_ptr<drivers::NotificationsModule> notifications_;
  std::unique_ptr<drivers::HttpsModule> https_;
};

}  // namespace sim
