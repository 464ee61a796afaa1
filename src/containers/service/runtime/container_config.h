#pragma once

#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/service_spec.h"
#include "containers/ports/container_engine.h"

namespace drivers {

/// What a node has prepared for one container.
struct ContainerPlace {
  container::RunLabels labels;
  std::vector<std::string> sources;  // Paths on this node, of drives and files; by mount.
  std::string cgroup_parent;
  std::vector<std::string> files;  // Paths on this node of ServiceSpec::files, in order.
  container::Texts volumes = {};   // Names of the instance volumes, by path in the container.
};

/// A container of `service` in the engine's own terms. Docker restarts nothing: policies are the
/// node's own affair.
ports::ContainerConfig container_config(const container::StackSpec& stack,
                                        const container::ServiceSpec& service,
                                        const ContainerPlace& place);

}  // namespace drivers
