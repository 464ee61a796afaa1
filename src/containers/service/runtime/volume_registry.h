#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/reconcile/instance_volumes.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// Finds, creates and lists this node's instance volumes
/// (containers/model/reconcile/instance_volumes.h). Deletes none.
class VolumeRegistry {
 public:
  using Log = std::function<void(const std::string&)>;

  VolumeRegistry(const ContainerNodePorts& ports, core::ClusterIdentity cluster, Log log)
      : ports_(ports), cluster_(cluster), log_(std::move(log)), changed_(ports.executor) {}

  /// Returns the name of the run's volume for each of `targets`, and creates those that are
  /// missing. `arrived` is the instance's InstanceRow::arrived. `recorded` has the names that
  /// volume rows prescribe, by target.
  ports::Task<core::Result<container::Texts>> provide(container::Run run, std::uint64_t arrived,
                                                      container::Words targets,
                                                      container::Texts recorded);

  /// Takes note of the volumes that the cluster's containers mount.
  void observe(const std::vector<ports::ContainerSeen>& containers);

  /// Records the anonymous volumes of an observed container. This must succeed before the container
  /// is removed, because nothing else links them to its instance.
  ports::Task<core::Result<void>> adopt(std::string container_id);

  /// Keeps report() up to date. Never returns.
  ports::Task<void> run();

  /// Makes run() list the volumes again, because one was removed.
  void refresh_soon() {
    is_stale_ = true;
    changed_.notify_all();
  }

  /// The volumes for this node's facts. Beyond the limit, those in use are left out first.
  std::vector<container::InstanceVolume> report(const container::State& view,
                                                core::NodeId self) const;

 private:
  ports::Task<core::Result<std::vector<container::VolumeRecord>>> load();
  ports::Task<core::Result<void>> store(container::VolumeRecord record);
  ports::Task<bool> refresh();

  const ContainerNodePorts& ports_;
  const core::ClusterIdentity cluster_;
  Log log_;
  std::vector<container::VolumeRecord> records_;  // As of the last refresh.
  /// By container ID. The list of a container becomes empty once its volumes are recorded.
  std::map<std::string, std::vector<container::VolumeRecord>> to_adopt_;
  /// The volumes of each instance's newest container. An entry outlives its container.
  std::map<container::InstanceKey, std::set<std::string>> mounted_;
  bool is_stale_ = true;
  ports::Signal changed_;
};

}  // namespace drivers
