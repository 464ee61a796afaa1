#pragma once

#include <memory>
#include <string>

#include "base/core/result.h"
#include "streams/adapters/s3/credentials/profile.h"
#include "streams/adapters/s3/signature.h"

namespace adapters::s3 {

class CredentialCache;

/// The settings from the standard AWS variables and files.
struct AwsSettings {
  Credentials credentials;                   // Fixed keys, used only without a cache.
  std::string region;                        // Empty: not configured.
  std::string endpoint;                      // Empty: not configured.
  std::string ca_bundle;                     // A file; empty: the system's.
  std::shared_ptr<CredentialCache> cache{};  // Credentials that can change.
  std::string source{};                      // Names the source of the credentials for the log.
  bool operator==(const AwsSettings&) const = default;
};

/// Returns the region, endpoint and CA bundle of a profile, without credentials.
core::Result<AwsSettings> settings_of(const LookUp& environment, const Profile& profile);

/// Reads this process's environment and files. `profile` is the `profile=` of a URL, or empty. All
/// callers share one cache for each profile. The call does not wait for the cache's first attempt.
///
/// invalid: no source of credentials is configured, or it is incomplete or unsupported.
core::Result<AwsSettings> read_aws_settings(const std::string& profile = {});

/// Blocks until the first attempt to get credentials is finished. Fails if there are none.
core::Result<void> wait_for_credentials(const AwsSettings& settings);

}  // namespace adapters::s3
