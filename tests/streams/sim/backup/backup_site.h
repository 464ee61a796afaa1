#pragma once

#include <optional>
#include <string>
#include <utility>

#include "streams/node/backup_client/backup_attempts.h"
#include "streams/node/repair/repair_client.h"
#include "streams/node/repository/backup_restorer.h"
#include "tests/streams/sim/backup/backup_client.h"
#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {

/// A repository, and the real clients of `admin backup` and `admin repair` for one cluster.
class BackupSite {
 public:
  using Outcome = std::optional<core::Result<drivers::WrittenBackup>>;

  BackupSite(Cluster& cluster, BackupClient& client, std::string location)
      : store(cluster.shared().world),
        cluster_(cluster),
        client_(client),
        location_(std::move(location)) {}

  /// Begins with the node at position `first`, and sets `outcome` at the end.
  ports::Task<void> run_backup(std::size_t first, Outcome& outcome) {
    drivers::BackupAttempts attempts(setup(first), location_);
    outcome = co_await attempts.run();
  }
  core::Result<drivers::WrittenBackup> back_up() {
    drivers::BackupAttempts attempts(setup(0), location_);
    return world_.run(kClient, attempts.run());
  }
  ports::Task<void> run_repair() { (void)co_await repairing(); }
  core::Result<drivers::RepairReport> repair() { return world_.run(kClient, repairing()); }

  SimStore store;
  drivers::BackupRepository repository{store};
  core::Time timeout = seconds(20);
  drivers::ObjectTransferOptions transfer;
  bool accepts_loss = false;  // In repairs.

 private:
  ports::Task<core::Result<drivers::RepairReport>> repairing() {
    return drivers::repair_objects(setup(0), "", accepts_loss);
  }

  drivers::BackupClientSetup setup(std::size_t first) {
    drivers::BackupClientSetup made{{}, repository, timers_, world_.random(), timeout, transfer};
    for (std::size_t i = 0; i < cluster_.size(); ++i) {
      StreamNode& node = cluster_.node((first + i) % cluster_.size()).process();
      if (node.is_up()) made.nodes.push_back(client_.channel_to(node));
    }
    return made;
  }

  Cluster& cluster_;
  BackupClient& client_;
  std::string location_;
  SimWorld& world_ = cluster_.shared().world;
  SimTimers timers_{world_};
};

/// A node that starts from a backup, with stores of its own.
class RestoredNode {
 public:
  RestoredNode(SimWorld& world, core::NodeId id)
      : world_(world),
        node_(shared_, id,
              {.label = "copy", .address = "copy", .engine = {}, .proposer = {}, .archive = {}}) {}

  core::Result<void> start(drivers::BackupRepository& repository, const std::string& backup,
                           bool accepts_loss) {
    TRY(auto loaded,
        world_.run(kClient, drivers::load_backup(repository, backup, node_.timers().wall_now(),
                                                 accepts_loss)));
    drivers::ObjectTransfer transfer(node_.timers(), {});
    const std::uint64_t fresh = world_.random().next() | 1;
    TRY_VOID(world_.run(
        kClient, drivers::restore_backup({repository, transfer, writer_, store_, node_.timers()},
                                         std::move(loaded),
                                         {"copy", {process().id()}, {fresh, 1}, {fresh, 2}})));
    process().start();
    if (world_.run_until([this] { return process().is_up(); }, seconds(30))) return {};
    return core::fail(core::Errc::unavailable, process().last_error());
  }

  StreamNode& process() { return node_.process(); }

 private:
  SimWorld& world_;
  SimLogStore log_;
  SimLog writer_{world_, log_, world_.executor(kClient)};
  SimStore store_{world_};
  SimLeaseStore lease_{world_};
  ClusterWorld shared_{world_, log_, store_, lease_, make_chains};
  ClusterNode node_;
};

}  // namespace sim
