#include "streams/adapters/s3/aws_settings.h"

#include <pwd.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <mutex>

#include "base/adapters/curl/curl_client.h"
#include "streams/adapters/s3/credentials/blocking_io.h"
#include "streams/adapters/s3/credentials/cache.h"
#include "streams/adapters/s3/credentials/fetch.h"

namespace adapters::s3 {
namespace {

std::optional<std::string> process_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr) return {};
  return value;
}

std::optional<std::string> home_directory(const std::string& user) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 16384> buffer{};
  const int error = user.empty()
                        ? ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found)
                        : ::getpwnam_r(user.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (error != 0 || found == nullptr) return {};
  return entry.pw_dir;
}

Profile read_profile(const std::string& name) {
  return {name, process_variable, read_aws_file, home_directory};
}

CredentialCache::Dependencies real_dependencies(const std::string& profile) {
  CredentialCache::Dependencies dependencies;
  dependencies.choose = [profile] {
    return choose_source(process_variable, read_profile(profile));
  };
  dependencies.fetch = fetch_credentials;
  // Only servers have this logger. spdlog's default one would write into a command's output.
  dependencies.log = [logger = spdlog::get("clouduler")](bool is_warning, const std::string& line) {
    if (logger) {
      logger->log(is_warning ? spdlog::level::warn : spdlog::level::info, "{}", line);
    } else if (is_warning) {
      std::fprintf(stderr, "warning: %s\n", line.c_str());
    }
  };
  return dependencies;
}

}  // namespace

core::Result<AwsSettings> settings_of(const LookUp& environment, const Profile& profile) {
  AwsSettings settings;
  settings.region =
      find_setting(environment, profile, {"AWS_REGION", "AWS_DEFAULT_REGION"}, "region");
  TRY(settings.endpoint, find_endpoint(environment, profile, "s3", "AWS_ENDPOINT_URL_S3"));
  settings.ca_bundle = find_setting(environment, profile, {"AWS_CA_BUNDLE"}, "ca_bundle");
  return settings;
}

core::Result<AwsSettings> read_aws_settings(const std::string& profile) {
  initialize_curl();
  static std::mutex mutex;
  static std::map<std::string, AwsSettings> by_profile;
  const std::lock_guard lock(mutex);
  if (const auto known = by_profile.find(profile); known != by_profile.end()) return known->second;

  const Profile files = read_profile(profile);
  TRY(const CredentialSource source, choose_source(process_variable, files));
  TRY(AwsSettings settings, settings_of(process_variable, files));
  settings.source = describe(source);
  if (const auto* fixed = std::get_if<EnvironmentKeys>(&source)) {
    settings.credentials = fixed->credentials;
    return settings;
  }
  settings.cache = std::make_shared<CredentialCache>(source, real_dependencies(profile));
  by_profile.emplace(profile, settings);
  return settings;
}

core::Result<void> wait_for_credentials(const AwsSettings& settings) {
  if (!settings.cache) return {};
  return settings.cache->wait_for_first_attempt();
}

}  // namespace adapters::s3
