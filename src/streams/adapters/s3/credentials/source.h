#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/core/result.h"
#include "streams/adapters/s3/credentials/profile.h"
#include "streams/adapters/s3/signature.h"

namespace adapters::s3 {

// The standard AWS credential chain as a decision. Nothing here does I/O.

struct EnvironmentKeys {
  Credentials credentials;
  bool operator==(const EnvironmentKeys&) const = default;
};

struct WebIdentity {
  std::string token_file;
  std::string role_arn;
  std::string session_name;
  std::string sts_url;
  std::string ca_bundle;  // Empty: the system's.
  bool operator==(const WebIdentity&) const = default;
};

struct ProfileKeys {
  std::string profile;
  Credentials credentials;
  bool operator==(const ProfileKeys&) const = default;
};

struct CredentialProcess {
  std::vector<std::string> command;  // Not empty.
  bool operator==(const CredentialProcess&) const = default;
};

struct ContainerEndpoint {
  std::string url;
  std::string token;
  std::string token_file;  // Takes precedence over `token`.
  std::string ca_bundle;
  bool operator==(const ContainerEndpoint&) const = default;
};

struct InstanceMetadata {
  std::string url;  // Without a trailing slash.
  std::chrono::seconds timeout{1};
  int attempts = 1;
  std::string if_missing;  // The error for a machine without an instance role.
  bool operator==(const InstanceMetadata&) const = default;
};

/// The alternatives are in the order of the chain.
using CredentialSource = std::variant<EnvironmentKeys, WebIdentity, ProfileKeys, CredentialProcess,
                                      ContainerEndpoint, InstanceMetadata>;

/// Returns the first source that is configured. A source that is incomplete or unsupported is an
/// error (`invalid`), because the next source could be another identity. No error has a secret.
core::Result<CredentialSource> choose_source(const LookUp& environment, const Profile& profile);

/// Names a source for logs and errors, without secrets.
std::string describe(const CredentialSource& source);

/// Returns the first of `variables` that is set, or else `key` of the profile. For a profile
/// that a URL named, the key comes first.
std::string find_setting(const LookUp& environment, const Profile& profile,
                         const std::vector<std::string>& variables, std::string_view key);

/// The same for the endpoint of `service`, whose own variable is `variable`. Empty: not configured.
core::Result<std::string> find_endpoint(const LookUp& environment, const Profile& profile,
                                        std::string_view service, const std::string& variable);

/// Splits a command into words by the quoting rules of a POSIX shell, and expands nothing.
core::Result<std::vector<std::string>> split_command(std::string_view line);

}  // namespace adapters::s3
