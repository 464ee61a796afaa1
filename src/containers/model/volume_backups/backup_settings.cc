#include "containers/model/volume_backups/backup_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/core/encoding/number.h"
#include "containers/model/compose/syntax/env_file.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

constexpr std::uint64_t kBackupMinuteMs = 60'000;
// apply() enforces these limits, so changing one needs a new format level.
constexpr std::uint64_t kMaxBackupIntervalMs = 366ULL * 24 * 60 * kBackupMinuteMs;
constexpr std::uint32_t kMaxKeptSnapshots = 10'000;
constexpr std::size_t kMaxRepositoryBytes = 1024;
constexpr std::size_t kMaxBackupCommandBytes = 4096;  // Each job stores the command.

constexpr std::array<std::pair<const char*, std::uint32_t Retention::*>, 6> kRetentionFields{
    {{"keep_last", &Retention::last},
     {"keep_hourly", &Retention::hourly},
     {"keep_daily", &Retention::daily},
     {"keep_weekly", &Retention::weekly},
     {"keep_monthly", &Retention::monthly},
     {"keep_yearly", &Retention::yearly}}};

std::unexpected<core::Error> refuse_backup_setting(const std::string& name,
                                                   const std::string& value,
                                                   const std::string& rule) {
  return core::fail(core::Errc::invalid,
                    fmt::format("volume_backups.{:.60} '{:.250}' {}", name, value, rule));
}

core::Result<std::uint64_t> read_backup_duration(const std::string& name, const std::string& value,
                                                 std::uint64_t least, std::uint64_t most) {
  const auto ms = core::parse_duration_ms(value);
  if (ms && *ms >= least && *ms <= most) return *ms;
  return refuse_backup_setting(
      name, value,
      fmt::format("must be {}a duration from {} to {}", name == "interval" ? "off, or " : "",
                  core::duration_text(least), core::duration_text(most)));
}

core::Result<std::uint64_t> read_time_of_day(const std::string& value) {
  if (value.size() == 5 && value[2] == ':') {
    const auto hours = core::parse_number<std::uint64_t>(value.substr(0, 2));
    const auto minutes = core::parse_number<std::uint64_t>(value.substr(3));
    if (hours && minutes && *hours < 24 && *minutes < 60) {
      return (*hours * 60 + *minutes) * kBackupMinuteMs;
    }
  }
  return refuse_backup_setting("at", value, "must be a time of day in UTC, such as 03:00");
}

core::Result<std::string> read_hex_setting(const std::string& name, const std::string& value,
                                           std::size_t digits) {
  const bool is_hex = value.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (value.empty() || (is_hex && value.size() == digits)) return value;
  return refuse_backup_setting(name, value, fmt::format("must be {} hexadecimal digits", digits));
}

core::Result<void> set_kept_count(Retention& keep, const std::string& name,
                                  const std::string& value) {
  for (const auto& [field, member] : kRetentionFields) {
    if (name != field) continue;
    // Without any rule, restic would keep nothing or everything, depending on its version.
    const std::uint32_t least = member == &Retention::last ? 1 : 0;
    const auto count = core::parse_number<std::uint32_t>(value);
    if (!count || *count < least || *count > kMaxKeptSnapshots) {
      return refuse_backup_setting(
          name, value, fmt::format("must be a number from {} to {}", least, kMaxKeptSnapshots));
    }
    keep.*member = *count;
    return {};
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("volume_backups.{:.60} is not a setting", name),
                    "see `clouduler settings get`");
}

core::Result<void> set_backup_setting(VolumeBackupSettings& settings, const std::string& name,
                                      const std::string& value) {
  if (name == "repository") {
    if (!value.empty()) TRY_VOID(check_repository_location(value));
    settings.repository = value;
  } else if (name == "repository_id") {
    TRY(settings.repository_id, read_hex_setting(name, value, 64));
  } else if (name == "restored_from") {
    TRY(settings.restored_from, read_hex_setting(name, value, 32));
  } else if (name == "interval" && value == "off") {
    settings.interval_ms = 0;
  } else if (name == "interval") {
    TRY(settings.interval_ms,
        read_backup_duration(name, value, kBackupMinuteMs, kMaxBackupIntervalMs));
  } else if (name == "at") {
    TRY(settings.at_ms, read_time_of_day(value));
  } else if (name == "freeze_timeout") {
    TRY(settings.freeze_timeout_ms, read_backup_duration(name, value, 1000, 5 * kBackupMinuteMs));
  } else {
    return set_kept_count(settings.keep, name, value);
  }
  return {};
}

}  // namespace

Texts backup_setting_texts(const VolumeBackupSettings& settings) {
  const std::uint64_t minutes = settings.at_ms / kBackupMinuteMs;
  Texts texts{
      {"repository", settings.repository},
      {"repository_id", settings.repository_id},
      {"restored_from", settings.restored_from},
      {"interval", settings.interval_ms == 0 ? "off" : core::duration_text(settings.interval_ms)},
      {"at", fmt::format("{:02}:{:02}", minutes / 60, minutes % 60)},
      {"freeze_timeout", core::duration_text(settings.freeze_timeout_ms)}};
  for (const auto& [name, member] : kRetentionFields) {
    texts[name] = std::to_string(settings.keep.*member);
  }
  return texts;
}

