#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "base/cli/server/stop_guard.h"
#include "base/core/random.h"
#include "base/ports/signal.h"
#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/docker/docker_volume_data.h"
#include "containers/adapters/docker/docker_volumes.h"
#include "containers/adapters/drives/tmpfs_files.h"
#include "containers/adapters/git/git_worker.h"
#include "containers/adapters/guard/guard_client.h"
#include "containers/adapters/guard/systemd_slices.h"
#include "containers/adapters/network/linux_network.h"
#include "containers/adapters/peers/tls_peers.h"
#include "containers/adapters/raft/raft_log.h"
#include "containers/adapters/uploads/upload_directory.h"
#include "containers/adapters/volume_copies/local_volume_copies.h"
#include "containers/cli/daemon/api_door.h"
#include "containers/cli/daemon/cluster_keys.h"
#include "containers/cli/daemon/daemon_modules.h"
#include "containers/cli/daemon/node_config.h"
#include "containers/cli/daemon/node_drives.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/node.h"

namespace app {

struct DaemonOptions {
  NodeConfig config;
  std::string log_level;
  bool trusts_everybody = false;  // Nobody is asked for a token, wherever they come from.
};

/// One container node from start to stop: owns every adapter and driver and puts them together.
///
///     lock, identity ──> ports ──> log ──> Docker, drives, guard ──> node ──> API
///     stop: no more requests ──> loops end ──> the process ends; containers go on, unless the
///           machine goes off: then others get what runs here first (rule Q39)
///
/// `run` blocks; its thread is the logic thread. The API has one of its own, and another for
/// compose files. Whatever must not go on ends the process at once: the next start adopts what
/// runs.
class ContainerDaemon {
 public:
  explicit ContainerDaemon(DaemonOptions options);
  ContainerDaemon(const ContainerDaemon&) = delete;
  ContainerDaemon& operator=(const ContainerDaemon&) = delete;
  ~ContainerDaemon();

  /// Returns the exit status of the process.
  int run();

 private:
  core::Result<void> open();
  core::Result<void> listen();
  core::Result<void> open_log();
  void make_node();
  cluster::Problems own_problems() const;
  ports::Task<void> live();
  ports::Task<core::Result<void>> start();
  ports::Task<void> stop();
  ports::Task<bool> prepare_guard();
  ports::Task<void> manage_slices();
  ports::Task<void> prepare_guard_later();
  adapters::PeerRoster roster();
  ports::Task<core::Result<adapters::Admission>> admit(adapters::Applicant applicant);
  core::Result<drivers::NewToken> new_token() const;
  void follow(const adapters::NodeIdentity& identity);
  ports::Task<void> prepare_shutdown();
  core::Result<void> record_for_shutdown(bool has_stopped_containers) const;
  void hear(int number);
  void on_signal(int number, bool machine_goes_off);

  // First: before all threads, and to the end of what they leave.
  StopGuard guard_{
      "The guard stops the remaining containers unless the daemon starts again in time"};
  const DaemonOptions options_;
  boost::asio::io_context logic_{1};
  adapters::AsioTimers timers_;
  ports::Signal stop_asked_;
  bool is_stop_asked_ = false;
  bool must_step_down_ = false;
  core::Random random_;

  std::optional<adapters::DirectoryLock> lock_;
  adapters::NodeIdentity identity_;  // As it was at the start: peers_ has the keys of now.
  std::optional<ClusterKeys> keys_;
  std::unique_ptr<adapters::TlsPeers> peers_;
  std::unique_ptr<adapters::RaftLog> log_;
  std::unique_ptr<adapters::DockerEngine> engine_;
  std::unique_ptr<adapters::DockerVolumes> volumes_;
  std::unique_ptr<NodeDrives> drives_;
  std::unique_ptr<adapters::DockerVolumeData> volume_data_;
  std::unique_ptr<adapters::LocalVolumeCopies> volume_copies_;
  std::unique_ptr<adapters::TmpfsFiles> memory_;
  std::unique_ptr<adapters::GuardClient> fence_guard_;
  std::unique_ptr<adapters::SystemdSlices> slices_;  // With the systemd cgroup driver.
  std::unique_ptr<adapters::GitWorker> backups_;
  std::unique_ptr<adapters::LinuxNetwork> network_;
  std::unique_ptr<adapters::UploadDirectory> uploads_;
  std::unique_ptr<drivers::ContainerNode> node_;
  std::optional<DaemonModules> modules_;
  std::unique_ptr<drivers::ContainerApi> api_;
  boost::asio::thread_pool api_worker_{1};
  std::unique_ptr<ApiDoor> door_;  // Last: its thread calls all of the above.
};

}  // namespace app
