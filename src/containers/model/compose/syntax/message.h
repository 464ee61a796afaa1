#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace container::compose {

enum class Severity : std::uint8_t {
  error,    // The stack would run as something else than its file says, or not at all.
  warning,  // It runs as the file says, but for what the text names.
};

/// When a warning applies. The parser does not know the cluster, so the deploy selects.
enum class AppliesTo : std::uint8_t {
  any_network,
  cluster_network,
  single_node_networks,
  host_ports,      // The service publishes a fixed port in host mode, on either kind of network.
  several_nodes,   // The cluster has more than one node.
  local_volumes,   // The stack's anonymous volumes are not on a drive.
  unplaced_paths,  // Several nodes, and the stack lacks the failover defaults.
  /// The stack lacks the failover defaults. The deploy then fails with this message.
  without_groups,
};

/// Where something stands in the file, from 1. Line 0: nowhere in particular.
struct Spot {
  int line = 0;
  int column = 0;
  int file = 0;  // An index of Reading::file_names.
  auto operator<=>(const Spot&) const = default;
};

/// Something to tell whoever wrote the file.
struct Message {
  Severity severity = Severity::error;
  int line = 0;
  int column = 0;
  std::string path;  // services.web.ports[0]; empty: the file as a whole.
  std::string text;  // One line: the value and the rule.
  AppliesTo applies_to = AppliesTo::any_network;
  std::string service = {};  // Set only with AppliesTo::host_ports.
  std::string file = {};     // A project path; empty: the first compose file.
  bool operator==(const Message&) const = default;
};

/// `12:5: error: services.web.ports[0]: ...`, without a place if it has none. Starts with the
/// file unless that is the first one.
std::string text_of(const Message& message);

}  // namespace container::compose
