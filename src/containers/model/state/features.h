#pragma once

#include "base/cluster/feature.h"

// Every feature of the container service that needs a format level.
// docs/internals/formats/README.md lists what each level adds to the stored data.

namespace container::feature {

constexpr cluster::Feature since(std::uint32_t level, std::string_view name) {
  return {level, name, "clouduler node finalize-upgrade"};
}

inline constexpr auto kImagePins = since(2, "storing image digests and deploy inputs");
inline constexpr auto kDriveIds = since(3, "identifying drives");
inline constexpr auto kSealedEnvironments = since(3, "an encrypted environment");
inline constexpr auto kKeptHomes = since(3, "remembering a removed instance's node");
/// Before it, what an outdated run completes counts for the version that replaces it.
inline constexpr auto kOutdatedEnds = since(3, "ignoring the completion of an outdated run");
inline constexpr auto kInheritedHomes = since(4, "inheriting another instance's node");
/// NodeFacts::lacked_images.
inline constexpr auto kLackedImages = since(4, "reporting missing images");
/// Beat::handovers and ProbeNews::is_unheard.
inline constexpr auto kFullNews = since(4, "reporting handovers in heartbeats");
/// SetDefaultDrive and DeployStack::is_new.
inline constexpr auto kDefaultDrive = since(4, "the default drive");
inline constexpr auto kExposedPorts = since(4, "`expose` or `nocopy`");
/// InstanceRow::arrived and has_moved, NodeFacts::volumes, Mount::creates_source, and
/// Mount::is_uncopied of a drive.
inline constexpr auto kInstanceVolumes = since(5, "preparing a mount at the first start");
/// State::network, NodeFacts::network, the addresses of runs, and what choose_network() sets.
inline constexpr auto kClusterNetwork = since(6, "the cluster network");
/// Stack history, UpdateRow, State::logins, Mount::upload, network_mode service:NAME, and the
/// fields of ServiceSpec from `update` on.
inline constexpr auto kOperations = since(7, "this operation");
/// MountRow and its commands, Drive::client, and the drive timeout.
inline constexpr auto kStorageFencing = since(8, "storage fencing of a reachable node");
/// State::volumes and volume_jobs, their commands, and stopped services.
inline constexpr auto kVolumeRows = since(9, "this volume operation");
/// Stacks refer to their uploads by content hash.
inline constexpr auto kUploadStore = since(9, "storing uploads outside the command log");
/// StackSpec::has_compose_defaults, and the compose keys that earlier releases rejected.
inline constexpr auto kComposeParity = since(10, "this compose feature");
/// State::ceph and SetCeph.
inline constexpr auto kOwnStorage = since(10, "storage on the nodes' own disks");
/// State::volume_backups, VolumeTable::policies, their commands, and backup and restore jobs.
inline constexpr auto kVolumeBackups = since(10, "a volume backup or quota");
/// NodeFacts::watchdog_ms.
inline constexpr auto kWatchdogWait = since(11, "waiting for a node's watchdog");
/// StackSpec::resolved and all that needs it, such as Claim::is_member and DeployStack::homes.
inline constexpr auto kFailoverGroups = since(11, "the failover defaults");
/// InstanceRow::stop_grace_ms, FailoverSettings::is_stop_grace_set and FoundCluster::failover.
inline constexpr auto kOneGrace = since(11, "an explicit default grace period");
/// NodeRow::started, NodeFacts::is_disk_full and reported_since, and the later fields of Seen.
inline constexpr auto kFullReports = since(11, "reporting full disks and crashes");
/// A rollback applies the earlier source of an unmodified relative bind.
inline constexpr auto kBindRollback = since(11, "rolling back a relative bind");
/// Applying a DeployStack calls avoid_cluster_names().
inline constexpr auto kLateNetworkNames = since(11, "renaming a single-node network");
/// Read-only directories above compose::kMaxUploadBytes.
inline constexpr auto kLargeUploads = since(11, "uploading more than 4 MiB of relative binds");
/// State::notifications and its commands.
inline constexpr auto kNotifications = since(11, "a webhook or a heartbeat");
/// State::https, its commands, and ServiceSpec::domains.
inline constexpr auto kHttps = since(11, "HTTPS");

}  // namespace container::feature
