#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/ids.h"
#include "containers/model/network/network_state.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"

namespace container {

enum class NodeRole : std::uint8_t {
  learner,  // Follows the log and runs work.
  voter,    // Also decides.
};

enum class Availability : std::uint8_t {
  active,
  paused,   // Gets nothing new.
  drained,  // Gives away what it has.
};

/// `voter`, `drained`: what the API and the command line say for them.
const char* name_of(NodeRole role);
const char* name_of(Availability availability);
std::optional<NodeRole> parse_node_role(std::string_view text);
std::optional<Availability> parse_availability(std::string_view text);

/// Storage that a node says it implements.
struct Drive {
  bool is_replicated = false;  // The same data on every node that has it.
  std::string id;              // Lies on it: two mounts of one drive say the same (rule Q42).
  std::string client = {};     // DriveStatus::client.
  bool operator==(const Drive&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 2;
};

/// A Docker volume that a node created for an instance, at a path for which the compose file names
/// no storage.
struct InstanceVolume {
  std::string name;  // Docker's name of the volume that holds the data.
  InstanceKey instance;
  std::string target;         // The path in the container.
  std::uint64_t arrived = 0;  // InstanceRow::arrived of the runs that use it.
  bool is_detached = false;   // The instance's newest container on this node did not mount it.
  bool operator==(const InstanceVolume&) const = default;
};

/// What a node tells of itself, at its start and when it changes.
struct NodeFacts {
  std::string address;  // HOST:PORT where its peers reach it.
  std::string hostname;
  Texts labels;
  std::map<std::string, Drive> drives;  // That can be read and written now.
  Resources capacity;
  bool has_guard = false;   // Something other than the daemon stops its containers (rule Q07).
  bool has_engine = false;  // Its Docker answers (rule Q10).
  std::string build;
  std::uint32_t oldest_format = 1;
  std::uint32_t newest_format = 1;
  std::string api;  // URL of its API, as it is reached from elsewhere; empty: from nowhere.
  bool has_stuck_run = false;  // Something there did not stop when it was killed (rule Q27).
  /// Replicated drives whose storage it can tell to shut another node out (rule Q30). Ascending.
  Words fences = {};
  /// That it has not, and could not fetch when it last tried (rule Q44). Ascending.
  Words lacked_images = {};
  std::vector<InstanceVolume> volumes = {};  // At most kMaxReportedVolumes.
  NodeNetwork network = {};
  /// How long its containers can outlive a dead guard before the machine resets. 0: no watchdog.
  std::uint64_t watchdog_ms = 0;
  bool is_disk_full = false;  // The disk of its data directory, or of Docker's.
  /// The command log has had the true state of its containers since this entry, which is the latest
  /// NodeRow::started that the node has seen. 0: not yet, since its own start.
  core::Index reported_since{};
  bool operator==(const NodeFacts&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 12;
};

}  // namespace container
