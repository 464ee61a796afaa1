#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/drives/mount_row.h"
#include "containers/model/https/https_state.h"
#include "containers/model/network/network_commands.h"
#include "containers/model/notifications/notification_state.h"
#include "containers/model/registry/registry_login.h"
#include "containers/model/rollout/rollout_commands.h"
#include "containers/model/spec/service_spec.h"
#include "containers/model/state/backup_row.h"
#include "containers/model/state/file_key.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/key_rotation.h"
#include "containers/model/state/node_facts.h"
#include "containers/model/state/seen.h"
#include "containers/model/state/settings.h"
#include "containers/model/state/stack_inputs.h"
#include "containers/model/storage/ceph_row.h"
#include "containers/model/volume_backups/backup_state.h"
#include "containers/model/volumes/volume_commands.h"

namespace container {

// Everything that can happen to a cluster of container nodes: a struct each, stored in the command
// log. New kinds come at the end of the variant, new fields at the end of a struct.
//
// Commands name what their proposer saw, and apply refuses them if it has changed since. What only
// the leader decides names its lead: the index of its TakeLead, which the next leader's replaces.

// ---- the cluster and its nodes ---------------------------------------------------------------

/// The log's first entry: which cluster this is, and its first node, number 1, a voter.
struct FoundCluster {
  core::ClusterIdentity identity;
  std::string label;
  std::string node;     // Its name.
  std::string address;  // HOST:PORT where its peers reach it.
  std::string key;      // Fingerprint of its certificate's public key.
  core::WallMs at_ms = 0;
  std::uint32_t format_level = 1;
  NetworkSettings network = {};
  std::optional<FailoverSettings> failover = std::nullopt;  // None: the defaults.
  bool operator==(const FoundCluster&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 7;
};

/// A node may join with the token of this hash, once, until it expires.
struct IssueToken {
  std::string hash;  // SHA-256 of the secret, never the secret.
  NodeRole role = NodeRole::voter;
  core::WallMs expires_ms = 0;
  bool operator==(const IssueToken&) const = default;
};

struct RevokeToken {
  std::string hash;
  bool operator==(const RevokeToken&) const = default;
};

/// Outcome's value: the node's number, never used before (rule Q31). exists: another node has that
/// name. not_found: no such token, or it was used or has expired. A repeat by the same key is
/// redundant, with its number; one that an emergency left behind gets that number back.
struct AddNode {
  std::string token_hash;
  std::string name;
  std::string address;
  std::string key;
  core::WallMs at_ms = 0;
  bool operator==(const AddNode&) const = default;
};

/// It leaves for good; what it ran is withdrawn. Needs no answer from it (rule Q17).
/// invalid: too few voters would be left that answer (rule Q47); so for SetRole.
struct RemoveNode {
  core::NodeId node{};
  core::WallMs at_ms = 0;
  bool operator==(const RemoveNode&) const = default;
};

struct SetRole {
  core::NodeId node{};
  NodeRole role = NodeRole::voter;
  bool operator==(const SetRole&) const = default;
};

struct SetAvailability {
  core::NodeId node{};
  Availability availability = Availability::active;
  core::WallMs at_ms = 0;
  bool operator==(const SetAvailability&) const = default;
};

/// Begins the next life of a node: a start of its daemon. Outcome's value: its epoch. `token` is
/// drawn at random by each process, so that a repeat is redundant.
struct StartNode {
  core::NodeId node{};
  std::uint64_t token = 0;
  NodeFacts facts;
  bool operator==(const StartNode&) const = default;
};

/// What it can do has changed while it runs: a drive went away, its Docker hangs.
struct DescribeNode {
  core::Life life;
  NodeFacts facts;
  bool operator==(const DescribeNode&) const = default;
};

// ---- who leads, and what only a leader says --------------------------------------------------

/// A new leader's first entry. What later commands call `lead` is its index.
struct TakeLead {
  core::Life life;
  std::uint64_t term = 0;  // Raft's. changed_since: a newer one took the lead.
  bool operator==(const TakeLead&) const = default;
};

/// C02, C04. Applies only if the node's flag was last changed by the entry `seen`.
struct SetReachable {
  core::Index lead{};
  core::NodeId node{};
  bool reachable = false;
  core::Index seen{};
  std::uint64_t silent_ms = 0;  // Since the last answered probe, or the begin of the lead.
  core::WallMs at_ms = 0;
  bool operator==(const SetReachable&) const = default;
};

/// Gives a waiting instance to a node. `epoch` is the one that it had; Outcome's value: its new
/// one, the index of this entry. changed_since: it does not wait, the node takes nothing, or
/// another run may still write to what it writes to.
struct PlaceInstance {
  core::Index lead{};
  InstanceKey instance;
  std::uint64_t epoch = 0;
  core::NodeId node{};
  core::WallMs at_ms = 0;
  bool operator==(const PlaceInstance&) const = default;
};

/// Takes an instance away from its node. It waits from then on; its run must stop and is remembered
/// until that is known (State::leaving).
struct WithdrawInstance {
  core::Index lead{};
  InstanceKey instance;
  std::uint64_t epoch = 0;
  core::WallMs at_ms = 0;
  bool keeps_serving = false;  // Start-first: the run continues until a ReleaseRun.
  bool runs_again = false;     // A completed instance is placed again, unless it runs only once.
  bool operator==(const WithdrawInstance&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 4;
};

/// Why a run that nobody saw stop counts as stopped.
enum class GivenUp : std::uint8_t {
  waited,   // It cannot be running any more: rules Q26 and Q27.
  prompt,   // Handover::prompt.
  by_hand,  // An operator says that the machine is off.
};

/// A withdrawn run of an unreachable node holds up nobody from here on. Applies only while the node
/// is flagged by the entry `flagged`.
struct GiveUpRun {
  core::Index lead{};
  Run run;
  core::Index flagged{};
  GivenUp why = GivenUp::waited;
  std::uint64_t waited_ms = 0;
  core::WallMs at_ms = 0;
  bool operator==(const GiveUpRun&) const = default;
};

// ---- what a node says ------------------------------------------------------------------------

/// What became of the runs that were given to it. Those of older epochs are left out.
struct ReportInstances {
  core::Life life;
  std::vector<InstanceReport> reports;
  bool operator==(const ReportInstances&) const = default;
};

/// The run has ended and will never start again, here or by itself (rule Q40): said only after the
/// node has applied its withdrawal, the entry `withdrawn`, and has flushed the run's writes.
struct ConfirmStopped {
  core::Life life;
  Run run;
  core::Index withdrawn{};
  bool operator==(const ConfirmStopped&) const = default;
};

/// From here on the node keeps to the settings of that entry, and so does its guard (rule Q12).
/// changed_since: there are newer ones.
struct AcknowledgeSettings {
  core::Life life;
  core::Index settings{};
  bool operator==(const AcknowledgeSettings&) const = default;
};

// ---- what operators ask for ------------------------------------------------------------------

/// With `seen`: applies only while the settings are those of that entry, so that of two who change
/// one value each neither undoes the other. changed_since: they are newer.
struct SetFailoverSettings {
  FailoverSettings settings;
  core::WallMs at_ms = 0;
  std::optional<core::Index> seen = std::nullopt;
  bool operator==(const SetFailoverSettings&) const = default;
};

/// Outcome's value: the stack's version, the index of this entry. redundant: it is so already.
/// Containers whose service is the same stay. invalid: check(State, name, spec) says why.
struct DeployStack {
  std::string name;
  StackSpec spec;
  std::string source;  // The compose file as it was given.
  Texts variables;     // What its ${...} were taken from, if there are no `inputs`.
  core::WallMs at_ms = 0;
  std::optional<StackInputs> inputs = std::nullopt;
  /// Services whose environment is that of the stack's version `seen`, which had it unsealed: that
  /// is no reason for new containers.
  Words kept_environments = {};
  core::Index seen{};
  /// Its proposer knew of no such stack, and chose by that where its volumes lie (rule Q13).
  /// changed_since: there is one.
  bool is_new = false;
  DeployCause cause = {};
  /// The version from which the proposer derived this one; 0: any. changed_since: it is outdated.
  core::Index base{};
  VolumeChanges volumes = {};  // changed_since: they are outdated.
  bool stops = false;          // The stack is deployed stopped.
  // These two come from a backup, and apply only to a stack that is not deployed yet.
  Words stopped_services = {};
  bool ignores_sources = false;  // StackRow::follows_sources is false.
  Words followed = {};  // Volumes of relative binds that are to follow their sources in `spec`.
  std::map<InstanceKey, core::NodeId> homes = {};  // The nodes that have these users' host paths.
  bool operator==(const DeployStack&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 5;
};

struct RemoveStack {
  std::string name;
  core::WallMs at_ms = 0;
  bool operator==(const RemoveStack&) const = default;
};

/// An operator wants it there: it is withdrawn, together with those that must run beside it (Q44),
/// and placed on `to` if it fits (C04). `epoch` is the one that the operator saw.
/// changed_since: `to` takes nothing, or the instance's local volumes are elsewhere.
struct MoveInstance {
  InstanceKey instance;
  std::uint64_t epoch = 0;
  core::NodeId to{};
  core::WallMs at_ms = 0;
  bool leaves_volumes = false;  // It starts with empty ones there (rule Q13).
  bool operator==(const MoveInstance&) const = default;
};

/// An operator vouches that an unreachable node is off. Applies only while it is flagged by the
/// entry `flagged`.
struct ConfirmDown {
  core::NodeId node{};
  core::Index flagged{};
  core::WallMs at_ms = 0;
  bool operator==(const ConfirmDown&) const = default;
};

/// Keeps a config or secret. `seen`: the version that it replaces; 0: it is a new one. Outcome's
/// value: its version, the index of this entry. What uses it starts anew. exists, not_found,
/// changed_since: of `seen`. A repeat is redundant.
struct PutFile {
  FileKey file;
  std::string text;  // Of a secret: sealed, at place_of() no stack and its name.
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const PutFile&) const = default;
};

/// invalid: a stack uses it.
struct RemoveFile {
  FileKey file;
  core::WallMs at_ms = 0;
  bool operator==(const RemoveFile&) const = default;
};

/// After an emergency: the drive bears this generation's mark, and whoever wrote to it in an
/// earlier one has seen that and stopped, or was ended by its guard (rule Q33).
struct ReclaimDrive {
  core::Index lead{};
  std::string drive;
  std::uint64_t waited_ms = 0;  // Since the leader first saw the mark.
  core::WallMs at_ms = 0;
  bool operator==(const ReclaimDrive&) const = default;
};

/// Raises what is written in the log, never beyond what all nodes read (changed_since). Never
/// lowered (redundant). Proposed only when all do: earlier builds do not know it.
struct SetFormatLevel {
  std::uint32_t level = 0;
  core::WallMs at_ms = 0;
  bool operator==(const SetFormatLevel&) const = default;
};

/// The node's machine is about to go off (rule Q39): it counts as unreachable from here on, until
/// it answers again, and confirms what it stops.
struct StopNode {
  core::Life life;
  core::WallMs at_ms = 0;
  bool operator==(const StopNode&) const = default;
};

// ---- the backup --------------------------------------------------------------------------------

/// From here on this is the recovery key, and no earlier one.
struct SetRecoveryKey {
  RecoveryKey key;
  bool operator==(const SetRecoveryKey&) const = default;
};

/// Backs up to there, or nowhere. Said again of the same place, the leader looks at it at once.
/// Outcome's value: its version. changed_since: that is not `seen` any more. invalid: there is no
/// recovery key, and so nobody could read the backup.
struct SetBackup {
  BackupPlace place;
  core::Index seen{};  // BackupRow::version
  core::WallMs at_ms = 0;
  bool operator==(const SetBackup&) const = default;
};

/// What came of a look at the remote. changed_since: it was about an earlier `version`.
struct ReportBackup {
  core::Index lead{};
  core::Index version{};
  core::Index
      saved{};  // BackupRow::changed, as the remote has it; with a problem it means nothing.
  std::string commit;
  std::string problem;
  core::WallMs at_ms = 0;
  bool operator==(const ReportBackup&) const = default;
};

// ---- tokens that grant access
// --------------------------------------------------------------------

/// Whoever shows the token of that name may do what it grants. exists: there is another one of that
/// name. A repeat is redundant.
struct GrantAccess {
  std::string name;
  Texts fields;  // What it grants, and by what its secret is known: never the secret.
  core::WallMs at_ms = 0;
  bool operator==(const GrantAccess&) const = default;
};

struct RevokeAccess {
  std::string name;
  core::WallMs at_ms = 0;
  bool operator==(const RevokeAccess&) const = default;
};

/// A voter has drawn new keys. Takes the place of a rotation whose keys nobody uses yet. exists:
/// one has come further than that.
struct RotateKeys {
  std::string authority;  // The certificate of the new one.
  core::WallMs at_ms = 0;
  bool operator==(const RotateKeys&) const = default;
};

/// A node has taken the step; with the last node the next step is due. changed_since: this one is
/// not due.
struct ReportRotation {
  core::NodeId node{};
  std::string authority;
  RotationStep step = RotationStep::none;
  RecoveryKey recovery{};  // The keys that it has now, sealed; empty: it cannot say.
  core::WallMs at_ms = 0;
  bool operator==(const ReportRotation&) const = default;
};

/// Where stacks that are new from here on have their named volumes (rule Q13). Empty: on a node.
/// invalid: it is no drive's name.
struct SetDefaultDrive {
  std::string drive;
  core::WallMs at_ms = 0;
  bool operator==(const SetDefaultDrive&) const = default;
};

using Command = std::variant<
    FoundCluster, IssueToken, RevokeToken, AddNode, RemoveNode, SetRole, SetAvailability, StartNode,
    DescribeNode, TakeLead, SetReachable, PlaceInstance, WithdrawInstance, GiveUpRun,
    ReportInstances, ConfirmStopped, AcknowledgeSettings, SetFailoverSettings, DeployStack,
    RemoveStack, MoveInstance, ConfirmDown, PutFile, RemoveFile, ReclaimDrive, SetFormatLevel,
    StopNode, SetRecoveryKey, SetBackup, ReportBackup, GrantAccess, RevokeAccess, RotateKeys,
    ReportRotation, SetDefaultDrive, SetNetworkSettings, CreateNetwork, RemoveNetwork, SetSuspect,
    WithdrawFloatingIp, ReleaseFloatingIp, GrantFloatingIp, RestartService, SetUpdatePhase,
    ReleaseRun, SetRegistryLogin, RemoveRegistryLogin, AttachMount, RequestFence, BeginFence,
    CompleteFence, ReleaseFencedClaims, ChangeVolumes, ReportVolumes, SetStopped, BeginVolumeJob,
    EndVolumeJob, AttemptVolumeJob, SettleVolume, SetCeph, SetVolumeBackupSettings, SetVolumePolicy,
    CompleteVolumeBackup, FailVolumeBackup, ReportRetention, SetWebhook, RemoveWebhook,
    SetHeartbeat, RecordProblems, ReportDelivery, SetHttps, ReportDomain, BeginOrder, EndOrder,
    ClaimAddress, ReportAddress>;

}  // namespace container

namespace core {

// These codecs take seconds to compile, so only command_codec.cc instantiates them.
class CborReader;
class CborWriter;
template <class T>
void encode(CborWriter& out, const T& value);
template <class T>
bool decode(CborReader& in, T& value);
extern template void encode(CborWriter&, const container::Command&);
extern template bool decode(CborReader&, container::Command&);
extern template void encode(CborWriter&, const container::StackSpec&);
extern template bool decode(CborReader&, container::StackSpec&);

}  // namespace core
