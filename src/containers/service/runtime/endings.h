#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/service/node_ports.h"

namespace drivers {

/// Who ended the containers of this node that have exited: some did so by themselves, and some went
/// down with their engine, which is no exit that a restart policy knows (rule Q43).
class Endings {
 public:
  explicit Endings(const ContainerNodePorts& ports) : ports_(ports) {}

  /// Asks the engine about those that are new. Any error: nothing of this list can be relied on.
  ports::Task<core::Result<void>> look(std::vector<ports::ContainerSeen> seen);

  /// The container was started again, so its next exit has a cause of its own.
  void forget(const std::string& id) { rows_.erase(id); }

  /// Of a container that has exited.
  ports::EndedBy cause(const std::string& id) const;
  bool is_certain(const std::string& id) const;

  /// When there is more to ask; none: nothing is uncertain.
  std::optional<core::Time> look_again() const;

 private:
  struct Row {
    ports::EndedBy by = ports::EndedBy::unknown;
    core::Time seen{};
    bool is_certain = false;
  };

  const ContainerNodePorts& ports_;
  std::map<std::string, Row> rows_;  // By container.
};

}  // namespace drivers
