#include "streams/adapters/s3/aws_settings.h"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "base/core/encoding/ascii.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;

/// The files of the profile in use.
struct Profile {
  std::string name;
  std::string credentials_path;
  std::string credentials;  // Content.
  std::string config;

  std::string in_credentials(std::string_view key) const {
    return find_in_ini(credentials, name, key).value_or("");
  }
  std::string in_config(std::string_view key) const {
    const std::string section = name == "default" ? name : "profile " + name;
    return find_in_ini(config, section, key).value_or("");
  }
};

/// Whatever else would give credentials elsewhere, and is not asked here.
std::string unsupported_way(const Profile& profile, const LookUp& environment) {
  for (const char* name : {"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
                           "AWS_CONTAINER_CREDENTIALS_FULL_URI"}) {
    if (!environment(name).value_or("").empty()) return name;
  }
  constexpr std::array<const char*, 6> kKeys{"sso_start_url",  "sso_session",
                                             "role_arn",       "credential_process",
                                             "source_profile", "web_identity_token_file"};
  for (const char* key : kKeys) {
    if (!profile.in_config(key).empty()) return fmt::format("{} of profile {}", key, profile.name);
  }
  return {};
}

core::Result<Credentials> find_credentials(const Profile& profile, const LookUp& environment) {
  Credentials found;
  found.access_key = environment("AWS_ACCESS_KEY_ID").value_or("");
  found.secret_key = environment("AWS_SECRET_ACCESS_KEY").value_or("");
  found.session_token = environment("AWS_SESSION_TOKEN").value_or("");
  if (!found.access_key.empty() && !found.secret_key.empty()) return found;
  if (!found.access_key.empty() || !found.secret_key.empty()) {
    return fail(Errc::invalid,
                "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; S3 needs both");
  }
  const auto take = [&](const auto& get) {
    found.access_key = get("aws_access_key_id");
    found.secret_key = get("aws_secret_access_key");
    found.session_token = get("aws_session_token");
    return !found.access_key.empty() && !found.secret_key.empty();
  };
  if (take([&](const char* key) { return profile.in_credentials(key); })) return found;
  if (take([&](const char* key) { return profile.in_config(key); })) return found;
  const std::string other = unsupported_way(profile, environment);
  if (!other.empty()) {
    return fail(
        Errc::invalid,
        fmt::format("S3 credentials from {} are not supported; set AWS_ACCESS_KEY_ID and "
                    "AWS_SECRET_ACCESS_KEY (and AWS_SESSION_TOKEN for temporary credentials)",
                    other));
  }
  return fail(
      Errc::invalid,
      fmt::format("no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add "
                  "profile {} to {}. SSO, IAM roles and instance metadata are not supported",
                  profile.name, profile.credentials_path));
}

}  // namespace

std::optional<std::string> find_in_ini(std::string_view text, std::string_view section,
                                       std::string_view key) {
  bool is_here = false;
  std::optional<std::string> found;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    const std::string_view whole = text.substr(0, end);
    const std::string_view line = core::trimmed(whole, " \t\r");
    text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    if (line.front() == '[') {
      is_here = core::trimmed(line.substr(1, line.find(']') - 1)) == section;
      continue;
    }
    const bool is_nested = whole.front() == ' ' || whole.front() == '\t';  // Of the key above.
    const std::size_t equals = line.find('=');
    if (!is_here || is_nested || equals == std::string_view::npos) continue;
    if (core::trimmed(line.substr(0, equals)) == key)
      found = core::trimmed(line.substr(equals + 1));
  }
  return found;
}

core::Result<AwsSettings> read_aws_settings(const LookUp& environment, const LookUp& files) {
  const auto variable = [&](const char* name) { return environment(name).value_or(""); };
  const std::string home = variable("HOME") + "/.aws/";
  const auto file = [&](const char* name, const char* usual) {
    const std::string path = variable(name);
    return path.empty() ? home + usual : path;
  };
  Profile profile;
  profile.name = variable("AWS_PROFILE").empty() ? "default" : variable("AWS_PROFILE");
  profile.credentials_path = file("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  profile.credentials = files(profile.credentials_path).value_or("");
  profile.config = files(file("AWS_CONFIG_FILE", "config")).value_or("");

  AwsSettings settings;
  TRY(settings.credentials, find_credentials(profile, environment));
  const auto first_of = [&](std::initializer_list<const char*> names, const char* key) {
    for (const char* name : names) {
      if (std::string value = variable(name); !value.empty()) return value;
    }
    return profile.in_config(key);
  };
  settings.region = first_of({"AWS_REGION", "AWS_DEFAULT_REGION"}, "region");
  settings.endpoint = first_of({"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, "endpoint_url");
  settings.ca_bundle = first_of({"AWS_CA_BUNDLE"}, "ca_bundle");
  return settings;
}

core::Result<AwsSettings> read_aws_settings() {
  const LookUp environment = [](const std::string& name) -> std::optional<std::string> {
    const char* value = std::getenv(name.c_str());
    if (value == nullptr) return {};
    return value;
  };
  const LookUp files = [](const std::string& path) -> std::optional<std::string> {
    std::ifstream file(path, std::ios::binary);
    if (!file) return {};
    std::stringstream content;
    content << file.rdbuf();
    return content.str();
  };
  return read_aws_settings(environment, files);
}

}  // namespace adapters::s3
