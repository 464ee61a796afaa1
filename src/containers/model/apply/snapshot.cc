#include "containers/model/apply/snapshot.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/codec.h"
#include "containers/model/apply/check_state.h"

namespace container {
namespace {

// Kinds of parts. Stored.
constexpr std::uint8_t kStacks = 1;
constexpr std::uint8_t kInstances = 2;
constexpr std::uint8_t kLeaving = 3;
constexpr std::uint8_t kHomes = 4;
constexpr std::uint8_t kFiles = 5;
constexpr std::uint8_t kVolumes = 6;
constexpr std::uint8_t kVolumeAliases = 7;

/// What the first part says: all that is small, and how many rows must follow.
struct Head {
  core::Index applied{};
  Founding cluster;
  FailoverSettings settings;
  core::Index settings_version{};
  Lead lead;
  std::uint32_t last_node = 0;
  std::map<core::NodeId, NodeRow> nodes;
  std::map<core::NodeId, NodeRow> removed;
  std::map<std::string, TokenRow> tokens;
  std::vector<EventRow> events;
  std::vector<FailoverRow> failovers;
  std::uint64_t stacks = 0;
  std::uint64_t instances = 0;
  std::uint64_t leaving = 0;
  std::uint64_t homes = 0;
  std::uint64_t files = 0;
  std::map<std::string, core::Index> reclaimed;
  RecoveryKey recovery;
  BackupRow backup;
  std::map<std::string, AccessRow> access;
  std::map<std::string, std::string> drive_ids;
  KeyRotation rotation;
  std::string default_drive;
  NetworkState network;
  std::map<std::string, RegistryLogin> logins;
  std::uint64_t volumes = 0;  // Rows and aliases.
  std::map<core::Index, VolumeJob> volume_jobs;
  CephRow ceph;
  VolumeBackups volume_backups;
  std::map<std::string, VolumePolicy> volume_policies;
  Notifications notifications;
  HttpsState https;

