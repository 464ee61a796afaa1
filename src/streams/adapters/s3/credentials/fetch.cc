#include "streams/adapters/s3/credentials/fetch.h"

#include <fmt/format.h>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/percent.h"
#include "streams/adapters/s3/credentials/blocking_io.h"

namespace adapters::s3 {
namespace {

using core::Errc;
using core::fail;
using Fetched = core::Result<IssuedCredentials>;

constexpr std::chrono::seconds kProcessTimeout{30};
constexpr std::chrono::seconds kStsTimeout{10};
constexpr std::chrono::seconds kContainerTimeout{2};  // As in the AWS SDKs.
constexpr int kServiceAttempts = 3;

core::Result<std::string> read_token(const std::string& path) {
  const auto content = read_aws_file(path);
  std::string token(core::trimmed(content.value_or(""), " \t\r\n"));
  if (!token.empty()) return token;
  return fail(Errc::unavailable,
              fmt::format("the token file {} is missing, empty, unreadable or too large", path));
}

core::Result<void> add_token_header(CurlRequest& request, const char* name,
                                    const std::string& token) {
  request.headers.emplace_back(name, token);
  if (!core::has_controls(token)) return {};
  return fail(Errc::unavailable, fmt::format("the {} value has a control character", name));
}

struct Fetcher {
  const std::atomic<bool>& cancel;

  Fetched operator()(const EnvironmentKeys& source) const {
    return IssuedCredentials{source.credentials, std::nullopt};
  }

  Fetched operator()(const ProfileKeys& source) const {
    return IssuedCredentials{source.credentials, std::nullopt};
  }

  Fetched operator()(const CredentialProcess& source) const {
    TRY(const std::string output, run_credential_program(source.command, kProcessTimeout, cancel));
    return parse_process_output(output);
  }

  Fetched operator()(const WebIdentity& source) const {
    TRY(const std::string token, read_token(source.token_file));
    CurlRequest request;
    request.method = "POST";
    request.url = source.sts_url;
    request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
    request.body.emplace_back(canonical_query({{"Action", "AssumeRoleWithWebIdentity"},
                                               {"Version", "2011-06-15"},
                                               {"RoleArn", source.role_arn},
                                               {"RoleSessionName", source.session_name},
                                               {"WebIdentityToken", token}}));
    request.timeout = kStsTimeout;
    request.may_use_proxy = true;
    request.ca_bundle = source.ca_bundle;
    const auto response = send_credential_request(request, kServiceAttempts, cancel);
    if (response && response->status == 200) return parse_sts_credentials(response->body);
    // The message of an STS error is left out, because it may quote the token.
    const std::string reason = response ? fmt::format("HTTP status {} {}", response->status,
                                                      parse_sts_error_code(response->body))
                                        : response.error().context;
    return fail(Errc::unavailable, fmt::format("{}: {}", source.sts_url, core::trimmed(reason)));
  }

  Fetched operator()(const ContainerEndpoint& source) const {
    CurlRequest request;
    request.url = source.url;
    request.headers.emplace_back("Accept", "application/json");
    request.timeout = kContainerTimeout;
    request.ca_bundle = source.ca_bundle;
    std::string token = source.token;
    if (!source.token_file.empty()) {
      TRY(token, read_token(source.token_file));
    }
    if (!token.empty()) {
      TRY_VOID(add_token_header(request, "Authorization", token));
    }
    TRY(const std::string body, body_of(request, kServiceAttempts, "the request"));
    return parse_role_credentials(body);
  }

  /// IMDSv2 only: without a session token, nothing else is requested.
  Fetched operator()(const InstanceMetadata& source) const {
    CurlRequest request;
    request.timeout = source.timeout;
    request.method = "PUT";
    request.url = source.url + "/latest/api/token";
    request.headers.emplace_back("X-aws-ec2-metadata-token-ttl-seconds", "21600");
    TRY(const std::string token,
        body_of(request, source.attempts, "the request for an IMDSv2 token"));
    request.headers.clear();
    TRY_VOID(add_token_header(request, "X-aws-ec2-metadata-token", token));
    request.method = "GET";
    request.url = source.url + "/latest/meta-data/iam/security-credentials/";
    TRY(const std::string roles,
        body_of(request, source.attempts, "the request for the instance's IAM role"));
    request.url += core::percent_encode(roles.substr(0, roles.find_first_of("\r\n")), "+=,@");
    TRY(const std::string body,
        body_of(request, source.attempts, "the request for the role's credentials"));
    return parse_role_credentials(body);
  }

  core::Result<std::string> body_of(const CurlRequest& request, int attempts,
                                    std::string_view step) const {
    const auto response = send_credential_request(request, attempts, cancel);
    if (!response) {
      return fail(Errc::unavailable, fmt::format("{} failed: {}", step, response.error().context));
    }
    std::string body(core::trimmed(response->body, " \t\r\n"));
    if (response->status == 200 && !body.empty()) return body;
    return fail(Errc::unavailable, fmt::format("{} got HTTP status {}{}", step, response->status,
                                               response->status == 200 ? " without a body" : ""));
  }
};

}  // namespace

Fetched fetch_credentials(const CredentialSource& source, const std::atomic<bool>& cancel) {
  Fetched fetched = std::visit(Fetcher{cancel}, source);
  if (fetched) return fetched;
  const std::string reason = fmt::format("{}: {}", describe(source), fetched.error().context);
  if (const auto* instance = std::get_if<InstanceMetadata>(&source)) {
    return fail(Errc::invalid, fmt::format("{} ({})", instance->if_missing, reason));
  }
  return fail(Errc::unavailable, "cannot get S3 credentials from " + reason);
}

}  // namespace adapters::s3
