#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "containers/model/drives/mount_plan.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"

namespace drivers {

/// Keeps this node's mounts and their rows in the command log in agreement, one step per drive at a
/// time.
class MountKeeper {
 public:
  using Life = std::function<std::optional<core::Life>()>;

  MountKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer, Life life);

  /// Starts the missing steps, and requests the fences in `needed`. `view` must be current.
  void look(const container::State& view, const container::DriveStatuses& statuses,
            const std::map<std::string, container::FenceCause>& needed);

 private:
  void start(const std::string& drive, ports::Task<core::Result<void>> step);
  ports::Task<void> finish(std::string drive, ports::Task<core::Result<void>> step);
  ports::Task<core::Result<void>> propose(container::Command command);

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  Life life_;
  std::set<std::string> busy_;
};

}  // namespace drivers
