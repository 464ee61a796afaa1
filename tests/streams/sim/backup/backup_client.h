#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ports/admin_channel.h"
#include "sim/streams/stream_node.h"
#include "streams/node/backup/backup_coordinator.h"

namespace sim {

/// A backup as its client has downloaded it.
struct PulledBackup {
  stream::View view;
  std::map<core::ObjectId, core::Bytes> objects{};

  /// The stream's own batches, in order. They point into `objects`.
  std::vector<std::string_view> batches(const std::string& name) const;
  /// The values of the records in those batches.
  std::vector<std::string> values(const std::string& name) const;
  /// The table that a node would load after a restore.
  stream::ProducerTable producers(const std::string& name) const;
};

/// Gives each incarnation a coordinator, and calls it as `admin backup` does. Crash the nodes
/// before destroying this.
class BackupClient {
 public:
  explicit BackupClient(SimWorld& world) : world_(world) {}

  /// `node` must be up.
  drivers::BackupCoordinator& coordinator_of(drivers::Node& node);

  ports::Task<core::Result<core::Index>> begin(StreamNode& node, std::string location);
  /// Waits for the cut and decodes it, which checks its invariants.
  ports::Task<core::Result<PulledBackup>> pull_view(StreamNode& node, core::Index backup);
  ports::Task<core::Result<PulledBackup>> pull_objects(StreamNode& node, PulledBackup pulled);
  ports::Task<core::Result<bool>> end(StreamNode& node, core::Index backup);

  /// The fake of ports::AdminChannel: passes requests to the node's real HTTP handler.
  std::shared_ptr<ports::AdminChannel> channel_to(StreamNode& node);

 private:
  class Channel;
  template <class T>
  using Request = std::function<ports::Task<core::Result<T>>(drivers::BackupCoordinator&)>;
  template <class T>
  ports::Task<core::Result<T>> call(StreamNode& node, Request<T> request);

  SimWorld& world_;
  std::map<core::Life, std::unique_ptr<drivers::BackupCoordinator>> coordinators_;
};

}  // namespace sim
