#include "containers/model/storage/ceph_health.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "containers/model/storage/ceph_settings.h"
#include "containers/model/storage/disk_names.h"

namespace container {
namespace {

constexpr std::uint32_t kCephFullPercent = 95;
constexpr std::uint32_t kLastSpaceWarningPercent = 85;

/// Prefixes of the errors that affect neither the data nor access to it.
constexpr std::string_view kHarmlessChecks[] = {"MGR_MODULE_", "AUTH_INSECURE_", "DASHBOARD_",
                                                "TELEMETRY_", "DAEMON_OLD_VERSION"};

/// The checks with an effect that does not follow from their severity.
constexpr std::pair<std::string_view, CephCondition> kCheckEffects[] = {
    {"MDS_DAMAGE", CephCondition::unavailable},
    {"MDS_READ_ONLY", CephCondition::unavailable},
    {"OBJECT_UNFOUND", CephCondition::unavailable},
    {"POOL_FULL", CephCondition::unavailable}};

CephCondition effect_of(const CephCheck& check) {
  for (const auto& [code, effect] : kCheckEffects) {
    if (check.code == code) return effect;
  }
  const auto matches = [&check](std::string_view prefix) { return check.code.starts_with(prefix); };
  return !check.is_error || std::ranges::any_of(kHarmlessChecks, matches) ? CephCondition::healthy
                                                                          : CephCondition::degraded;
}

/// A check can only make the condition worse.
void assess_checks(const CephReport& report, CephHealth& health) {
  for (const CephCheck& check : report.checks) {
    const CephCondition effect = effect_of(check);
    if (!check.is_error && effect == CephCondition::healthy) continue;
    health.errors.push_back(check.code);
    health.warnings.push_back(
        fmt::format("Ceph reports the error {}{}; see `ceph health detail`", check.code,
                    effect == CephCondition::healthy ? ", which does not affect the data" : ""));
    if (effect <= health.condition) continue;
    health.condition = effect;
    health.summary = fmt::format("{}, because Ceph reports {}",
                                 effect == CephCondition::degraded
                                     ? "the storage may not survive another failure"
                                     : "some data cannot be read or written",
                                 check.code);
  }
  const auto stuck = std::ranges::find(report.inconsistent, InconsistentGroup::Need::review,
                                       &InconsistentGroup::need);
  if (stuck != report.inconsistent.end()) {
    health.warnings.push_back(
        fmt::format("the placement group {} cannot be repaired automatically; see \"Copies are "
                    "corrupt\" in docs/how-to/containers-own-storage.md",
                    stuck->id));
  }
  if (report.reconnect_timeout_sec.value_or(kSafeReconnectTimeoutSec) < kSafeReconnectTimeoutSec) {
    health.warnings.push_back(
        fmt::format("mds_reconnect_timeout is {} s, so the loss of a host can evict the kernel "
                    "mounts of healthy nodes; run `ceph config set mds mds_reconnect_timeout {}`",
                    *report.reconnect_timeout_sec, kSafeReconnectTimeoutSec));
  }
}

/// Names a setting with which the loss of any disk stops the storage. Empty: there is none.
std::string failover_obstacle(const CephReport& report) {
  if (report.keeps_osds_up) {
    return "the flag nodown keeps Ceph from noticing a dead disk; run `ceph osd unset nodown`, or "
           "`ceph osd unset-group nodown NAME` for an OSD or host";
  }
  if (report.strict_pools.empty()) return "";
  return fmt::format(
      "the Ceph pool {0} needs all its copies; run `ceph osd pool set {0} min_size 2`",
      report.strict_pools.front());
}

std::size_t count_others(const Words& names, const std::string& name) {
  return names.size() - static_cast<std::size_t>(std::ranges::count(names, name));
}

void assess_space(const CephReport& report, CephHealth& health) {
  std::set<std::string> hosts;
  std::uint64_t used = 0;
  std::uint64_t total = 0;
  double fullest = 0;
  for (const CephOsd& osd : report.osds) {
    if (osd.total_bytes == 0) continue;
    hosts.insert(osd.host);
    used += osd.used_bytes;
    total += osd.total_bytes;
    fullest = std::max(fullest,
                       static_cast<double>(osd.used_bytes) / static_cast<double>(osd.total_bytes));
  }
  if (hosts.empty()) return;
  const std::size_t copies = std::min(hosts.size(), kCephCopies);
  // With as many hosts as copies, the smallest host is the limit.
  std::map<std::string, std::uint64_t> host_bytes;
  for (const CephOsd& osd : report.osds) host_bytes[osd.host] += osd.total_bytes;
  std::uint64_t capacity = total / copies;
  for (const std::string& host : hosts) {
    if (hosts.size() == copies) capacity = std::min(capacity, host_bytes[host]);
  }
  health.capacity_bytes = capacity / 100 * kCephFullPercent;
  health.used_bytes = used / copies;
  health.fullest_percent = static_cast<std::uint32_t>(fullest * 100);
  for (const std::uint32_t limit :
       {kCephFullPercent, kLastSpaceWarningPercent, kFirstSpaceWarningPercent}) {
    if (health.fullest_percent < limit) continue;
    health.warnings.push_back(
        fmt::format("a storage disk is more than {} % full, and all writes stop at {} %{}; delete "
                    "data, or add disks with `clouduler storage add`",
                    limit, kCephFullPercent,
                    limit == kLastSpaceWarningPercent
                        ? "; kernel mounts already sync every write, which is slow"
                        : ""));
    break;
  }
}

/// With spare disks, the storage can be healthy although one has failed.
void warn_of_failed_disks(const CephRow& row, const CephReport& report, Words& warnings) {
  for (const auto& [node, member] : row.members) {
    for (const CephDisk& disk : member.disks) {
      if (disk.phase != CephPhase::active || is_up(report, disk)) continue;
      const bool is_host_up = std::ranges::count(report.quorum, ceph_name(node)) != 0;
      warnings.push_back(
          fmt::format("the disk {} of node {} is down{}", disk_name(&report, disk), node,
                      is_host_up ? "; if it has failed, run `clouduler storage replace`"
                                 : ", as is the node's monitor; check whether the machine is on"));
    }
  }
}

/// Returns the first reason why some host must not fail, or nothing.
std::string weakest_point(const CephRow& row, const CephReport& report) {
  for (const auto& [node, member] : row.members) {
    if (std::string why = why_host_is_needed(report, node); !why.empty()) return why;
  }
  return "";
}

void assess_condition(const CephRow& row, const CephReport& report, CephHealth& health) {
  const auto set = [&health](CephCondition condition, std::string summary) {
    health.condition = condition;
    health.summary = std::move(summary);
  };
  if (!report.has_statistics || report.groups.empty()) {
    return set(CephCondition::unknown,
               "no Ceph manager responds, so the number of copies is unknown");
  }
  const std::size_t copies = current_copies(report);
  health.copies = copies;
  if (report.is_paused) {
    return set(CephCondition::unavailable,
               "nothing can be read or written until you run `ceph osd unpause`");
  }
  if (!all_groups_are_active(report)) {
    return set(CephCondition::unavailable,
               "some data cannot be read or written until two of its disks are up and in sync");
  }
  if (report.active_metadata_server.empty()) {
    return set(CephCondition::unavailable,
               "files cannot be opened, because no metadata server is active");
  }
  if (report.is_full) {
    return set(CephCondition::unavailable,
               "a disk is full, so nothing can be written until you delete data or add disks");
  }
  if (!report.inconsistent.empty()) {
    return set(CephCondition::degraded,
               copies < kMinCephCopies ? "some copies are corrupt, so another failure can lose data"
                                       : "some data has a corrupt copy and only two good ones");
  }
  if (copies < kMinCephCopies) {
    return set(CephCondition::degraded,
               "some data has only one current copy, so another failure can lose it");
  }
  if (copies < kCephCopies) {
    return set(CephCondition::degraded,
               "some data has only two current copies; it survives another failure, but the "
               "storage then stops until a second copy is back");
  }
  if (const std::string obstacle = failover_obstacle(report); !obstacle.empty())
    return set(CephCondition::degraded, "the storage stops if any disk fails, because " + obstacle);
  if (const std::string weakness = weakest_point(row, report); !weakness.empty()) {
    return set(CephCondition::degraded,
               "all data has three copies and survives another failure, but the storage may then "
               "stop: " +
                   weakness);
  }
  set(CephCondition::healthy,
      "all data has three copies, and the storage keeps working if any one host fails");
}

}  // namespace

std::string ceph_name(const std::string& node) {
  // A metadata server's name cannot start with a digit, and `default` is the CRUSH map's root.
  const bool is_valid = !node.empty() && (node[0] < '0' || node[0] > '9') && node != "default";
  return is_valid ? node : "node-" + node;
}

bool is_up(const CephReport& report, const CephDisk& disk) {
  const CephOsd* osd = find_osd(report, disk.uuid);
  return osd != nullptr && osd->is_up;
}

bool all_groups_are_active(const CephReport& report) {
  return report.has_statistics && std::ranges::all_of(report.groups, &CephGroup::is_active);
}

OsdIds osds_on(const CephReport& report, const std::string& node) {
  OsdIds ids;
  for (const CephOsd& osd : report.osds) {
    if (osd.host == ceph_name(node)) ids.insert(osd.id);
  }
  return ids;
}

std::size_t current_copies(const CephReport& report, const OsdIds& without) {
  if (!report.has_statistics) return 0;
  std::size_t fewest = kCephCopies;
  for (const CephGroup& group : report.groups) {
    std::set<std::string> hosts;
    for (const CephOsd& osd : report.osds) {
      if (osd.is_up && osd.up_from <= group.epoch && !without.contains(osd.id) &&
          std::ranges::count(group.complete, osd.id) != 0) {
        hosts.insert(osd.host);
      }
    }
    fewest = std::min(fewest, hosts.size());
  }
  return fewest;
}

std::string why_disks_are_needed(const CephReport& report, const OsdIds& osds) {
  if (!report.has_statistics) return "no Ceph manager responds, so the copies cannot be counted";
  if (std::string obstacle = failover_obstacle(report); !obstacle.empty()) return obstacle;
  if (all_groups_are_active(report) && current_copies(report, osds) >= kMinCephCopies) return "";
  return std::string("some data would have fewer than two current copies") +
         (report.inconsistent.empty() ? "" : ", because corrupt copies do not count");
}

std::string why_daemon_is_needed(const CephReport& report, const std::string& node,
                                 CephDaemon daemon) {
  const std::string name = ceph_name(node);
  switch (daemon) {
    case CephDaemon::monitor:
      if (2 * count_others(report.quorum, name) > report.monitors.size()) return "";
      return fmt::format("Ceph's monitors would have no majority without node {}", node);
    case CephDaemon::disks: return why_disks_are_needed(report, osds_on(report, node));
    case CephDaemon::metadata_server:
      if (report.active_metadata_server.empty()) return "no metadata server is active";
      if (report.active_metadata_server != name) return "";
      if (count_others(report.standby_metadata_servers, name) != 0) return "";
      return fmt::format("no metadata server could take over from node {}", node);
    case CephDaemon::manager:
    case CephDaemon::gateway: return "";
  }
  return "";
}

std::string why_host_is_needed(const CephReport& report, const std::string& node) {
  for (const CephDaemon daemon :
       {CephDaemon::disks, CephDaemon::monitor, CephDaemon::metadata_server}) {
    if (std::string why = why_daemon_is_needed(report, node, daemon); !why.empty()) return why;
  }
  return "";
}

std::string why_monitor_stays(const CephReport& report, const std::string& node) {
  const std::string name = ceph_name(node);
  const std::size_t others = count_others(report.monitors, name);
  if (others == report.monitors.size() || 2 * count_others(report.quorum, name) > others) return "";
  return "the other monitors would have no majority";
}

const char* name_of(CephCondition condition) {
  switch (condition) {
    case CephCondition::healthy: return "healthy";
    case CephCondition::degraded: return "degraded";
    case CephCondition::unavailable: return "unavailable";
    case CephCondition::unknown: break;
  }
  return "unknown";
}

CephHealth assess(const CephRow& row, const CephReport* report) {
  CephHealth health{.summary =
                        "Ceph's monitors do not respond; the storage stops unless most of its "
                        "hosts are up and connected"};
  if (report != nullptr) {
    assess_condition(row, *report, health);
    assess_checks(*report, health);
    assess_space(*report, health);
    warn_of_failed_disks(row, *report, health.warnings);
    if (report->is_rebuilding && report->object_copies != 0) {
      const std::uint64_t left = std::min(report->copies_to_rebuild, report->object_copies);
      // The work is measured against one copy of everything, which is what a host holds.
      const std::uint64_t whole = std::max(left, report->object_copies / kCephCopies);
      health.rebuilt_percent =
          static_cast<std::uint32_t>((whole - left) * 100 / std::max<std::uint64_t>(whole, 1));
    }
    for (const std::string& pool : report->unsafe_pools) {
      health.warnings.push_back(
          fmt::format("the Ceph pool {0} can lose acknowledged writes; run `ceph osd pool set {0} "
                      "size 3` and `ceph osd pool set {0} min_size 2`",
                      pool));
    }
  }
  if (health.condition != CephCondition::healthy) {
    health.warnings.insert(
        health.warnings.begin(),
        fmt::format("the storage is {}: {}; see `clouduler storage status`",
                    health.condition == CephCondition::unknown ? "in an unknown state"
                                                               : name_of(health.condition),
                    health.summary));
  }
  return health;
}

}  // namespace container
