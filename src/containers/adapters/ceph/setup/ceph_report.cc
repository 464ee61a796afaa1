#include "containers/adapters/ceph/setup/ceph_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"

namespace adapters {
namespace {

using CephJson = nlohmann::json;
using container::CephReport;

/// Each takes a program. The copies of the other inconsistent groups do not count.
constexpr std::size_t kMaxExaminedGroups = 4;

/// Errors that identify a bad copy by themselves. BlueStore returns a read error if a checksum is
/// wrong, and `_info` compares with the checksum or size that was stored at the write.
constexpr std::string_view kDecisiveErrors[] = {"read_error",
                                                "stat_error",
                                                "missing",
                                                "data_digest_mismatch_info",
                                                "omap_digest_mismatch_info",
                                                "size_mismatch_info",
                                                "obj_size_info_mismatch"};

void read_osds(const CephJson& json, CephReport& report) {
  for (const CephJson& one : json.at("osdmap").at("osds")) {
    report.osds.push_back({.id = one.at("osd"),
                           .uuid = one.at("uuid"),
                           .host = {},
                           .is_up = one.at("up") == 1,
                           .up_from = one.at("up_from")});
  }
  for (const CephJson& bucket : json.at("crushmap").at("buckets")) {
    const std::string name = bucket.at("name");
    // Each device class has a copy of the tree, with names such as `a~ssd`.
    if (bucket.at("type_name") != "host" || name.find('~') != std::string::npos) continue;
    for (const CephJson& item : bucket.at("items")) {
      for (container::CephOsd& osd : report.osds) {
        if (item.at("id") != osd.id) continue;
        osd.host = name;
        osd.has_weight = item.at("weight") != 0;
      }
    }
  }
  for (const CephJson& pool : json.at("osdmap").at("pools")) {
    if (pool.at("size") < container::kCephCopies ||
        pool.at("min_size") < container::kMinCephCopies) {
      report.unsafe_pools.push_back(pool.at("pool_name"));
    } else if (pool.at("min_size") >= pool.at("size")) {
      report.strict_pools.push_back(pool.at("pool_name"));
    }
  }
  // The check lists the flags of single OSDs and hosts.
  const std::string flags = json.at("osdmap").value("flags", "");
  const std::string others = json.at("health").at("checks").value("OSD_FLAGS", CephJson()).dump();
  report.is_paused = flags.find("pause") != std::string::npos;
  report.keeps_osds_up = (flags + others).find("nodown") != std::string::npos;
}

void read_daemons(const CephJson& json, CephReport& report) {
  const CephJson& quorum = json.at("quorum");
  for (const CephJson& monitor : json.at("monmap").at("mons")) {
    report.monitors.push_back(monitor.at("name"));
    if (std::find(quorum.begin(), quorum.end(), monitor.at("rank")) != quorum.end()) {
      report.quorum.push_back(monitor.at("name"));
    }
  }
  for (const CephJson& server : json.at("fsmap").at("standbys")) {
    report.standby_metadata_servers.push_back(server.at("name"));
  }
  for (const CephJson& file_system : json.at("fsmap").at("filesystems")) {
    for (const CephJson& server : file_system.at("mdsmap").at("info")) {
      if (server.at("state") == "up:standby-replay") {
        report.standby_metadata_servers.push_back(server.at("name"));
      } else if (server.at("state") == "up:active" && !server.contains("laggy_since")) {
        report.active_metadata_server = server.at("name");
      }
    }
    constexpr unsigned kNotJoinable = 1;  // No standby takes over.
    if ((file_system.at("mdsmap").value("flags", 0U) & kNotJoinable) != 0)
      report.standby_metadata_servers.clear();
  }
  report.is_full = json.at("health").at("checks").contains("OSD_FULL");
  for (const auto& [code, check] : json.at("health").at("checks").items()) {
    const std::string severity = check.at("severity");
    report.checks.push_back({code, severity != "HEALTH_WARN" && severity != "HEALTH_OK"});
    report.health.push_back(check.at("summary").at("message"));
  }
}

/// Removes the OSDs with a bad copy from `good`. Returns false unless checksums identify a good
/// copy of each object.
bool drop_corrupt_copies(const CephJson& details, std::vector<std::uint32_t>& good) {
  for (const CephJson& object : details.at("inconsistents")) {
    std::vector<CephJson> intact;
    for (CephJson copy : object.at("shards")) {
      for (const CephJson& error : copy.at("errors")) {
        if (std::ranges::count(kDecisiveErrors, error.get<std::string>()) == 0) return false;
        std::erase(good, copy.at("osd").get<std::uint32_t>());
      }
      for (const char* name : {"osd", "primary"}) copy.erase(name);
      if (copy.at("errors").empty()) intact.push_back(std::move(copy));
    }
    const auto differs = [&intact](const CephJson& copy) { return copy != intact.front(); };
    if (intact.empty() || intact.size() == object.at("shards").size() ||
        std::ranges::any_of(intact, differs))
      return false;
  }
  return !details.at("inconsistents").empty();
}

void examine_group(const CephJson& json, const ReadScrubDetails& read, CephReport& report) {
  using Need = container::InconsistentGroup::Need;
  const std::string states = json.at("state");
  const auto is = [&](const char* state) { return states.find(state) != std::string::npos; };
  if (!is("inconsistent") && !is("failed_repair")) return;
  container::InconsistentGroup group{json.at("pgid")};
  std::vector<std::uint32_t>& good = report.groups.back().complete;
  if (read && report.inconsistent.size() < kMaxExaminedGroups && !is("scrubbing")) {
    const auto details = read(group.id);
    if (details && details->empty()) {
      group.need = Need::scrub;
    } else if (details) {
      group.need = drop_corrupt_copies(core::json_or_null<CephJson>(*details), good) ? Need::repair
                                                                                     : Need::review;
    }
  }
  if (group.need != Need::repair) good.clear();
  if (is("failed_repair") && !is("scrubbing")) {
    group.need = Need::review;
  } else if (!is("clean") || is("repair")) {
    group.need = Need::wait;
  }
  report.inconsistent.push_back(std::move(group));
}

/// Counts copies as `ceph osd ok-to-stop` does.
container::CephGroup read_group(const CephJson& json, CephReport& report) {
  const std::string states = "+" + json.at("state").get<std::string>() + "+";
  const auto is = [&](const char* state) { return states.find(state) != std::string::npos; };
  // Early releases of Ceph 16 print the epoch as text.
  const CephJson& epoch = json.at("reported_epoch");
  container::CephGroup group{
      .is_active = is("+active+") && !is("+stale+"),
      .epoch = epoch.is_string()
                   ? core::parse_number<std::uint64_t>(epoch.get<std::string>()).value_or(0)
                   : epoch.get<std::uint64_t>(),
      .acting = json.at("acting"),
      .complete = {}};
  if (group.is_active && !is("+degraded+")) group.complete = group.acting;
  if (group.is_active && is("+degraded+")) {
    for (const CephJson& osd : json.at("avail_no_missing")) {
      const auto id = core::parse_number<std::uint32_t>(osd.get<std::string>());
      if (id) group.complete.push_back(*id);
    }
  }
  report.is_rebuilding = report.is_rebuilding || is("recover") || is("backfill");
  return group;
}

void read_statistics(const CephJson& json, const ReadScrubDetails& details, CephReport& report) {
  const CephJson& map = json.at("pg_map");
  report.has_statistics = json.at("pg_ready");
  for (const CephJson& group : map.at("pg_stats")) {
    report.groups.push_back(read_group(group, report));
    examine_group(group, details, report);
  }
  const CephJson& sum = map.at("pg_stats_sum").at("stat_sum");
  const auto count = [&](const char* name) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, sum.at(name).get<std::int64_t>()));
  };
  report.object_copies = count("num_object_copies");
  report.copies_to_rebuild = count("num_objects_degraded") + count("num_objects_misplaced");
  for (const CephJson& one : map.at("osd_stats")) {
    for (container::CephOsd& osd : report.osds) {
      if (one.at("osd") != osd.id || !osd.is_up) continue;
      osd.total_bytes = one.at("statfs").at("total");
      osd.used_bytes = osd.total_bytes - one.at("statfs").at("available").get<std::uint64_t>();
    }
  }
}

}  // namespace

core::Result<CephReport> parse_ceph_report(std::string_view report, std::string_view statistics,
                                           const ReadScrubDetails& details) {
  CephReport parsed;
  TRY(const CephJson maps, core::read_json<CephJson>(report));
  try {
    read_osds(maps, parsed);
    read_daemons(maps, parsed);
    if (statistics.empty()) return parsed;
    TRY(const CephJson groups, core::read_json<CephJson>(statistics));
    read_statistics(groups, details, parsed);
  } catch (const CephJson::exception& error) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("Ceph's report has an unsupported format: {}", error.what()));
  }
  return parsed;
}

}  // namespace adapters
