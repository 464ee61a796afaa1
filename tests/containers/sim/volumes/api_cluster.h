#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/drivers/admin/admin_client.h"
#include "containers/model/state/features.h"
#include "containers/model/state/format.h"
#include "containers/service/api/json/view_json.h"
#include "sim/containers/container_host.h"
#include "sim/containers/container_judge.h"
#include "sim/containers/modules/exec_runner.h"
#include "sim/containers/volumes/sim_volume_backups.h"

namespace sim {

/// Three simulated nodes, n1 to n3, that an operator reaches only through their HTTP API. Each has
/// the replicated drives `shared` and `other`, and its own drive `ssd`.
class ApiCluster {
 public:
  using Json = drivers::ApiJson;
  using Response = core::Result<Json>;
  static constexpr std::uint32_t kNodes = 3;

  explicit ApiCluster(std::uint64_t seed);
  ~ApiCluster();

  /// Founds a cluster with quick failover settings and a git backup. The machines of an earlier
  /// cluster lose their power, and the new ones get only their volumes and drives.
  core::Result<void> found();

  /// Sends a request to a random node whose daemon runs. The trace gets each change and its result.
  Response get(const std::string& target);
  Response change(core::HttpMethod method, const std::string& target, Json body = {});
  Response post(const std::string& target, Json body = {});
  /// For bodies that are not JSON.
  core::Result<std::string> send(ports::AdminRequest request);

  /// Does what `clouduler restore --yes` does with a commit of backups().
  core::Result<void> restore(const core::FileTree& files);
  const std::vector<SimBackupRemote::Commit>& backups();

  void kill_daemon(std::uint32_t node);
  void cut_power(std::uint32_t node);
  /// Starts all machines and daemons that are down.
  void start_all();

  ContainerHost& host(std::uint32_t node);
  SimBackupStorage& backup_storage() { return backup_storage_; }
  SimVolumeBackups& volume_backups(std::uint32_t node);
  /// Of the node's present daemon.
  FakeExecRunner& exec(std::uint32_t node);
  SimWorld& world() { return world_; }

  void note(const std::string& line);
  const std::string& trace() const { return trace_; }
  /// Not empty: a daemon has ended by itself, or the raft group has broken a rule.
  std::string failure() const;

  /// Called for each new machine, before its daemon starts.
  std::function<void(ContainerHost&)> on_machine = [](ContainerHost&) {};
  bool has_volume_backups = false;  // The daemons run the schedule and keep quotas.
  bool keeps_data = true;           // False: found() begins with empty disks and drives.
  /// The level with which found() creates the cluster. Update it after finalizing an upgrade.
  std::uint32_t format_level = container::kNewestFormat;
  bool has_volume_rows() const { return format_level >= container::feature::kVolumeRows.level; }

 private:
  class Channel;
  struct Daemon;
  struct Site;

  void add_machine(std::uint32_t node);
  core::Result<void> join(std::uint32_t node);
  void start_daemon(std::uint32_t node);
  ports::Task<core::Result<ports::AdminResponse>> exchange(ports::AdminRequest request);

  SimWorld world_;
  SimTimers timers_{world_};
  DriveMarks marks_;
  DriveContents contents_;
  SimBackupStorage backup_storage_;
  SimBackupRemote remote_{world_};
  std::vector<std::unique_ptr<Site>> sites_;  // The last one is the present cluster.
  drivers::AdminClient client_;
  std::string trace_;
  std::string failure_;
};

}  // namespace sim
