#include "streams/adapters/s3/credentials/source.h"

#include <fmt/format.h>

#include <optional>

#include "base/adapters/curl/curl_client.h"
#include "base/adapters/http/loopback.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"
#include "streams/adapters/s3/place.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;

/// Empty: this link of the chain is not configured.
using Choice = core::Result<std::optional<CredentialSource>>;

constexpr std::string_view kEcsHost = "169.254.170.2";
constexpr int kMaxMetadataTimeoutSec = 60;
constexpr int kMaxMetadataAttempts = 10;

Choice chosen(CredentialSource source) {
  return std::optional(std::move(source));
}

Choice not_configured() {
  return std::optional<CredentialSource>();
}

core::Result<CurlOrigin> check_url(const std::string& url, std::string_view setting) {
  if (const auto origin = curl_origin(url)) return *origin;
  return fail(Errc::invalid,
              fmt::format("{} must be an http:// or https:// URL without a user name", setting));
}

bool is_local_credential_host(const std::string& host) {
  return is_loopback_host(core::split_address(host).host) || host == kEcsHost ||
         host == "169.254.170.23" || host == "[fd00:ec2::23]";
}

std::string first_variable(const LookUp& environment, const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (std::string value = environment(name).value_or(""); !value.empty()) return value;
  }
  return {};
}

/// The links of the chain for one environment and profile.
class Chain {
 public:
  Chain(const LookUp& environment, const Profile& profile)
      : environment_(environment), profile_(profile) {}

  Choice environment_keys() const {
    if (profile_.is_explicit()) return not_configured();
    const Credentials keys{
        variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"),
        first_variable(environment_, {"AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"})};
    if (keys.access_key.empty() && keys.secret_key.empty()) return not_configured();
    if (keys.access_key.empty() || keys.secret_key.empty()) {
      return fail(Errc::invalid,
                  "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; S3 needs both");
    }
    return chosen(EnvironmentKeys{keys});
  }

  Choice web_identity() const {
    const auto identity = [this](const char* name, const char* key) {
      const std::string value = profile_.is_explicit() ? "" : variable(name);
      return value.empty() ? profile_.in_either(key) : value;
    };
    WebIdentity source;
    source.token_file = identity("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file");
    if (source.token_file.empty()) return not_configured();
    source.role_arn = identity("AWS_ROLE_ARN", "role_arn");
    if (source.role_arn.empty()) {
      return fail(Errc::invalid,
                  fmt::format("the web identity token file {} has no role: set AWS_ROLE_ARN, or "
                              "role_arn in profile {}",
                              source.token_file, profile_.name()));
    }
    source.session_name = identity("AWS_ROLE_SESSION_NAME", "role_session_name");
    if (source.session_name.empty()) source.session_name = "clouduler";
    TRY(source.sts_url, sts_url());
    TRY_VOID(check_url(source.sts_url, "the STS endpoint (AWS_ENDPOINT_URL_STS)"));
    source.ca_bundle = setting({"AWS_CA_BUNDLE"}, "ca_bundle");
    return chosen(source);
  }

  Choice profile_keys() const {
    bool is_partial = false;
    for (const auto read : {&Profile::in_credentials, &Profile::in_config}) {
      std::string token = (profile_.*read)("aws_session_token");
      if (token.empty()) token = (profile_.*read)("aws_security_token");
      const Credentials keys{(profile_.*read)("aws_access_key_id"),
                             (profile_.*read)("aws_secret_access_key"), token};
      if (!keys.access_key.empty() && !keys.secret_key.empty()) {
        return chosen(ProfileKeys{profile_.name(), keys});
      }
      is_partial = is_partial || !keys.access_key.empty() || !keys.secret_key.empty();
    }
    if (!is_partial) return not_configured();
    return fail(Errc::invalid, fmt::format("profile {} has only one of aws_access_key_id and "
                                           "aws_secret_access_key; S3 needs both",
                                           profile_.name()));
  }

  Choice process() const {
    TRY_VOID(check_role_is_supported());
    const std::string line = profile_.in_either("credential_process");
    if (line.empty()) return not_configured();
    auto command = split_command(line);
    if (command) return chosen(CredentialProcess{std::move(*command)});
    return fail(Errc::invalid, fmt::format("credential_process of profile {} is malformed: {}",
                                           profile_.name(), command.error().context));
  }

