#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "containers/model/storage/ceph_facts.h"
#include "containers/model/storage/ceph_row.h"

namespace container {

/// The name of a node's daemons and of its host in the CRUSH map.
std::string ceph_name(const std::string& node);

bool is_up(const CephReport& report, const CephDisk& disk);

/// False if the report has no statistics.
bool all_groups_are_active(const CephReport& report);

using OsdIds = std::set<std::uint32_t>;
OsdIds osds_on(const CephReport& report, const std::string& node);

/// The number of hosts that have a current copy of the worst placement group, not counting the
/// OSDs `without`. A copy counts only if its OSD is up and the statistics are newer than its start.
std::size_t current_copies(const CephReport& report, const OsdIds& without = {});

// Why the storage needs these parts now. Empty: it works without them.
std::string why_disks_are_needed(const CephReport& report, const OsdIds& osds);
std::string why_daemon_is_needed(const CephReport& report, const std::string& node,
                                 CephDaemon daemon);
std::string why_host_is_needed(const CephReport& report, const std::string& node);
/// Why the node's monitor cannot leave the monitor map now. Empty: it can.
std::string why_monitor_stays(const CephReport& report, const std::string& node);

enum class CephCondition : std::uint8_t {
  healthy,      // The storage keeps working if any one host fails.
  degraded,     // It works, but may stop at the next failure.
  unavailable,  // Some data cannot be read or written.
  unknown,
};
const char* name_of(CephCondition condition);

/// The share of the fullest disk at which warnings begin. Ceph stops all writes at 95 %.
inline constexpr std::uint32_t kFirstSpaceWarningPercent = 70;

struct CephHealth {
  CephCondition condition = CephCondition::unknown;
  std::string summary;
  std::optional<std::size_t> copies = {};
  std::optional<std::uint32_t> rebuilt_percent = {};  // Set during a rebuild.
  std::uint32_t fullest_percent = 0;
  /// With all copies, up to the point at which the fullest disk stops the writes.
  std::uint64_t capacity_bytes = 0;
  std::uint64_t used_bytes = 0;
  /// They have no figures that change often, so that they can be stored in the command log.
  Words warnings = {};
  Words errors = {};  // The codes of Ceph's errors, and of its warnings that affect the data.
};

/// `report` is null if Ceph does not respond.
CephHealth assess(const CephRow& row, const CephReport* report);

}  // namespace container
