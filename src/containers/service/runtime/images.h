#pragma once

#include <map>
#include <string>

#include "containers/model/state/state.h"
#include "containers/ports/container_engine.h"

namespace drivers {

/// Fetches images, and remembers which ones this node could not get: the leader gives what needs
/// them to others (rule Q44).
class Images {
 public:
  explicit Images(ports::ContainerEngine& engine) : engine_(engine) {}

  /// As ports::ContainerEngine::pull.
  ports::Task<core::Result<void>> pull(std::string image, bool always);

  /// Gets it if it is not here; one that is lacked in the way that has failed.
  ports::Task<core::Result<void>> pull_ahead(std::string image);

  /// Those that a service of the view has, ascending.
  container::Words lacked(const container::State& view) const;

 private:
  ports::ContainerEngine& engine_;
  std::map<std::string, bool> lacked_;  // With `always`, as it was asked for.
};

}  // namespace drivers
