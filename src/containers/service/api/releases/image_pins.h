#pragma once

#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/service/service.h"

namespace drivers {

struct PinnedStack {
  container::StackSpec spec;
  std::vector<std::string> warnings;  // One for each service whose image was not resolved.
};

/// Notes which image each name means now, as the registries say, so that all nodes run the same one
/// and no failover changes a version (rule Q15). What a registry does not tell stays as it was in
/// `before` for the same name; otherwise each node takes what the name means to it.
ports::Task<PinnedStack> pin_images(ContainerService& service, container::StackSpec spec,
                                    container::StackSpec before);

}  // namespace drivers
