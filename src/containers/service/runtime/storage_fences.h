#pragma once

#include <compare>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/command.h"
#include "containers/model/state/state.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// What a leader asks of the storage before it gives up a run that nobody saw stop (rule Q30). Of
/// one lead: the next leader asks again.
class StorageFences {
 public:
  explicit StorageFences(const ContainerNodePorts& ports) : ports_(ports) {}

  /// Whether the storage keeps out the node of a run that is to be given up, wherever it could
  /// write. None: it does, or cannot. Else why not yet; what is missing is under way. What other
  /// nodes could have the storage do, and this one cannot, holds the run up until one of them
  /// leads.
  std::optional<std::string> find_obstacle(const container::State& state,
                                           const container::GiveUpRun& command);

 private:
  /// A silence of a node, as seen from a drive.
  struct Silence {
    std::string drive;
    core::NodeId node{};
    core::Index flagged{};
    auto operator<=>(const Silence&) const = default;
  };
  struct Try {
    bool is_running = false;
    bool has_worked = false;
    core::Time again{};
    std::string problem;
  };
  using TryPtr = std::shared_ptr<Try>;

  static ports::Task<void> shut_out(const ContainerNodePorts& ports, TryPtr one, std::string drive,
                                    ports::SilentNode node);

  const ContainerNodePorts& ports_;
  std::map<Silence, TryPtr> tries_;
};

}  // namespace drivers
