#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/drivers/loops.h"
#include "containers/service/backup_keeper.h"
#include "containers/service/clock_keeper.h"
#include "containers/service/drives/mount_keeper.h"
#include "containers/service/leader.h"
#include "containers/service/modules/module.h"
#include "containers/service/network/balancer_exit.h"
#include "containers/service/network/floating_ip_keeper.h"
#include "containers/service/network/network_keeper.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"
#include "containers/service/pulse.h"
#include "containers/service/registration.h"
#include "containers/service/runtime/image_prefetch.h"
#include "containers/service/runtime/images_ahead.h"
#include "containers/service/runtime/reconciler.h"
#include "containers/service/service.h"
#include "containers/service/uploads/local_uploads.h"
#include "containers/service/volumes/local_volumes.h"

namespace drivers {

struct PullRequest {
  container::ImageRequest image;
  using Reply = PullStatus;
  static constexpr NodeCall<OnlyField> kCall{NodeRequest::pull};
};

struct RetaggedImagesRequest {
  std::string stack;
  using Reply = container::Words;
  static constexpr NodeCall<RawField> kCall{NodeRequest::retagged_images};
};

struct ContainerNodeOptions {
  core::NodeId node{};
  core::ClusterIdentity cluster;
  std::uint64_t generation = 1;  // That of this node's certificate.
  container::NodeFacts facts;    // All that does not change while it runs.
  /// Who is reached before the view knows anybody: the leader that let this node join.
  std::map<core::NodeId, std::string> first_peers;
  std::optional<container::FoundCluster> founding;  // Of the cluster's first node.
  /// The command log is in memory up to the next snapshot, and a deploy can have a MiB.
  ProposerOptions proposer{.snapshot_bytes = std::uint64_t{4} << 20};
};

/// One life of a container node, without its adapters: what the daemon and the simulator run alike.
///
///     log ──> ContainerProposer ─┬─> Registration      records what this node is in the log
///                                ├─> Reconciler        makes Docker match the view; fence and
///                                guard
///     peers <──> Pulse ──────────┼─> NetworkKeeper     makes the host's network match the view
///               (proof of        ├─> FloatingIpKeeper  holds the floating IP
///                quorum)         ├─> Leader            on the leader: probes, placement, handover
///                                └─> BackupKeeper      on the leader: updates the git backup
///
/// Lives on the logic thread. Containers outlive it: the next life adopts them.
class ContainerNode final : public ContainerService {
 public:
  ContainerNode(ContainerNodePorts ports, ContainerNodeOptions options);
  ~ContainerNode() override;

  /// Applies what this node has of the log and begins to work. Needs no quorum.
  /// corrupt: the log does not decode.
  ports::Task<core::Result<void>> start();

  /// Ends all loops. What runs goes on until the guard's deadline.
  ports::Task<void> stop();

  container::StatePtr view() const override { return proposer_.view(); }
  ContainerStatus status() const override;
  ports::Task<core::Result<cmdlog::Outcome>> propose(container::Command command) override;
  ports::Task<void> changed(core::Index after) override { return proposer_.changed(after); }
  ports::Task<core::Result<std::string>> digest(std::string image) override {
    return ports_.engine.digest(std::move(image));
  }
  ports::Task<core::Result<PullStatus>> pull(core::NodeId node,
                                             container::ImageRequest request) override;
  ports::Task<core::Result<container::Words>> retagged_services(core::NodeId node,
                                                                std::string stack) override;
  ports::Task<core::Result<StorageStates>> inspect_volumes(
      core::NodeId node, std::vector<container::Storage> storages) override {
    return volumes_.inspect(node, std::move(storages));
  }
  ports::Task<core::Result<container::ProjectContainers>> project_containers(
      core::NodeId node, std::string project) override {
    return volumes_.project_containers(node, std::move(project));
  }
  ports::Task<core::Result<std::string>> read_upload(container::UploadRef upload) override {
    return uploads_.read(std::move(upload));
  }

  /// The machine is about to go off: what runs here goes to others at once, and they are told that
  /// it has stopped (rule Q39). Returns when there is nothing left to wait for.
  ports::Task<void> step_down();

  /// The cluster goes on without this node: it stops everything, for good, and says why.
  void give_up(std::string why) { reconciler_.give_up(std::move(why)); }

  ModuleContext module_context();
  const ContainerNodePorts& node_ports() const { return ports_; }
  /// Runs the task until the node stops.
  void spawn(ports::Task<void> task) { loops_.spawn(std::move(task)); }

  const DriveTracker& drives() const { return drives_; }
  const NetworkKeeper& network() const { return network_; }
  NetworkKeeper& network() { return network_; }
  Images& images() { return images_; }
  ContainerProposer& proposer() { return proposer_; }
  Reconciler& reconciler() { return reconciler_; }
  const Reconciler& reconciler() const { return reconciler_; }
  /// None: it has not registered yet.
  const std::optional<core::Life>& life() const { return registration_.life(); }

  /// This process cannot go on, or must not: it has to end at once.
  std::function<void(const core::Error&)> on_fatal = [](const core::Error&) {};
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  void wire();
  void on_view(const container::State& view);
  void update_members();
  container::NodeFacts facts() const;
  container::ProbeAnswer answer_probe() const;
  ports::Task<bool> announce_stop();
  core::Time longest_grace() const;
  bool has_work() const;
  std::string foreign_drive() const;
  std::string problem() const;
  ports::Task<core::Result<PullStatus>> on_pull(PullRequest request);
  ports::Task<core::Result<std::string>> on_probe();
  ports::Task<void> report(std::vector<container::InstanceReport> reports,
                           std::vector<container::StoppedRun> stopped);
  ports::Task<void> run_proposer();
  ports::Task<void> run_registration();
  ports::Task<void> learn_capacity();

  const ContainerNodePorts ports_;
  ContainerNodeOptions options_;
  ContainerProposer proposer_;
  Pulse pulse_;
  NodeRequests requests_;
  ClockKeeper clock_;
  LocalUploads uploads_;
  LocalVolumes volumes_;
  Images images_;
  NetworkKeeper network_;
  BalancerExit balancer_exit_;
  DriveTracker drives_;
  MountKeeper mounts_;
  StorageFences fences_;
  Reconciler reconciler_;
  FloatingIpKeeper floating_ip_;
  Registration registration_;
  Leader leader_;
  BackupKeeper backup_keeper_;
  ImagesAhead images_ahead_;
  ImagePrefetch prefetch_;
  std::map<core::NodeId, std::string> members_;  // As the peers were told, and:
  core::NodeId newest_ = ports::kNewestNode;
  bool is_disk_full_ = false;
  bool is_stepping_down_ = false;
  bool is_stopping_ = false;
  Loops loops_;
};

}  // namespace drivers
