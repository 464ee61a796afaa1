#include "containers/adapters/ceph/setup/ceph_cluster.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "base/adapters/process/process.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_report.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"

namespace adapters {
namespace {

/// Outlasts an election with our timeouts, and an operator waits for it.
constexpr core::Time kReportTimeout = std::chrono::seconds(8);
constexpr core::Time kDetailTimeout = std::chrono::seconds(3);
/// The key in the monitors' store that has the settings which Clouduler applied last.
constexpr const char* kAppliedSettingsKey = "clouduler/settings";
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

core::Result<std::string> read_scrub_details(const std::string& group) {
  TRY(const ProgramResult result,
      run_program({"rados", "list-inconsistent-obj", group, "--format=json"},
                  tool_options(kDetailTimeout)));
  if (result.succeeded()) return result.output;
  if (result.error_line.starts_with("No scrub information")) return "";
  return std::unexpected(result.error());
}

core::Result<nlohmann::json> ceph_json(container::Words words) {
  words.emplace_back("--format=json");
  TRY(const std::string text, ceph_admin(std::move(words), {}, 3 * kReportTimeout));
  return core::read_json<nlohmann::json>(text);
}

}  // namespace

core::Result<container::CephReport> read_ceph_report(container::ReportScope scope) {
  if (scope == container::ReportScope::maps) {
    TRY(const std::string maps, read_ceph_maps());
    return parse_ceph_report(maps, {});
  }
  // The maps are read last, so that they show every failure that the statistics show.
  const auto statistics = ceph_admin({"pg", "dump", "--format=json"}, {}, kReportTimeout);
  TRY(const std::string maps, read_ceph_maps());
  TRY(auto report, parse_ceph_report(maps, statistics.value_or(""), read_scrub_details));
  const std::string timeout =
      ceph_admin({"config", "get", "mds", "mds_reconnect_timeout"}, {}, kDetailTimeout)
          .value_or("");
  report.reconnect_timeout_sec =
      core::parse_number<std::uint32_t>(timeout.substr(0, timeout.find_first_of(".\n")));
  return report;
}

core::Result<void> update_ceph_settings(const container::Texts& wanted) {
  std::optional<container::Texts> applied;
  container::Texts current;
  try {
    TRY(const auto keys, ceph_json({"config-key", "dump", kAppliedSettingsKey}));
    if (keys.contains(kAppliedSettingsKey)) {
      applied = core::json_or_null<nlohmann::json>(keys[kAppliedSettingsKey].get<std::string>())
                    .get<container::Texts>();
    }
    if (applied == wanted) return {};
    TRY(const auto options, ceph_json({"config", "dump"}));
    for (const auto& option : options) {
      if (option.at("section") == "global" && option.value("mask", "").empty())
        current[option.at("name")] = option.at("value");
    }
  } catch (const nlohmann::json::exception& error) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("Ceph's settings have an unsupported format: {}", error.what()));
  }
  for (const auto& [name, value] : container::settings_to_change(wanted, applied, current)) {
    TRY_VOID(ceph_admin({"config", "set", "global", name, value}));
    spdlog::info("changed Ceph's option {} from {} to {}", name,
                 current.contains(name) ? current.at(name) : "its default", value);
  }
  TRY_VOID(ceph_admin({"config-key", "set", kAppliedSettingsKey, "-i", "-"},
                      nlohmann::json(wanted).dump()));
  return {};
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

core::Result<std::string> create_client_pool(const std::string& name) {
  TRY_VOID(ceph_admin_each({{"osd", "pool", "create", name},
                            {"osd", "pool", "application", "enable", name, "clouduler"}}));
  TRY(const std::string key,
      ceph_admin({"auth", "get-or-create-key", "client." + name, "mon",
                  "profile simple-rados-client", "osd", "allow rw pool=" + name}));
  return std::string(core::trimmed(key, " \n"));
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
