#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/api/common.h"

// Volume backups, restores and quotas.

namespace api {

struct VolumeBackupSettings {
  std::string at;
  std::string freeze_timeout;
  std::string interval;
  std::string keep_daily;
  std::string keep_hourly;
  std::string keep_last;
  std::string keep_monthly;
  std::string keep_weekly;
  std::string keep_yearly;
  std::string repository;
  std::string repository_id;
  std::string restored_from;
  std::optional<Strings> warnings{};
};

struct VolumeBackupRepository {
  std::string repository;
  std::optional<std::string> password{};  // An omitted secret keeps its value.
  std::optional<std::string> s3_credentials{};
  Defaulted<bool> create{};
};

struct VolumeBackupMethod {
  OneOf<"snapshot", "stop", "command", "none"> method;
  Defaulted<Strings> command{};
  Defaulted<std::string> service{};
};

struct VolumeName {
  std::string name;
};

struct VolumeBackup {
  OneOf<"off", "unset", "paused", "pending", "ok", "failed", "overdue", "incomplete"> state;
  OneOf<"unset", "snapshot", "stop", "command", "none"> method;
  Strings command;
  Nullable<std::string> last_at;
  Nullable<std::string> snapshot;
  Nullable<std::uint64_t> bytes;
  Nullable<std::string> next_at;
  Nullable<std::string> error;
};

struct VolumeWithBackup {
  std::string name;
  std::string node;
  std::string stack;
  Nullable<std::uint64_t> group;  // One job backs up the volumes of a group.
  VolumeBackup backup;
};

struct VolumeBackupStatus {
  Nullable<std::string> repository;
  Nullable<std::uint64_t> job;
  std::vector<VolumeWithBackup> volumes;
  Strings warnings;
};

struct NewVolumeBackup {
  std::string volume;
  Defaulted<std::string> node{};
};

struct VolumeSnapshot {
  std::string id;
  Nullable<std::string> time;
  std::string volume;
  std::string node;
  std::string stack;
  std::string cluster;
};

struct VolumeSnapshotList {
  std::vector<VolumeSnapshot> snapshots{};
  Strings warnings{};
};

struct VolumeRestoreSelection {
  Defaulted<Strings> volumes{};
  Defaulted<std::string> stack{};
  Defaulted<bool> all{};
  std::optional<std::string> snapshot{};
  Defaulted<std::string> node{};
};

struct RestoredVolume {
  std::string name;
  std::string node;
  std::string snapshot;
  Nullable<std::string> time;
  std::string cluster;
};

struct VolumeRestoreGroup {
  std::vector<RestoredVolume> volumes;
};

struct VolumeRestorePlan {
  std::vector<VolumeRestoreGroup> groups;
  Strings warnings;
};

/// A client may send a RestoredVolume as it is, so its last two fields are accepted and ignored.
struct VolumeToRestore {
  std::string name;
  Defaulted<std::string> node;
  std::string snapshot;
  std::optional<nlohmann::ordered_json> time{};
  std::optional<nlohmann::ordered_json> cluster{};
};

struct NewVolumeRestore {
  std::vector<VolumeToRestore> volumes;
  Defaulted<std::string> node{};
  Defaulted<bool> replace{};
};

struct NewVolumeQuota {
  Nullable<std::uint64_t> bytes;
};

struct VolumeQuota {
  std::string name;
  Nullable<std::uint64_t> quota_bytes;
  Nullable<std::uint64_t> used_bytes;
  Nullable<std::string> problem;
};

struct VolumeQuotaList {
  std::vector<VolumeQuota> quotas;
};

}  // namespace api