  /// Stops the chain before it reaches the identity of the container or the machine.
  Choice unusable_profile() const {
    for (const char* key : {"sso_start_url", "sso_session", "login_session"}) {
      if (!profile_.in_either(key).empty()) return unsupported(key);
    }
    if (!profile_.malformed().empty()) {
      return fail(Errc::invalid,
                  fmt::format("no credentials for S3: {} is neither a [section] nor a key = value "
                              "line in a section; correct or remove the line",
                              profile_.malformed()));
    }
    const bool is_named = profile_.is_explicit() || profile_.name() != "default";
    if (!is_named || profile_.exists()) return not_configured();
    return fail(Errc::invalid,
                fmt::format("no credentials for S3: profile {} is in neither {} nor {}, or the "
                            "files are not readable",
                            profile_.name(), profile_.credentials_path(), profile_.config_path()));
  }

  Choice container() const {
    ContainerEndpoint source{variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"),
                             variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                             variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                             setting({"AWS_CA_BUNDLE"}, "ca_bundle")};
    const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    if (!relative.empty()) {
      if (!relative.starts_with('/')) {
        return fail(Errc::invalid, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must start with /");
      }
      source.url = fmt::format("http://{}{}", kEcsHost, relative);
    }
    if (source.url.empty()) return not_configured();
    TRY(const CurlOrigin origin, check_url(source.url, "the container credentials URI"));
    if (origin.scheme == "https" || is_local_credential_host(origin.host)) return chosen(source);
    return fail(Errc::invalid,
                fmt::format("AWS_CONTAINER_CREDENTIALS_FULL_URI has the host {}; use https://, a "
                            "loopback address, or the address of the ECS or EKS agent",
                            origin.host));
  }

  core::Result<CredentialSource> instance_metadata() const {
    InstanceMetadata source;
    source.if_missing = fmt::format(
        "no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add profile {} "
        "to {}",
        profile_.name(), profile_.credentials_path());
    if (core::equal_without_case(variable("AWS_EC2_METADATA_DISABLED"), "true")) {
      return fail(Errc::invalid,
                  source.if_missing + ". AWS_EC2_METADATA_DISABLED turns instance metadata off");
    }
    TRY(source.url, metadata_url());
    TRY(const int seconds,
        count("AWS_METADATA_SERVICE_TIMEOUT", "metadata_service_timeout", kMaxMetadataTimeoutSec));
    source.timeout = std::chrono::seconds(seconds);
    TRY(source.attempts, count("AWS_METADATA_SERVICE_NUM_ATTEMPTS", "metadata_service_num_attempts",
                               kMaxMetadataAttempts));
    return CredentialSource(source);
  }

 private:
  std::string variable(const char* name) const { return environment_(name).value_or(""); }

  std::string setting(const std::vector<std::string>& variables, std::string_view key) const {
    return find_setting(environment_, profile_, variables, key);
  }

  core::Result<int> count(const char* name, const char* key, int maximum) const {
    const std::string text = setting({name}, key);
    const auto number = core::parse_number<int>(text.empty() ? "1" : text);
    if (number && *number >= 1 && *number <= maximum) return *number;
    return fail(Errc::invalid, fmt::format("{} ({}) is '{}'; use a whole number from 1 to {}", name,
                                           key, text, maximum));
  }

  std::unexpected<core::Error> unsupported(const char* key) const {
    return fail(Errc::invalid,
                fmt::format("S3 credentials from {0} of profile {1} are not supported; use another "
                            "profile with the line: credential_process = aws configure "
                            "export-credentials --profile {1} --format process",
                            key, profile_.name()));
  }

  /// In a profile with a role, credential_process gives the identity that assumes the role.
  core::Result<void> check_role_is_supported() const {
    for (const char* key : {"role_arn", "source_profile", "credential_source"}) {
      if (!profile_.in_either(key).empty()) return unsupported(key);
    }
    return {};
  }

  core::Result<std::string> sts_url() const {
    TRY(const std::string url,
        find_endpoint(environment_, profile_, "sts", "AWS_ENDPOINT_URL_STS"));
    // The variable also overrides a profile that a URL named, whose endpoint is meant for S3.
    const std::string own = variable("AWS_ENDPOINT_URL_STS");
    if (!url.empty()) return own.empty() ? url : own;
    const std::string region = setting({"AWS_REGION", "AWS_DEFAULT_REGION"}, "region");
    if (region.empty()) return "https://sts.amazonaws.com";
    return aws_endpoint("sts", region);
  }

  core::Result<std::string> metadata_url() const {
    std::string url =
        setting({"AWS_EC2_METADATA_SERVICE_ENDPOINT"}, "ec2_metadata_service_endpoint");
    if (!url.empty()) {
      TRY_VOID(check_url(url, "AWS_EC2_METADATA_SERVICE_ENDPOINT"));
      while (url.ends_with('/')) url.pop_back();
      return url;
    }
    const std::string mode =
        setting({"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"}, "ec2_metadata_service_endpoint_mode");
    if (mode.empty() || core::equal_without_case(mode, "IPv4")) return "http://169.254.169.254";
    if (core::equal_without_case(mode, "IPv6")) return "http://[fd00:ec2::254]";
    return fail(
        Errc::invalid,
        fmt::format("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE is '{}'; use IPv4 or IPv6", mode));
  }

  const LookUp& environment_;
  const Profile& profile_;
};

struct SourceName {
  std::string operator()(const EnvironmentKeys&) const { return "AWS_ACCESS_KEY_ID"; }
  std::string operator()(const WebIdentity& source) const {
    return "the web identity role " + source.role_arn;
  }
  std::string operator()(const ProfileKeys& source) const { return "profile " + source.profile; }
  std::string operator()(const CredentialProcess& source) const {
    return "credential_process " + source.command.front();
  }
  // The path of the URL is the secret that identifies an ECS task.
  std::string operator()(const ContainerEndpoint& source) const {
    return "the container endpoint at " + curl_origin(source.url).value_or(CurlOrigin()).host;
  }
  std::string operator()(const InstanceMetadata& source) const {
    return "instance metadata at " + source.url;
  }
};

}  // namespace

