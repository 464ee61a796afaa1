#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/adapters/s3/signature.h"

namespace adapters::s3 {

/// What the usual AWS variables and files say.
struct AwsSettings {
  Credentials credentials;
  std::string region;     // Empty: nobody says.
  std::string endpoint;   // Empty: nobody says.
  std::string ca_bundle;  // A file; empty: the system's.
  bool operator==(const AwsSettings&) const = default;
};

using LookUp = std::function<std::optional<std::string>(const std::string& name)>;

/// The value of `key` in `[section]` of an INI file as AWS has them; none if it is not there.
std::optional<std::string> find_in_ini(std::string_view text, std::string_view section,
                                       std::string_view key);

/// Credentials from AWS_ACCESS_KEY_ID and its companions, else from the profile AWS_PROFILE of
/// ~/.aws/credentials and ~/.aws/config (AWS_SHARED_CREDENTIALS_FILE, AWS_CONFIG_FILE).
/// `environment` gives variables, `files` the content of a file by its path.
///
/// invalid: there are none; the line says what was looked for, and which other ways (SSO, roles,
/// instance metadata) are not supported. No line has a secret in it.
core::Result<AwsSettings> read_aws_settings(const LookUp& environment, const LookUp& files);

/// The same from this process's environment and files.
core::Result<AwsSettings> read_aws_settings();

}  // namespace adapters::s3