  static constexpr std::size_t kFieldsAtFirst = 17;
};

Head head_of(const State& state) {
  return {state.applied,
          state.cluster,
          state.settings,
          state.settings_version,
          state.lead,
          state.last_node,
          state.nodes,
          state.removed,
          state.tokens,
          state.events,
          state.failovers,
          state.stacks.size(),
          state.instances.size(),
          state.leaving.size(),
          state.homes.size(),
          state.files.size(),
          state.reclaimed,
          state.recovery,
          state.backup,
          state.access,
          state.drive_ids,
          state.rotation,
          state.default_drive,
          state.network,
          state.logins,
          state.volumes.rows.size() + state.volumes.aliases.size(),
          state.volume_jobs,
          state.ceph,
          state.volume_backups,
          state.volumes.policies,
          state.notifications,
          state.https};
}

State state_of(Head head) {
  State state;
  state.applied = head.applied;
  state.cluster = std::move(head.cluster);
  state.settings = head.settings;
  state.settings_version = head.settings_version;
  state.lead = head.lead;
  state.last_node = head.last_node;
  state.nodes = std::move(head.nodes);
  state.removed = std::move(head.removed);
  state.tokens = std::move(head.tokens);
  state.events = std::move(head.events);
  state.failovers = std::move(head.failovers);
  state.reclaimed = std::move(head.reclaimed);
  state.recovery = std::move(head.recovery);
  state.backup = std::move(head.backup);
  state.access = std::move(head.access);
  state.drive_ids = std::move(head.drive_ids);
  state.rotation = std::move(head.rotation);
  state.default_drive = std::move(head.default_drive);
  state.network = std::move(head.network);
  state.logins = std::move(head.logins);
  state.volume_jobs = std::move(head.volume_jobs);
  state.ceph = std::move(head.ceph);
  state.volume_backups = std::move(head.volume_backups);
  state.volumes.policies = std::move(head.volume_policies);
  state.notifications = std::move(head.notifications);
  state.https = std::move(head.https);
  return state;
}

template <class K, class V>
bool decode_rows(core::CborReader& in, std::map<K, V>& rows) {
  std::uint64_t count = 0;
  if (!in.take_map(count)) return false;
  for (std::uint64_t i = 0; i < count; ++i) {
    std::pair<K, V> row{};
    if (!core::decode(in, row.first)) return false;
    if (!rows.empty() && !(rows.rbegin()->first < row.first)) {
      return in.fail("snapshot keys are out of order");
    }
    if (!core::decode(in, row.second)) return false;
    rows.emplace_hint(rows.end(), std::move(row));
  }
  return true;
}

/// The rows of one part but the first.
bool decode_part(core::CborReader& in, std::uint8_t kind, State& state) {
  switch (kind) {
    case kStacks: return decode_rows(in, state.stacks);
    case kInstances: return decode_rows(in, state.instances);
    case kLeaving: return decode_rows(in, state.leaving);
    case kHomes: return decode_rows(in, state.homes);
    case kFiles: return decode_rows(in, state.files);
    case kVolumes: return decode_rows(in, state.volumes.rows);
    case kVolumeAliases: return decode_rows(in, state.volumes.aliases);
    default: return in.fail_newer("unknown type of snapshot part", kind);
  }
}

/// Fills in what follows from the rows.
void derive(State& state) {
  for (const auto& [name, row] : state.stacks) derive_groups(state, name);
  for (const auto& [key, row] : state.instances) {
    for (const Claim& claim : row.claims) state.writers.insert({claim, {key, row.epoch}});
    for (const auto& [name, address] : row.addresses)
      state.leases.emplace(address, Run{key, row.epoch});
  }
  for (const auto& [run, row] : state.leaving) {
    for (const Claim& claim : row.claims) state.writers.insert({claim, run});
    for (const auto& [name, address] : row.addresses) state.leases.emplace(address, run);
  }
}

}  // namespace

SnapshotWriter::SnapshotWriter(StatePtr state, std::size_t part_bytes)
    : state_(std::move(state)),
      parts_(kSnapshotVersion, part_bytes),
      stack_(state_->stacks.begin()),
      instance_(state_->instances.begin()),
      leaving_(state_->leaving.begin()),
      home_(state_->homes.begin()),
      file_(state_->files.begin()),
      volume_(state_->volumes.rows.begin()),
      alias_(state_->volumes.aliases.begin()) {
  parts_.put_head(head_of(*state_));
}

bool SnapshotWriter::step(std::size_t rows) {
  return encode_rows(kStacks, state_->stacks, stack_, rows) &&
         encode_rows(kInstances, state_->instances, instance_, rows) &&
         encode_rows(kLeaving, state_->leaving, leaving_, rows) &&
         encode_rows(kHomes, state_->homes, home_, rows) &&
         encode_rows(kFiles, state_->files, file_, rows) &&
         encode_rows(kVolumes, state_->volumes.rows, volume_, rows) &&
         encode_rows(kVolumeAliases, state_->volumes.aliases, alias_, rows);
}

template <class Map>
bool SnapshotWriter::encode_rows(std::uint8_t kind, const Map& map,
                                 typename Map::const_iterator& at, std::size_t& rows) {
  if (at == map.end())
    return true;  // In an earlier step: what is in the making is of another kind.
  for (; at != map.end(); ++at, --rows) {
    if (rows == 0) return false;
    parts_.put_row(kind, at->first, at->second);
  }
  parts_.end_rows(kind);
  return true;
}

core::Result<State> decode_snapshot(const std::vector<std::string>& parts) {
  TRY(const std::string_view first, cmdlog::head_in(kSnapshotVersion, parts));
  TRY(Head head, core::decoded<Head>(first));
  const std::uint64_t rows =
      head.stacks + head.instances + head.leaving + head.homes + head.files + head.volumes;
  State state = state_of(std::move(head));
  TRY_VOID(cmdlog::read_rows(kSnapshotVersion, parts, [&](core::CborReader& in, std::uint8_t kind) {
    return decode_part(in, kind, state);
  }));
  const std::uint64_t found = state.stacks.size() + state.instances.size() + state.leaving.size() +
                              state.homes.size() + state.files.size() + state.volumes.rows.size() +
                              state.volumes.aliases.size();
  if (found != rows) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("the snapshot should have {} rows but has {}; a part is missing", rows, found));
  }
  derive(state);
  if (const std::string broken = check_state(state); !broken.empty()) {
    return core::fail(core::Errc::corrupt, fmt::format("the snapshot is inconsistent: {}", broken));
  }
  return state;
}

}  // namespace container
