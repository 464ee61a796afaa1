#pragma once

#include <functional>
#include <optional>

#include "containers/model/state/command.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"

namespace drivers {

/// What a node says of itself in the log: that it has begun a life, what it can do, and which
/// settings it keeps to.
class Registration {
 public:
  struct Options {
    core::NodeId node{};
    /// The log's first entry, of the node that founds the cluster; none: another one does.
    std::optional<container::FoundCluster> founding;
    std::function<container::NodeFacts()> facts;  // As they are now.
    std::function<bool()> is_ready;               // They are known: the engine has answered, say.
    std::function<bool()> keeps_to_settings;      // To those of the view, in all that it does.
  };

  Registration(const ContainerNodePorts& ports, ContainerProposer& proposer, Options options);

  /// For ever. Ends only with why this process must not go on: another one uses its number.
  ports::Task<core::Error> run();

  /// None: not yet.
  const std::optional<core::Life>& life() const { return life_; }

 private:
  ports::Task<core::Result<void>> found_cluster();
  ports::Task<core::Result<void>> begin_life();
  ports::Task<core::Result<void>> keep_up_to_date();
  ports::Task<void> wait_for_facts();

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  Options options_;
  std::optional<core::Life> life_;
};

}  // namespace drivers
