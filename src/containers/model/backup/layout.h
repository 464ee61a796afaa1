#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace container {

// Where the files of a backup lie in its repository: docs/internals/git-backup.md. Stored: a change
// needs another version, unless it only adds files or keys that earlier releases skip.

constexpr std::uint64_t kBackupLayout = 1;

constexpr const char* kSettingsFile = "settings.json";
constexpr const char* kNetworksFile = "networks.json";
constexpr const char* kVolumesFile = "volumes.json";
constexpr const char* kVolumeBackupsFile = "volume-backups.json";
constexpr const char* kHttpsFile = "https.json";
constexpr const char* kSealingKeyFile = "sealing-key";

inline const std::string kConfigsFolder = "configs/";
inline const std::string kSecretsFolder = "secrets/";
inline const std::string kStacksFolder = "stacks/";

/// The paths of one stack's files.
class StackFolder {
 public:
  explicit StackFolder(std::string_view stack) : path_(kStacksFolder + std::string(stack) + "/") {}

  std::string compose() const { return path_ + "compose.yaml"; }
  std::string variables() const { return path_ + "variables.json"; }
  std::string replicas() const { return path_ + "replicas.json"; }
  std::string images() const { return path_ + "images.json"; }
  std::string network() const { return path_ + "network.json"; }
  std::string state() const { return path_ + "state.json"; }
  /// Of a file that lay at `path` beside the compose file.
  std::string open_file(std::string_view path) const;
  std::string sealed_file(std::string_view path) const;

 private:
  std::string path_;
};

/// The path with what git would refuse in disguise: `.github/x` is `%2Egithub/x`.
std::string to_git_path(std::string_view path);

/// The reverse. None: it comes to no path beside a compose file.
std::optional<std::string> from_git_path(std::string_view path);

}  // namespace container
