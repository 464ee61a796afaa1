#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "container/state/state.h"
#include "drivers/container/node_ports.h"

namespace drivers {

/// Fetches the images of what this node would get if others failed, so that nothing waits for a
/// registry then. One after the other, and beside all else.
class ImagesAhead {
 public:
  using View = std::function<container::StatePtr()>;

  ImagesAhead(const ContainerNodePorts& ports, core::NodeId self, View view)
      : ports_(ports), self_(self), view_(std::move(view)) {}

  /// For ever.
  ports::Task<void> run();

 private:
  std::set<std::string> wanted() const;

  const ContainerNodePorts& ports_;
  const core::NodeId self_;
  View view_;
  std::map<std::string, core::Time> again_;  // When an image is looked after next.
};

}  // namespace drivers
