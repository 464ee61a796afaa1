#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"

namespace container {

// What a container says of itself, so that a daemon that starts knows what runs (rule Q08).

/// All containers of a cluster have this label, with the cluster's identity.
inline constexpr const char* kClusterLabel = "io.clouduler.cluster";

/// Marks a Docker volume that holds the single file of a relative bind.
inline constexpr const char* kSingleFileLabel = "io.clouduler.volume.single-file";

struct RunLabels {
  core::ClusterIdentity cluster;
  Run run;
  std::string start;  // One start of the run: also what the guard calls it. Never used twice.
  Words networks;     // That were made for its stack, by their names.
  std::uint32_t restarts = 0;      // In a row, of which this is the last: Tries::Row.
  std::string network_owner = {};  // The container whose network namespace it joins.
  bool has_compose_grace = false;  // See stop_time_of().
  bool operator==(const RunLabels&) const = default;
};

/// The labels that name a cluster and a run. Containers and instance volumes have them.
Texts owner_labels(const core::ClusterIdentity& cluster, const Run& run);

Texts to_labels(const RunLabels& labels);

/// The labels by which programs such as Traefik recognize a service of docker compose. Compose
/// itself ignores the container, because it lacks the label with the configuration's hash.
Texts compose_labels(const InstanceKey& instance);

/// What is missing or makes no sense stays empty: such a container is of nobody.
RunLabels from_labels(const Texts& labels);

/// A name for a start: `unique` must be new for each.
std::string start_name(const Run& run, std::uint64_t unique);

/// Whose start has that name; none: nobody's.
std::optional<Run> run_of_start(std::string_view name);

/// What a network says of itself: whose it is, and of which stack.
Texts network_labels(const core::ClusterIdentity& cluster, const std::string& stack);

/// The project that created a volume with Docker Compose, Swarm or Clouduler; empty: unknown.
std::string project_of_volume(const Texts& labels);

/// The labels of a node's bridge for a cluster network, which belongs to no single stack.
Texts cluster_network_labels(const core::ClusterIdentity& cluster,
                             const std::string& qualified_name);

/// Whether a Docker network is the bridge of a cluster network, of this or any other cluster.
bool is_cluster_bridge(const Texts& labels);

/// The stack of a single-node network, or the qualified name of a cluster network. Empty: Clouduler
/// did not create the network.
std::string owner_of_network(const Texts& labels);

}  // namespace container
