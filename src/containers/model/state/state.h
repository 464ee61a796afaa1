#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/drives/mount_row.h"
#include "containers/model/https/https_state.h"
#include "containers/model/network/network_state.h"
#include "containers/model/notifications/notification_state.h"
#include "containers/model/placement/claim.h"
#include "containers/model/registry/registry_login.h"
#include "containers/model/rollout/stack_version.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/backup_row.h"
#include "containers/model/state/features.h"
#include "containers/model/state/file_key.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/key_rotation.h"
#include "containers/model/state/node_facts.h"
#include "containers/model/state/seen.h"
#include "containers/model/state/settings.h"
#include "containers/model/state/stack_inputs.h"
#include "containers/model/storage/ceph_row.h"
#include "containers/model/volume_backups/backup_state.h"
#include "containers/model/volumes/volume_job.h"

namespace container {

struct Founding {
  core::ClusterIdentity identity;  // Unknown until the log's first entry is applied.
  std::string label;
  std::uint32_t format_level = 0;
  std::uint64_t generation = 1;  // Rises with each emergency: generation.h.
  bool operator==(const Founding&) const = default;

  bool supports(const cluster::Feature& feature) const { return format_level >= feature.level; }
  core::Result<void> require(const cluster::Feature& feature) const {
    return feature.require(format_level);
  }
};

struct NodeRow {
  std::string name;
  std::string key;
  NodeRole role = NodeRole::voter;
  core::Epoch epoch{};  // Of its newest life; 0: it never started.
  std::uint64_t token = 0;
  NodeFacts facts;
  Availability availability = Availability::active;
  bool is_reachable = true;
  core::Index flagged{};   // The entry that last changed is_reachable.
  core::Index settings{};  // Which settings it keeps to.
  // The longest fence timeout and grace that it may still keep to (rules Q12, Q29).
  std::uint64_t fence_timeout_ms = 0;
  std::uint64_t stop_grace_ms = 0;
  /// Of the cluster, for which it has a certificate or may fetch one. An earlier one: it was left
  /// behind by an emergency, and is nobody until it has joined again.
  std::uint64_t generation = 1;
  /// The longest FailoverSettings::drive_timeout_ms that the node may still use.
  std::uint64_t drive_timeout_ms = 0;
  std::map<std::string, MountRow> mounts = {};  // By drive.
  core::Index started{};  // The entry that began its newest incarnation; 0: below kFullReports.
  bool operator==(const NodeRow&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 13;

  core::Life life(core::NodeId id) const { return {id, epoch}; }
};

struct TokenRow {
  NodeRole role = NodeRole::voter;
  core::WallMs expires_ms = 0;
  bool operator==(const TokenRow&) const = default;
};

/// Who leads, as the log knows it.
struct Lead {
  core::Index index{};  // Of its TakeLead: what the leader's commands name.
  core::Life life;
  std::uint64_t term = 0;
  bool operator==(const Lead&) const = default;
};

struct StackRow {
  core::Index version{};  // The entry that deployed it last.
  StackSpec spec;
  std::string source;
  Texts variables;
  core::WallMs deployed_ms = 0;
  std::optional<StackInputs> inputs = std::nullopt;  // None: an earlier version deployed it.
  DeployCause cause = {};
  std::vector<core::Shared<StackVersion>> history = {};  // Earlier versions, oldest first.
  std::map<std::string, UpdateRow> updates = {};         // By service.
  bool is_stopped = false;
  Words stopped = {};            // Services that were stopped individually.
  bool follows_sources = false;  // Its unchanged seeded binds follow their sources.
  bool operator==(const StackRow&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

struct InstanceRow {
  core::Index version{};      // Of its stack.
  core::NodeId node{};        // 0: it waits for one.
  std::uint64_t epoch = 0;    // Of its newest run; 0: it had none.
  core::NodeId wanted{};      // Where an operator moved it; 0: nowhere.
  Seen seen;                  // Of the run that it has.
  core::Index completed{};    // The stack's version with which it completed (rule Q43).
  core::NodeId last{};        // Who has or had its newest run.
  std::vector<Claim> claims;  // Of the run that it has.
  bool is_outdated = false;   // It runs as an earlier version of its service asked: Updates.
  /// The epoch of its first run on `last` since it was created or ran elsewhere. 0: it was placed
  /// there below kInstanceVolumes.
  std::uint64_t arrived = 0;
  bool has_moved = false;    // It has had a run on another node than `last`.
  Addresses addresses = {};  // Of its current run.
  /// Of an outdated run: the last version that its container matched. 0: no version matches.
  core::Index matched{};
  core::WallMs placed_ms = 0;  // Of its newest run; 0: below kOperations.
  /// StackBehavior::stop_grace_ms when its run was placed, which the node gives to its guard. It is
  /// 0 for a run from below kOneGrace, whose guard holds the cluster's setting.
  std::uint64_t stop_grace_ms = 0;
  bool operator==(const InstanceRow&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 9;
};

/// A run that was taken away and is not known to have stopped. Outlives instance, stack and node:
/// nobody else writes to what it writes to until it is gone (rule Q28).
struct LeavingRow {
  core::NodeId node{};
  core::Index withdrawn{};  // The entry that took it away.
  std::vector<Claim> claims;
  std::uint64_t grace_ms = 0;  // The time that it has to stop.
  Addresses addresses = {};    // They stay reserved as long as this row exists.
  /// The run continues, and gets connections, until its replacement is up. It has no claims.
  bool is_serving = false;
  bool overlaps = false;  // It was serving once, so the instance's next run does not wait for it.
  /// Not 0: the stop signal waits until the nodes have taken the run out of load balancing, and
  /// then for this long.
  std::uint64_t stop_delay_ms = 0;
  Words fenced_drives = {};  // The node makes no new mount of these while the run may exist.
  /// The run's DNS names by network, for other containers that are stopping. They outlive the spec.
  std::map<std::string, Words> names = {};
  Words stops_after = {};          // The stack's services whose leaving runs stop before this one.
  std::uint64_t stop_wait_ms = 0;  // The longest time that the stop signal waits for them.
  bool operator==(const LeavingRow&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 4;
};

/// A config or secret that the cluster keeps.
struct FileRow {
  core::Index version{};  // The entry that changed it last.
  std::string text;       // Of a secret: sealed.
  core::WallMs changed_ms = 0;
  bool operator==(const FileRow&) const = default;
};

/// A token that somebody shows to say who they are. Those with which nodes join are TokenRows.
struct AccessRow {
  Texts fields;  // permit::TokenFields.
  bool operator==(const AccessRow&) const = default;
};

/// Something worth telling an operator. Kept by number (rule Q19).
struct EventRow {
  core::Index index{};
  core::WallMs at_ms = 0;
  std::string
      what;  // node-unreachable, instance-placed ... docs/reference/container-api.md lists them.
  std::string text;  // A sentence.
  bool operator==(const EventRow&) const = default;
};

/// What a node's silence led to.
struct FailoverRow {
  core::NodeId node{};
  std::string name;
  core::Index flagged{};
  core::WallMs flagged_ms = 0;
  std::uint64_t silent_ms = 0;  // Before it was flagged.
  std::uint32_t withdrawn = 0;  // Instances that it had.
  std::uint32_t placed = 0;     // Of those, elsewhere by now.
  core::WallMs last_placed_ms = 0;
  core::WallMs back_ms = 0;  // When it answered again; 0: not yet.
  bool operator==(const FailoverRow&) const = default;
};

/// The container service's view: all that its command log has come to. Plain maps: small.
struct State {
  core::Index applied{};
  Founding cluster;
  FailoverSettings settings;
  core::Index settings_version{};
  Lead lead;
  std::uint32_t last_node = 0;  // The highest number given to a node.
  std::map<core::NodeId, NodeRow> nodes;
  /// Nodes that were removed and may still run something that holds others up. As they were, but
  /// unreachable, flagged by the entry that removed them.
  std::map<core::NodeId, NodeRow> removed;
  std::map<std::string, TokenRow> tokens;  // By hash.
  std::map<std::string, StackRow> stacks;
  std::map<InstanceKey, InstanceRow> instances;
  std::map<Run, LeavingRow> leaving;
  /// Where the local volumes of an instance were made. Outlives it, so that a stack that is
  /// deployed again finds its data (rule Q13). From kVolumeRows it binds only for host paths.
  std::map<InstanceKey, core::NodeId> homes;
  std::map<FileKey, FileRow> files;
  /// Replicated drives to which nobody of an earlier generation writes any more, and since which
  /// entry. Means nothing in the first one: find_contested_drive().
  std::map<std::string, core::Index> reclaimed;
  RecoveryKey recovery;
  BackupRow backup;
  std::map<std::string, AccessRow> access;  // By name.
  /// Which storage is meant by the name of a replicated drive: the id that lies on it (rule Q42).
  std::map<std::string, std::string> drive_ids;
  KeyRotation rotation;
  std::string default_drive;     // SetDefaultDrive.
  std::vector<EventRow> events;  // Oldest first.
  std::vector<FailoverRow> failovers;
  /// All claims of runs that may be running, placed or leaving. Follows from them.
  std::set<Writer> writers;
  NetworkState network;
  /// The addresses of all runs that may be running, placed or leaving. Derived from their rows.
  std::map<Ipv4, Run> leases;
  std::map<std::string, RegistryLogin> logins;  // By registry.
  VolumeTable volumes;
  std::map<core::Index, VolumeJob> volume_jobs;
  CephRow ceph;
  VolumeBackups volume_backups;
  Notifications notifications;
  HttpsState https;
  std::map<std::string, core::Shared<StackGroups>> groups;  // Derived from `stacks`.
  bool operator==(const State&) const = default;
};

/// None if the stack has no such service any more.
const ServiceSpec* find_spec(const State& state, const InstanceKey& instance);

/// Updates State::groups. Call it after each change of the stack's spec.
void derive_groups(State& state, const std::string& stack);

/// The group of the instance's service; null if the stack has no such service, or if the instance
/// is a further replica that does not belong to the group.
const Group* find_group(const State& state, const InstanceKey& instance);

/// The instances that must run on one node with `instance`, itself included, in order.
std::vector<InstanceKey> beside(const State& state, const InstanceKey& instance);

/// The entries of `state.instances` that belong to the stack. `state` may be const.
auto stack_instances(auto& state, const std::string& stack) {
  return std::ranges::subrange(state.instances.lower_bound({stack, "", 0}),
                               state.instances.lower_bound({stack + '\0', "", 0}));
}

/// Also one that was removed and may still run something. None: it can run nothing.
const NodeRow* find_node(const State& state, core::NodeId node);

/// The highest NodeRow::started.
core::Index latest_start(const State& state);

/// Whether the instance has done what it was there for, and is not to be run again (rule Q43).
inline bool is_completed(const InstanceRow& row) {
  return row.completed != core::Index{} && row.completed == row.version;
}

using StatePtr = std::shared_ptr<const State>;

}  // namespace container
