#include "containers/adapters/ceph/setup/ceph_bucket.h"

#include <fmt/format.h>

#include "base/adapters/curl/curl_client.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"

namespace adapters {
namespace {

constexpr core::Time kBucketTimeout = std::chrono::seconds(10);
/// A gateway that rejects this many keys has another problem.
constexpr std::size_t kMaxBucketKeys = 8;

/// Runs a command of radosgw-admin that prints the user, and returns the user's keys.
core::Result<std::vector<container::BucketKeys>> s3_user_command(const std::string& name,
                                                                 container::Words words) {
  words.insert(words.begin(), {"radosgw-admin", "--uid=" + name});
  TRY(const std::string text, run_ceph_tool(std::move(words)));
  TRY(const auto user, core::read_json<nlohmann::json>(text));
  std::vector<container::BucketKeys> keys;
  try {
    for (const auto& key : user.at("keys"))
      keys.push_back({key.at("access_key"), key.at("secret_key")});
  } catch (const nlohmann::json::exception& error) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("the S3 user {} has an unsupported format: {}", name, error.what()));
  }
  return keys;
}

/// False: the gateway does not know the key.
core::Result<bool> put_bucket(const std::string& name, const container::BucketKeys& keys) {
  CurlRequest request;
  request.method = "PUT";
  request.url = fmt::format("http://127.0.0.1:{}/{}", container::kCephGatewayPort, name);
  request.headers = {
      // The SHA-256 of an empty body.
      {"x-amz-content-sha256", "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"}};
  request.s3_login = keys.access_key + ":" + keys.secret_key;
  request.max_response_bytes = 4096;
  request.timeout = kBucketTimeout;
  TRY(const CurlResponse response, send_blocking(std::move(request)));
  if (response.status == 200) return true;
  if (response.body.find("<Code>InvalidAccessKeyId<") != std::string::npos) return false;
  if (response.status == 0 || response.status >= 500) {
    return core::fail(core::Errc::unavailable,
                      "the S3 gateway does not respond yet: " + response.brief_problem);
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("the S3 gateway refused to create the bucket {}: {:.300}", name, response.body));
}

}  // namespace

core::Result<container::BucketKeys> create_ceph_bucket(const std::string& name) {
  auto keys = s3_user_command(name, {"user", "info"});
  if (!keys) keys = s3_user_command(name, {"user", "create", "--display-name=" + name});
  if (!keys) return std::unexpected(keys.error());
  for (const container::BucketKeys& key : *keys) {
    TRY(const bool is_known, put_bucket(name, key));
    if (is_known) return key;
  }
  if (keys->size() >= kMaxBucketKeys) {
    return core::fail(core::Errc::conflict,
                      fmt::format("the S3 gateway rejects all keys of the user {}", name),
                      "see its log in /var/log/ceph");
  }
  // An interrupted command leaves a key that is not in the gateway's index. No key is removed,
  // because the gateway also rejects a valid one while it cannot read the index.
  TRY_VOID(s3_user_command(name,
                           {"key", "create", "--key-type=s3", "--gen-access-key", "--gen-secret"}));
  return core::fail(
      core::Errc::unavailable,
      fmt::format("the S3 user {} had no working key, and has received a new one", name));
}

}  // namespace adapters
