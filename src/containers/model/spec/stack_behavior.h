#pragma once

#include <cstdint>
#include <string>

namespace container {

/// The settings that the scheduler, the reconciler, the network and the rollout read in place of a
/// stack's modes. Only resolve_behavior() derives them. They are stored, so add fields at the end.
struct StackBehavior {
  // From the compose defaults.
  std::uint64_t stop_grace_ms = 0;  // The default of stop_grace_period; 0: the cluster's setting.
  bool stops_dependents_first = false;
  bool restarts_dependents = false;      // `restart: true` in `depends_on` takes effect.
  bool outlasts_dependencies = false;    // An old container serves until its dependencies are met.
  bool awaits_job_dependencies = false;  // A completed job's dependents wait for its dependencies.
  bool has_compose_network_names = false;  // In Docker, and as the suffix of DNS names.
  bool has_local_ingress = false;  // IPv6, clients' addresses, and connections to its own service.
  bool follows_port_addresses = false;  // A port on a node's address keeps its service there.

  // From the compose defaults, unless Swarm's apply.
  bool has_compose_traffic =
      false;                       // Own names resolve, and unhealthy instances are a last resort.
  bool reruns_containers = false;  // A restart policy starts the same container again.
  bool has_compose_labels = false;

  // From the failover defaults.
  bool groups_by_path = false;    // The users of a written drive path or host path form a group.
  bool prefers_one_node = false;  // For local volumes, and services that work on only one host.
  bool has_stable_names = false;  // The host name, and the address of a `container_name`.
  bool rotates_logs = false;
  bool keeps_manual_stops = false;  // A container stays stopped after `docker stop`.
  /// DRIVE/PATH, below which each new anonymous or image volume gets a directory. Empty: none.
  std::string instance_folder = {};
  bool operator==(const StackBehavior&) const = default;
};

/// The default of stop_grace_period under docker compose and Swarm.
inline constexpr std::uint64_t kComposeStopGraceMs = 10'000;

struct StackModes {
  bool has_compose_defaults = false;
  bool is_swarm = false;
  bool has_failover_defaults = false;
  std::string volume_folder = {};  // DRIVE/PATH of the stack's named volumes; empty: on a node.
};

StackBehavior resolve_behavior(const StackModes& modes);

}  // namespace container
