#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "containers/model/api/common.h"
#include "containers/model/api/volume_backups.h"

// The cluster's settings, its configs and secrets, and its git backup.

namespace api {

struct Handover : OneOf<"safe", "prompt"> {
  using OneOf::OneOf;
};

struct FailoverSettingsChange {
  std::optional<std::string> node_timeout{};
  std::optional<std::string> fence_timeout{};
  std::optional<std::string> probe_interval{};
  std::optional<std::string> stop_grace{};
  std::optional<Handover> handover{};
  std::optional<std::string> drive_timeout{};
};

struct VolumeSettings {
  std::string default_drive;
};

struct ChangedVolumeSettings {
  Inline<VolumeSettings> settings;
  Defaulted<Strings> warnings{};
};

struct NetworkSettings {
  bool enabled;
  PortMode port_mode;
  std::string range;
  std::uint64_t subnet_prefix;
  std::uint64_t tunnel_port;
  std::variant<std::uint64_t, OneOf<"auto">> mtu;
  std::string floating_ip;
  Strings warnings;
  std::optional<Strings> notes{};  // Only in the response to a change.
};

/// `clouduler settings set` sends every value as a string.
struct NetworkSettingsChange {
  static constexpr bool kRefusesNull = true;  // Its sender probably wants to reset a setting.
  std::optional<std::variant<bool, std::string>> enabled{};
  std::optional<PortMode> port_mode{};
  std::optional<std::string> range{};
  std::optional<std::variant<std::uint64_t, std::string>> subnet_prefix{};
  std::optional<std::variant<std::uint64_t, std::string>> tunnel_port{};
  std::optional<std::variant<std::uint64_t, std::string>> mtu{};
  std::optional<std::string> floating_ip{};
};

struct ServiceGrace {
  std::string service;
  std::string stop_grace;
};

/// The failover settings. Only GET /v1/settings adds the other groups.
struct Settings {
  std::string node_timeout;
  std::string fence_timeout;
  std::string probe_interval;
  std::string stop_grace;
  Handover handover;
  Added<std::string> drive_timeout;
  std::uint64_t version;
  std::vector<ServiceGrace> graces{};
  Added<std::string> compose_stop_grace;
  Strings warnings;
  Strings unfenced_drives{};
  std::optional<VolumeSettings> volumes{};
  std::optional<NetworkSettings> network{};
  std::optional<VolumeBackupSettings> volume_backups{};
};

/// A config or a secret.
struct File {
  std::string name;
  std::uint64_t version;
  Nullable<std::string> changed_at;
  Strings used_by;
  std::optional<std::string> base64{};  // Never in a list, and never of a secret.
};

struct ConfigList {
  std::vector<File> configs;
};

struct SecretList {
  std::vector<File> secrets;
};

struct FileContent {
  std::string base64;
  Defaulted<bool> dry_run{};
};

/// A dry run has `change` and `warnings` instead of `version`.
struct FileResult {
  std::string name;
  std::optional<std::uint64_t> version{};
  std::optional<Change> change{};
  std::optional<Strings> warnings{};
};

struct NewRecoveryKey {
  std::string public_key;
};

struct RecoveryKey {
  std::string public_key;
  Nullable<std::string> made_at;
};

struct BackupTarget {
  std::string url;
  std::optional<std::string> branch{};
  std::optional<std::string> ssh_key{};
  std::optional<std::string> password{};
  std::optional<std::string> host_key{};
  std::optional<std::string> after{};
};

struct Backup {
  OneOf<"off", "saved", "waiting", "failing"> state;
  Nullable<std::string> url;
  Nullable<std::string> branch;
  OneOf<"none", "ssh-key", "password"> credentials;
  Nullable<std::string> host_key;
  Nullable<std::string> after;
  Nullable<std::string> commit;
  Nullable<std::string> saved_at;
  Nullable<std::string> tried_at;
  Nullable<std::string> problem;
  Nullable<std::string> changed_at;
  Strings incomplete{};
  Nullable<RecoveryKey> recovery_key{};
  std::optional<bool> checked{};  // Only from POST /v1/backup/now, where an older node omits it.
};

}  // namespace api
