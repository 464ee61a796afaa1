#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/adapters/s3/credentials/ini_file.h"

namespace adapters::s3 {

/// Returns an environment variable by its name, or the content of a file by its path.
using LookUp = std::function<std::optional<std::string>(const std::string& name)>;

/// One profile of the shared credentials and config files, as they were when it was read.
class Profile {
 public:
  /// `name` is the `profile=` of a URL. If it is empty, AWS_PROFILE, AWS_DEFAULT_PROFILE or
  /// `default` is used. `homes` returns the home directory of a user; "" is the process's user.
  Profile(const std::string& name, const LookUp& environment, const LookUp& files,
          const LookUp& homes = {});

  const std::string& name() const { return name_; }
  const std::string& credentials_path() const { return credentials_path_; }
  const std::string& config_path() const { return config_path_; }

  /// Whether a URL named the profile. Such a profile takes precedence over variables.
  bool is_explicit() const { return is_explicit_; }
  /// Whether one of the files has a section for the profile.
  bool exists() const { return credentials_ || config_; }
  /// `PATH:LINE` of a line that could not be parsed, or an empty string.
  const std::string& malformed() const { return malformed_; }

  // These return an empty string for a missing key.
  std::string in_credentials(std::string_view key) const;
  std::string in_config(std::string_view key) const;
  std::string in_either(std::string_view key) const;  // Prefers the credentials file.
  std::string setting(std::string_view key) const;    // Prefers the config file.

  /// The URL for `service` in the profile's `services` section, or else its `endpoint_url`.
  core::Result<std::string> endpoint(std::string_view service) const;

 private:
  bool is_explicit_;
  std::string name_;
  std::string credentials_path_;
  std::string config_path_;
  std::string malformed_;
  std::optional<IniSection> credentials_;
  std::optional<IniSection> config_;
  std::optional<IniSection> services_;
};

}  // namespace adapters::s3
