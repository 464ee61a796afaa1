#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/cli/quantity.h"
#include "base/core/result.h"
#include "containers/adapters/ceph/ceph_options.h"
#include "containers/model/images/image_cleanup.h"
#include "containers/model/state/state.h"

namespace app {

/// Storage of this machine that services may keep data on.
struct DriveConfig {
  std::string path;
  bool is_replicated = false;
  container::Words fence_command;  // Has the storage shut a silent node out; empty: it cannot.
  std::optional<adapters::CephOptions> ceph = {};  // Set for `type: cephfs`.
  bool operator==(const DriveConfig&) const = default;
};

/// The local clients that have full access without a token: all, Docker's users, or none.
enum class LoopbackAccess { open, docker_users, token };

constexpr const char* kOpenLoopbackRisk =
    "api.loopback is open, so every local user can read all secrets and run containers as root";
constexpr const char* kOpenLoopbackRemedy = "set api.loopback to docker-users";

/// What clouduler.yaml says of a node, checked. Paths are absolute, or relative to where the
/// process was started.
struct NodeConfig {
  std::string name;
  HostPort address{"127.0.0.1", 8421};  // Where the other nodes reach it.
  std::string data_dir = "data";
  std::optional<container::NodeRole> role;  // None: as the token says; a voter for the first node.
  container::Texts labels;
  HostPort api_listen{"127.0.0.1", 8420};
  std::string api_certificate;  // PEM files, for who comes from elsewhere. Empty: no TLS.
  std::string api_key;
  LoopbackAccess loopback = LoopbackAccess::open;
  std::string docker_socket = "/var/run/docker.sock";
  std::string watchdog;  // The machine's, for the guard; empty: none.
  std::map<std::string, DriveConfig> drives;
  /// Values that are almost certainly mistakes, one line each with file and line number. A new node
  /// refuses them. An existing node may depend on their literal meaning, and only logs them.
  std::vector<std::string> mistakes = {};
  container::CleanupPolicy image_cleanup = {};
  /// The first settings of a cluster that this node creates. None: the defaults.
  std::optional<container::FailoverSettings> failover = std::nullopt;
  std::set<std::string> failover_keys = {};  // The settings that the file names.
  container::Words address_command = {};     // Moves the public address here; empty: there is none.
  bool operator==(const NodeConfig&) const = default;
};

/// Reads the text of a clouduler.yaml. `file` is its path: relative paths in it lie beside it, and
/// errors begin with it.
///
/// invalid: one line with file, line, key, value and the rule that it breaks.
core::Result<NodeConfig> parse_node_config(std::string_view text, const std::string& file);

/// Adds the drive of `clouduler storage` if the node has it.
///
/// invalid: the same, or the file cannot be read.
core::Result<NodeConfig> read_node_config(const std::string& file);

/// A warning if the file's `failover` settings differ from the cluster's, which are the ones in
/// effect.
std::optional<std::string> find_failover_difference(const NodeConfig& config,
                                                    const container::State& state);

}  // namespace app