core::Result<CredentialSource> choose_source(const LookUp& environment, const Profile& profile) {
  const Chain chain(environment, profile);
  for (const auto link : {&Chain::environment_keys, &Chain::web_identity, &Chain::profile_keys,
                          &Chain::process, &Chain::unusable_profile, &Chain::container}) {
    TRY(auto source, (chain.*link)());
    if (source) return std::move(*source);
  }
  return chain.instance_metadata();
}

std::string describe(const CredentialSource& source) {
  return std::visit(SourceName(), source);
}

std::string find_setting(const LookUp& environment, const Profile& profile,
                         const std::vector<std::string>& variables, std::string_view key) {
  const std::string configured = profile.setting(key);
  const std::string value = first_variable(environment, variables);
  return value.empty() || (profile.is_explicit() && !configured.empty()) ? configured : value;
}

core::Result<std::string> find_endpoint(const LookUp& environment, const Profile& profile,
                                        std::string_view service, const std::string& variable) {
  const std::string is_ignored =
      find_setting(environment, profile, {"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"},
                   "ignore_configured_endpoint_urls");
  if (core::equal_without_case(is_ignored, "true")) return std::string();
  std::string value = first_variable(environment, {variable, "AWS_ENDPOINT_URL"});
  if (!value.empty() && !profile.is_explicit()) return value;
  TRY(const std::string configured, profile.endpoint(service));
  return configured.empty() ? value : configured;
}

core::Result<std::vector<std::string>> split_command(std::string_view line) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = '\0';
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote == '\0' && (c == ' ' || c == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!is_in_word) words.emplace_back();
    is_in_word = true;
    if (c == '\\' && quote != '\'') {
      if (++i == line.size()) return fail(Errc::invalid, "it ends with a backslash");
      if (quote == '"' && line[i] != '"' && line[i] != '\\') words.back() += c;
      words.back() += line[i];
    } else if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == quote) {
      quote = '\0';
    } else {
      words.back() += c;
    }
  }
  if (quote != '\0') return fail(Errc::invalid, "a quotation mark is not closed");
  if (words.empty() || words.front().empty()) return fail(Errc::invalid, "it names no program");
  return words;
}

}  // namespace adapters::s3
