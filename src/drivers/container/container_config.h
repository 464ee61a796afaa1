#pragma once

#include <string>
#include <vector>

#include "container/reconcile/labels.h"
#include "container/spec/service_spec.h"
#include "core/time.h"
#include "ports/container_engine.h"

namespace drivers {

/// What a node has prepared for one container.
struct ContainerPlace {
  container::RunLabels labels;
  std::vector<std::string> sources;  // Paths on this node, of drives and files; by mount.
  std::string cgroup_parent;
  std::vector<std::string> files;  // Paths on this node of ServiceSpec::files, in order.
};

/// A container of `service` in the engine's own terms. Docker restarts nothing: policies are the
/// node's own affair.
ports::ContainerConfig container_config(const container::StackSpec& stack,
                                        const container::ServiceSpec& service,
                                        const ContainerPlace& place);

/// The networks that have to be there before it.
std::vector<ports::NetworkConfig> networks_of(const container::StackSpec& stack,
                                              const container::ServiceSpec& service,
                                              const std::string& stack_name);

/// As Docker knows a network, or a volume, of a stack.
std::string network_name(const container::StackSpec& stack, const std::string& stack_name,
                         const std::string& key);

}  // namespace drivers
