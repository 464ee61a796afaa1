#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/core/file_tree.h"
#include "base/core/identity.h"
#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/stack_inputs.h"
#include "containers/model/state/state.h"

namespace container {

// The content of a cluster, without its nodes and what they run: what a git repository keeps of it
// (docs/internals/git-backup.md) and `clouduler restore` reads back.

/// Which state of which cluster it is. Of one cluster the higher (generation, entry) is the later.
struct BackupStamp {
  core::ClusterIdentity cluster;
  std::string name;
  std::uint64_t generation = 1;
  std::uint64_t entry = 0;  // BackupRow::changed
  bool operator==(const BackupStamp&) const = default;
};

/// How a stack uses the cluster network. The compose file alone does not determine that.
struct StackNetworkBackup {
  Words creates;        // The cluster networks that deploying the stack creates.
  Words joins;          // The cluster networks that must exist before the deploy.
  Words ingress_ports;  // Such as `80/tcp`.
  bool operator==(const StackNetworkBackup&) const = default;
};

struct NetworkBackup {
  bool is_internal = false;
  bool is_standalone = false;
  bool operator==(const NetworkBackup&) const = default;
};

/// In Backup::failover: a `stop_grace` of 30 s is an operator's choice, and not the default.
inline constexpr const char* kExplicitGraceKey = "stop_grace_is_explicit";

/// The state of a stack that its compose file does not determine. The defaults are those of a stack
/// from before volume rows.
struct StackStateBackup {
  bool is_stopped = false;
  Words stopped_services = {};
  bool follows_sources = false;
  bool has_compose_defaults = false;
  bool has_failover_defaults = false;
  bool operator==(const StackStateBackup&) const = default;
};

struct StackBackup {
  std::string source;
  std::optional<StackInputs>
      inputs;  // None: an earlier version deployed it, and did not keep them.
  std::optional<StackNetworkBackup> network = {};  // None: it has single-node networks.
  StackStateBackup state = {};
  Texts images = {};  // NAME@DIGEST by service, for the images that a registry resolved.
  bool operator==(const StackBackup&) const = default;
};

struct Backup {
  BackupStamp stamp;
  std::string sealing_key;  // Sealed to the recovery key: what opens all else that is sealed.
  Texts failover;           // Settings by name.
  std::string default_drive;
  std::optional<NetworkSettings> network;  // None: the cluster's format level has no network.
  std::map<std::string, NetworkBackup>
      networks;  // Those that are standalone or that a stack joins.
  Texts configs;
  Texts secrets;  // Sealed.
  std::map<std::string, StackBackup> stacks;
  VolumeTable volumes;                 // Each row is `missing` or `retired`, as a restore adds it.
  Texts volume_backups;                // Settings by name; empty: they are the defaults.
  std::optional<HttpsSettings> https;  // None: HTTPS is off.
  bool operator==(const Backup&) const = default;
};

Backup backup_of(const State& state);

/// As files of the repository. The same backup comes to the same bytes.
core::FileTree files_of(const Backup& backup);

/// Reads what files_of() wrote, or what somebody made of it. The error names the file. not_found:
/// it is no backup at all. invalid: a later version wrote it.
core::Result<Backup> read_backup(const core::FileTree& files);

/// The file that has the stamp, and what it says.
constexpr const char* kStampFile = "cluster.json";
core::Result<BackupStamp> read_stamp(const core::FileTree& files);

/// The same with all that is sealed as the texts that they were. Nothing is left out: the error
/// names what does not open.
core::Result<Backup> open_backup(Backup backup, const SecretBox& secrets);

}  // namespace container
