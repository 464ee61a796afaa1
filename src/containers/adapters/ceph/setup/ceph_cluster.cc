#include "containers/adapters/ceph/setup/ceph_cluster.h"

#include <fmt/format.h>

#include "base/adapters/curl/curl_client.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_report.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"

namespace adapters {
namespace {

/// Outlasts an election with our timeouts, and an operator waits for it.
constexpr core::Time kReportTimeout = std::chrono::seconds(8);
constexpr core::Time kBucketTimeout = std::chrono::seconds(10);
/// Spreads the data evenly over about a dozen disks.
constexpr const char* kDataGroups = "64";

core::Result<std::string> read_ceph_maps() {
  return ceph_admin({"report", "--format=json"}, {}, kReportTimeout);
}

/// Ceph reuses IDs, so an OSD is looked up immediately before each change. Empty: it is gone.
core::Result<std::string> osd_name_of(const std::string& uuid) {
  TRY(const std::string maps, read_ceph_maps());
  TRY(const container::CephReport report, parse_ceph_report(maps, {}));
  const container::CephOsd* osd = find_osd(report, uuid);
  return osd == nullptr ? std::string() : fmt::format("osd.{}", osd->id);
}

core::Result<container::BucketKeys> create_s3_user(const std::string& name) {
  auto user = run_ceph_tool({"radosgw-admin", "user", "info", "--uid=" + name}, {}, kBucketTimeout);
  if (!user) {
    user = run_ceph_tool(
        {"radosgw-admin", "user", "create", "--uid=" + name, "--display-name=" + name}, {},
        kBucketTimeout);
  }
  if (!user) return tl::unexpected(user.error());
  const auto json = core::json_or_null<nlohmann::json>(*user);
  const nlohmann::json::json_pointer access("/keys/0/access_key");
  const nlohmann::json::json_pointer secret("/keys/0/secret_key");
  if (!json.contains(access) || !json.contains(secret) || !json[access].is_string() ||
      !json[secret].is_string()) {
    return core::fail(core::Errc::conflict, fmt::format("the S3 user {} has no key", name),
                      "create one with `radosgw-admin key create`");
  }
  return container::BucketKeys{json[access], json[secret]};
}

}  // namespace

core::Result<container::CephReport> read_ceph_report() {
  // The maps are read last, so that they show every failure that the statistics show.
  const auto statistics = ceph_admin({"pg", "dump", "--format=json"}, {}, kReportTimeout);
  TRY(const std::string maps, read_ceph_maps());
  return parse_ceph_report(maps, statistics.value_or(""));
}

core::Result<void> create_ceph_file_system() {
  return ceph_admin_each({{"osd", "pool", "create", "cephfs_metadata"},
                          {"osd", "pool", "create", "cephfs_data", kDataGroups},
                          {"fs", "new", kCephFileSystem, "cephfs_metadata", "cephfs_data"},
                          {"fs", "set", kCephFileSystem, "session_timeout", "30"}});
}

core::Result<std::string> create_drive_user() {
  return ceph_admin({"auth", "get-or-create", fmt::format("client.{}", kCephDriveUser), "mon",
                     "allow r, allow command \"osd blocklist\"", "mds", "allow rwps", "osd",
                     fmt::format("allow rw tag cephfs data={}", kCephFileSystem)});
}

core::Result<void> create_gateway_pools() {
  const char* pool = "default.rgw.buckets.data";
  TRY_VOID(ceph_admin_each({{"osd", "pool", "create", pool, kDataGroups},
                            {"osd", "pool", "application", "enable", pool, "rgw"}}));
  // The first command creates the zone, for which gateways that start together would race.
  TRY_VOID(run_ceph_tool({"radosgw-admin", "user", "list"}));
  return {};
}

core::Result<container::BucketKeys> create_ceph_bucket(const std::string& name) {
  TRY(container::BucketKeys keys, create_s3_user(name));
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
  if (response.status == 200) return keys;
  if (response.status == 0 || response.status >= 500) {
    return core::fail(core::Errc::unavailable,
                      "the S3 gateway does not respond yet: " + response.brief_problem);
  }
  return core::fail(
      core::Errc::conflict,
      fmt::format("the S3 gateway refused to create the bucket {}: {:.300}", name, response.body));
}

core::Result<void> drain_ceph_disk(const std::string& uuid) {
  TRY(const std::string osd, osd_name_of(uuid));
  if (osd.empty()) return {};
  return ceph_admin_each({{"osd", "crush", "reweight", osd, "0"}});
}

core::Result<void> purge_ceph_disk(const std::string& uuid) {
  TRY(const std::string osd, osd_name_of(uuid));
  if (osd.empty()) return {};
  return ceph_admin_each({{"osd", "stop", osd}, {"osd", "purge", osd, "--yes-i-really-mean-it"}});
}

core::Result<void> remove_ceph_host(const std::string& name) {
  // Without their keys, the daemons of a machine that nobody can reach cannot come back.
  TRY_VOID(ceph_admin_each({{"auth", "rm", "mds." + name},
                            {"auth", "rm", "mgr." + name},
                            {"mds", "fail", name},
                            {"mgr", "fail", name},
                            {"osd", "crush", "rm", name},
                            {"mon", "rm", name}}));
  return {};
}

}  // namespace adapters
