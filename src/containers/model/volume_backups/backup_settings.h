#pragma once

#include <string>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

// Reads, checks and shows the settings of volume backups, and the rules of single volumes.

/// Ordinary secrets of the cluster, so the git backup has them and the recovery key opens them.
inline constexpr const char* kBackupPasswordSecret = "volume-backup-password";
inline constexpr const char* kBackupS3Secret = "volume-backup-s3";

/// All settings by name, as with_backup_settings() reads them.
Texts backup_setting_texts(const VolumeBackupSettings& settings);

/// Returns the settings with these changes. invalid: names the setting, its value and the rule.
core::Result<VolumeBackupSettings> with_backup_settings(VolumeBackupSettings settings,
                                                        const Texts& changes);

/// invalid: it is neither an absolute path nor an S3 URL without credentials.
core::Result<void> check_repository_location(const std::string& repository);

inline bool is_s3_repository(const std::string& repository) {
  return repository.starts_with("s3:");
}

/// Returns the `NAME=VALUE` lines of an S3 credentials file. The error quotes no value.
core::Result<Words> parse_s3_credentials(const std::string& text);

/// Whether volume backups need the secret at present.
bool is_backup_secret(const State& state, const FileKey& file);

const char* name_of(BackupMethod method);
core::Result<BackupMethod> parse_backup_method(const std::string& text);
core::Result<void> check_backup_rule(const BackupRule& rule);

}  // namespace container
