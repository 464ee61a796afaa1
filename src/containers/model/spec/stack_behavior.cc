#include "containers/model/spec/stack_behavior.h"

#include "containers/model/spec/service_spec.h"

namespace container {

StackBehavior resolve_behavior(const StackModes& modes) {
  const bool compose = modes.has_compose_defaults;
  const bool plain_compose = compose && !modes.is_swarm;
  const bool failover = modes.has_failover_defaults;
  return {.stop_grace_ms = compose ? kComposeStopGraceMs : 0,
          .stops_dependents_first = compose,
          .restarts_dependents = compose,
          .outlasts_dependencies = compose,
          .awaits_job_dependencies = compose,
          .has_compose_network_names = compose,
          .has_local_ingress = compose,
          .follows_port_addresses = compose,
          .has_compose_traffic = plain_compose,
          .reruns_containers = plain_compose,
          .has_compose_labels = plain_compose,
          .groups_by_path = failover,
          .prefers_one_node = failover,
          .has_stable_names = failover,
          .rotates_logs = failover,
          .keeps_manual_stops = failover,
          .instance_folder = failover ? modes.volume_folder : ""};
}

const StackBehavior& StackSpec::behavior() const {
  static const StackBehavior kOriginal;
  static const StackBehavior kCompose = resolve_behavior({.has_compose_defaults = true});
  static const StackBehavior kSwarm =
      resolve_behavior({.has_compose_defaults = true, .is_swarm = true});
  if (resolved) return *resolved;
  if (!has_compose_defaults) return kOriginal;
  return is_swarm ? kSwarm : kCompose;
}

}  // namespace container