core::Result<VolumeBackupSettings> with_backup_settings(VolumeBackupSettings settings,
                                                        const Texts& changes) {
  for (const auto& [name, value] : changes) TRY_VOID(set_backup_setting(settings, name, value));
  if (settings.repository.empty()) settings.repository_id.clear();
  if (settings.repository.empty() || !settings.repository_id.empty()) return settings;
  return core::fail(core::Errc::invalid, "volume_backups.repository needs the repository's ID",
                    "choose a repository with `clouduler volume backup-setup`");
}

core::Result<void> check_repository_location(const std::string& repository) {
  const bool is_s3 = repository.starts_with("s3:https://") || repository.starts_with("s3:http://");
  if (!repository.starts_with('/') && repository.find('@') != std::string::npos) {
    return core::fail(core::Errc::invalid, "the repository's URL must not contain a user or key",
                      "pass the credentials with --s3-credentials-file");
  }
  const std::size_t bucket = is_s3 ? repository.find('/', repository.find("//") + 2) : 0;
  const bool has_name = bucket != std::string::npos && bucket + 1 < repository.size();
  const bool is_text = std::ranges::none_of(repository, [](unsigned char c) { return c < ' '; });
  if ((is_s3 || repository.starts_with('/')) && has_name && is_text &&
      repository.size() <= kMaxRepositoryBytes) {
    return {};
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("repository '{:.250}' must be an absolute path or "
                                "s3:https://HOST/BUCKET[/PREFIX], of at most {} bytes",
                                repository, kMaxRepositoryBytes));
}

core::Result<Words> parse_s3_credentials(const std::string& text) {
  const std::set<std::string> allowed{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY",
                                      "AWS_DEFAULT_REGION", "AWS_SESSION_TOKEN"};
  bool has_reference = false;  // It would silently drop a part of a key.
  const auto find = [&has_reference](const std::string&) -> const std::string* {
    has_reference = true;
    return nullptr;
  };
  Texts values;
  for (std::size_t at = 0, number = 1; at < text.size(); ++number) {
    const std::string line = text.substr(at, text.find('\n', at) - at);
    at += line.size() + 1;
    Texts found;
    // The reader's own error can quote a key.
    bool is_valid = compose::read_env_file(line, {find, {}}, found) && !has_reference;
    for (const auto& [name, value] : found) {
      const bool lost_dollar = line.find("$$") != line.npos && value.find("$$") == value.npos;
      is_valid = is_valid && allowed.contains(name) && !value.empty() && !lost_dollar &&
                 values.emplace(name, value).second;
    }
    if (is_valid) continue;
    return core::fail(
        core::Errc::invalid,
        fmt::format("line {} of the S3 credentials must be NAME=VALUE, with single quotes around "
                    "a value that has a $, and with each of these names at most once: {}",
                    number, fmt::join(allowed, ", ")));
  }
  Words variables;
  for (const auto& [name, value] : values) variables.push_back(fmt::format("{}={}", name, value));
  if (values.contains("AWS_ACCESS_KEY_ID") && values.contains("AWS_SECRET_ACCESS_KEY")) {
    return variables;
  }
  return core::fail(core::Errc::invalid,
                    "the S3 credentials must set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

bool is_backup_secret(const State& state, const FileKey& file) {
  const std::string& repository = state.volume_backups.settings.repository;
  return file.is_secret && !repository.empty() &&
         (file.name == kBackupPasswordSecret ||
          (file.name == kBackupS3Secret && is_s3_repository(repository)));
}

const char* name_of(BackupMethod method) {
  switch (method) {
    case BackupMethod::unset: return "unset";
    case BackupMethod::snapshot: return "snapshot";
    case BackupMethod::stop: return "stop";
    case BackupMethod::command: return "command";
    case BackupMethod::none: return "none";
  }
  return "unknown";
}

core::Result<BackupMethod> parse_backup_method(const std::string& text) {
  for (const BackupMethod method :
       {BackupMethod::snapshot, BackupMethod::stop, BackupMethod::command, BackupMethod::none}) {
    if (text == name_of(method)) return method;
  }
  return core::fail(
      core::Errc::invalid,
      fmt::format("backup method '{:.60}' must be snapshot, stop, command or none", text));
}

core::Result<void> check_backup_rule(const BackupRule& rule) {
  const auto refuse = [](std::string text) {
    return core::fail(core::Errc::invalid, std::move(text));
  };
  if (rule.method > BackupMethod::none) return refuse("the backup method is unsupported");
  if (rule.method != BackupMethod::command) {
    if (rule.command.empty() && rule.service.empty()) return {};
    return refuse("only the backup method `command` takes a command or a service");
  }
  if (rule.command.empty() || rule.command.front().empty()) {
    return refuse("the backup method `command` needs a command, after `--`");
  }
  const std::string whole = fmt::format("{}", fmt::join(rule.command, " "));
  if (whole.size() > kMaxBackupCommandBytes || whole.find('\0') != std::string::npos) {
    return refuse(fmt::format("the backup command must have at most {} bytes, and no NUL",
                              kMaxBackupCommandBytes));
  }
  if (rule.service.empty() || is_service_name(rule.service)) return {};
  return refuse(fmt::format("'{:.250}' is not a valid service name", rule.service));
}

}  // namespace container
