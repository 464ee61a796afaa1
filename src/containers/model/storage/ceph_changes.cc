#include "containers/model/storage/ceph_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/core/encoding/size_unit.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/model/storage/disk_names.h"
#include "containers/model/storage/host_checks.h"

namespace container {
namespace {

/// Ceph does not rebuild onto a disk that is 90 % full.
constexpr std::uint64_t kMaxPercentAfterRemoval = 85;

std::unexpected<core::Error> refuse_change(const std::string& why) {
  return core::fail(core::Errc::conflict, why);
}

std::string new_uuid(core::Random& random) {
  const auto bits = [&random](unsigned count) { return random.below(std::uint64_t{1} << count); };
  // Braces fix the order of evaluation, which a simulation needs.
  const std::uint64_t parts[] = {bits(32), bits(16), bits(12), bits(12), bits(48)};
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:012x}", parts[0], parts[1], parts[2],
                     parts[3], parts[4]);
}

bool is_lasting(const CephDisk& disk) {
  return disk.phase != CephPhase::removing;
}

/// The member's disk on this device. Null if there is none, or the device has been exchanged.
const CephDisk* disk_on(const CephMember& member, const DeviceFacts& facts) {
  const auto found = std::ranges::find_if(member.disks, [&](const CephDisk& disk) {
    return is_lasting(disk) && (disk.uuid == facts.osd_uuid ||
                                (disk.phase == CephPhase::adding && disk.path == facts.path));
  });
  return found == member.disks.end() ? nullptr : &*found;
}

/// Adds the disk to the change, or returns the problem.
std::string add_disk_to(CephChange& change, const NewDisk& disk, const HostSurvey& survey,
                        core::Random& random) {
  const CephMember fresh{.address = survey.setup.address};
  CephMember& member = change.row.members.try_emplace(disk.node, fresh).first->second;
  const bool is_same_machine =
      member.address == fresh.address &&
      (member.phase == CephPhase::adding || survey.setup.monitor == ceph_name(disk.node));
  if (member.phase == CephPhase::removing) return "it is still being removed from the storage";
  if (!is_same_machine) {
    return fmt::format(
        "the storage has another machine of that name; run `clouduler storage remove {}` first",
        disk.node);
  }
  const DeviceFacts& facts = survey.devices.at(disk.device);
  if (facts.problem.empty() && disk_on(member, facts) != nullptr) return "";
  // Only a new row takes over OSDs. Otherwise the label is that of a removed OSD.
  const bool is_taken_over = change.row.stage == CephStage::planned &&
                             std::ranges::count(survey.setup.disks, facts.osd_uuid) != 0;
  const std::string uuid = is_taken_over ? facts.osd_uuid : new_uuid(random);
  if (auto problem = device_problem(disk.device, facts, uuid); !problem.empty()) return problem;
  if (member.disks.size() >= kMaxDisksPerHost) {
    return fmt::format("a host can have at most {} disks", kMaxDisksPerHost);
  }
  member.disks.push_back({.uuid = uuid, .device = disk.device, .path = facts.path});
  change.plan.push_back(fmt::format("node {}: {} {} ({}{})", disk.node,
                                    is_taken_over ? "keep the data on" : "format", disk.device,
                                    core::size_text(facts.bytes),
                                    facts.path == disk.device ? "" : ", " + facts.path));
  if (facts.is_file) {
    change.warnings.push_back(
        fmt::format("node {}: {} is a file, which suits only a trial", disk.node, disk.device));
  }
  return "";
}

/// A new host must match the others. Existing hosts may differ, as during an upgrade.
std::string version_problem(const CephRow& row, const HostSurveys& surveys) {
  if (std::ranges::all_of(surveys,
                          [&](const auto& one) { return row.members.contains(one.first); }))
    return "";
  std::set<std::uint32_t> versions;
  std::set<bool> key_types;
  Words nodes;
  for (const auto& [node, survey] : surveys) {
    if (survey.ceph_major == 0) continue;
    versions.insert(survey.ceph_major);
    if (survey.inventory) key_types.insert(survey.inventory->has_aes256k);
    nodes.push_back(
        fmt::format("{} has {}{}", node, survey.ceph_major,
                    survey.inventory && survey.inventory->has_aes256k ? " with aes256k keys" : ""));
  }
  if (versions.size() <= 1 && key_types.size() <= 1) return "";
  return fmt::format("the nodes have Ceph {} ({}); install the same version on all",
                     fmt::join(versions, " and "), fmt::join(nodes, ", "));
}

core::Result<CephChange> add_disks(const CephRow& row, const std::vector<NewDisk>& disks,
                                   const HostSurveys& surveys, core::Random& random) {
  CephChange change{.row = row};
  Words problems;
  std::set<std::string> changed;
  for (const NewDisk& disk : disks) {
    const std::size_t steps = change.plan.size();
    const std::string problem = add_disk_to(change, disk, surveys.at(disk.node), random);
    if (!problem.empty()) problems.push_back(fmt::format("node {}: {}", disk.node, problem));
    if (!problem.empty() || change.plan.size() != steps) changed.insert(disk.node);
  }
  for (const std::string& node : changed) {
    const CephMember& member = change.row.members.at(node);
    const auto count = static_cast<std::size_t>(std::ranges::count_if(member.disks, is_lasting));
    const auto found = check_ceph_host(surveys.at(node), row.fsid, std::max<std::size_t>(count, 1));
    for (const auto& one : found.problems)
      problems.push_back(fmt::format("node {}: {}", node, one));
    for (const auto& one : found.warnings) {
      change.warnings.push_back(fmt::format("node {}: {}", node, one));
    }
    if (row.members.contains(node)) continue;
    change.plan.push_back(fmt::format(
        "node {}: run a Ceph monitor, manager and metadata server on {}", node, member.address));
  }
  if (std::string problem = version_problem(row, surveys); !problem.empty())
    problems.push_back(std::move(problem));
  if (change.row.members.size() > kMaxCephHosts) {
    problems.push_back(fmt::format("the storage can have at most {} hosts", kMaxCephHosts));
  }
  if (!problems.empty()) return refuse_change(fmt::to_string(fmt::join(problems, "\n")));
  change.event = fmt::format("an operator added disks of node {}", fmt::join(changed, ", "));
  return change;
}

/// Continues the Ceph cluster that the machines have recorded, if there is one.
core::Result<CephRow> first_row(const CephRow& row, const HostSurveys& surveys,
                                core::Random& random) {
  CephRow first;
  first.version = row.version;
  bool has_keys = false;
  for (const auto& [node, survey] : surveys) {
    const CephSetup& setup = survey.setup;
    if (first.fsid.empty()) first.fsid = setup.fsid;
    has_keys = has_keys || setup.has_keys;
    if (setup.monitor.empty()) continue;
    if (setup.monitor != ceph_name(node)) {
      return refuse_change(fmt::format(
          "node {} runs the Ceph monitor {}; give the node that name again", node, setup.monitor));
    }
    if (first.founder.empty()) first.founder = node;
  }
  if (first.founder.empty() && has_keys) {
    return refuse_change(
        fmt::format("the nodes are clients of the Ceph cluster {}, but none has a monitor of it; "
                    "name its hosts, or remove /etc/ceph/ceph.conf and the keyrings there",
                    first.fsid));
  }
  if (first.fsid.empty()) first.fsid = new_uuid(random);
  if (first.founder.empty()) first.founder = surveys.begin()->first;
  return first;
}

core::Result<CephMember*> find_member(CephRow& row, const std::string& node) {
  if (const auto found = row.members.find(node); found != row.members.end()) return &found->second;
  return core::fail(
      core::Errc::not_found,
      fmt::format("node '{}' has no disk in the storage; see `clouduler storage status`", node));
}

const HostSurvey* survey_of(const HostSurveys& surveys, const std::string& node) {
  return surveys.contains(node) ? &surveys.at(node) : nullptr;
}

OsdIds leaving_osds(const CephRow& row, const CephReport& report) {
  OsdIds ids;
  for (const auto& [node, member] : row.members) {
    for (const CephDisk& disk : member.disks) {
      const CephOsd* osd = find_osd(report, disk.uuid);
      if (osd != nullptr && !is_lasting(disk)) ids.insert(osd->id);
    }
  }
  return ids;
}

/// Whether the remaining disks can hold all copies. No host gets more than one.
bool others_have_room(const CephReport& report, const OsdIds& leaving) {
  const std::uint64_t data = assess({}, &report).used_bytes;
  std::map<std::string, std::uint64_t> room;
  for (const CephOsd& osd : report.osds) {
    if (leaving.contains(osd.id) || osd.total_bytes == 0) continue;
    room[osd.host] += osd.total_bytes / 100 * kMaxPercentAfterRemoval;
  }
  std::uint64_t usable = 0;
  for (const auto& [host, bytes] : room) usable += std::min(bytes, data);
  return usable >= data * std::min(room.size(), kCephCopies);
}

core::Result<void> check_removal(const CephRow& before, const CephRow& after,
                                 const CephReport& report, const std::string& what) {
  const OsdIds leaving = leaving_osds(after, report);
  const bool any_is_up = std::ranges::any_of(
      report.osds, [&](const CephOsd& osd) { return osd.is_up && leaving.contains(osd.id); });
  std::string why = why_disks_are_needed(report, leaving);
  if (why.empty() && any_is_up && !before.restarts.empty()) why = "a restart is under way";
  if (why.empty()) return {};
  return refuse_change(fmt::format(
      "cannot remove {} now: {}; wait until `clouduler storage status` is healthy, or add a disk",
      what, why));
}

}  // namespace

std::size_t count_lasting_hosts(const CephRow& row) {
  return static_cast<std::size_t>(std::ranges::count_if(row.members, [](const auto& member) {
    return std::ranges::any_of(member.second.disks, is_lasting);
  }));
}

std::size_t count_working_hosts(const CephRow& row, const CephReport& report) {
  const auto works = [&report](const CephDisk& disk) {
    return disk.phase == CephPhase::adding || (is_lasting(disk) && is_up(report, disk));
  };
  return static_cast<std::size_t>(std::ranges::count_if(row.members, [&](const auto& member) {
    return std::ranges::any_of(member.second.disks, works);
  }));
}

core::Result<CephChange> plan_storage_init(const CephRow& row, const std::vector<NewDisk>& disks,
                                           const HostSurveys& surveys, core::Random& random) {
  if (row.exists()) {
    for (const NewDisk& disk : disks) {
      const auto member = row.members.find(disk.node);
      const DeviceFacts& facts = surveys.at(disk.node).devices.at(disk.device);
      if (member != row.members.end() && disk_on(member->second, facts) != nullptr) continue;
      return refuse_change(fmt::format(
          "the cluster already has storage, without {1} of node {0}; use `clouduler storage add "
          "{0}={1}`",
          disk.node, disk.device));
    }
    return CephChange{.row = row};
  }
  if (surveys.size() < kCephCopies) {
    return core::fail(core::Errc::invalid,
                      fmt::format("the storage keeps {0} copies on different machines, so name a "
                                  "device on each of at least {0} nodes",
                                  kCephCopies));
  }
  TRY(const CephRow first, first_row(row, surveys, random));
  TRY(CephChange change, add_disks(first, disks, surveys, random));
  change.plan.emplace_back("keep 3 copies on 3 hosts, with authentication and encrypted traffic");
  change.plan.push_back(
      fmt::format("add the drive {} to all nodes, as the default for new stacks", kCephDrive));
  change.event = "an operator began to set up the storage";
  return change;
}

core::Result<CephChange> plan_storage_add(const CephRow& row, const std::vector<NewDisk>& disks,
                                          const HostSurveys& surveys, core::Random& random) {
  return add_disks(row, disks, surveys, random);
}

core::Result<CephChange> plan_storage_remove(const CephRow& row, const CephReport& report,
                                             const std::string& node, const std::string& disk,
                                             const HostSurveys& surveys) {
  CephChange change{.row = row};
  TRY(CephMember* const member, find_member(change.row, node));
  std::string name;
  bool is_working = false;
  if (!disk.empty()) {
    TRY(CephDisk* const found, select_disk(*member, report, node, disk, survey_of(surveys, node)));
    name = describe(report, *found, survey_of(surveys, node));
    is_working = is_up(report, *found);
    found->phase = CephPhase::removing;
  }
  const bool keeps_host = !disk.empty() && std::ranges::any_of(member->disks, is_lasting);
  if (!keeps_host) {
    member->phase = CephPhase::removing;
    for (CephDisk& one : member->disks) one.phase = CephPhase::removing;
    std::erase_if(change.row.restarts, [&](const CephRestart& one) { return one.node == node; });
  }
  if (change.row == row) return change;
  const std::string what = (keeps_host ? name + " of node " : "node ") + node;
  const std::size_t hosts = count_lasting_hosts(change.row);
  if (hosts < kMinCephCopies) {
    return refuse_change(fmt::format(
        "cannot remove {}: two hosts must remain; add another with `clouduler storage add`", what));
  }
  TRY_VOID(check_removal(row, change.row, report, what));
  if (keeps_host && is_working && hosts >= kCephCopies &&
      count_working_hosts(change.row, report) < kCephCopies) {
    return refuse_change(fmt::format(
        "cannot remove {} now: fewer than three hosts would have a working disk for its data; "
        "first replace the disks that `clouduler storage status` shows as down",
        what));
  }
  if (const std::string why = why_monitor_stays(report, node); !keeps_host && !why.empty()) {
    return refuse_change(fmt::format(
        "cannot remove {} now: {}; first remove or repair the hosts that are down", what, why));
  }
  if (!others_have_room(report, leaving_osds(change.row, report))) {
    return refuse_change(fmt::format(
        "cannot remove {}: the other disks would be more than {} % full; add a disk first", what,
        kMaxPercentAfterRemoval));
  }
  change.plan.push_back(fmt::format("remove {} from the storage{}", what,
                                    hosts < kCephCopies ? "" : ", and rebuild its copies"));
  if (!keeps_host) change.plan.push_back(fmt::format("node {}: stop Ceph's daemons", node));
  if (hosts < kCephCopies) {
    change.warnings.emplace_back(
        "only two hosts remain, so the storage stops if either fails; add a third with `clouduler "
        "storage add`");
  }
  change.event = fmt::format("an operator removed {}", what);
  return change;
}

core::Result<CephChange> plan_storage_replace(const CephRow& row, const CephReport& report,
                                              const std::string& old_disk, const NewDisk& disk,
                                              const HostSurveys& surveys, core::Random& random) {
  CephRow without = row;
  TRY(CephMember* const member, find_member(without, disk.node));
  const DeviceFacts& facts = surveys.at(disk.node).devices.at(disk.device);
  if (const CephDisk* same = disk_on(*member, facts)) {
    const auto has_failed = [&report](const CephDisk& one) {
      return one.phase == CephPhase::active && !is_up(report, one);
    };
    // A repeated command follows the work of the first, or finds that work done.
    const bool is_repeated = old_disk.empty() ? std::ranges::none_of(member->disks, has_failed)
                                              : !std::ranges::all_of(member->disks, is_lasting);
    if (is_repeated) return CephChange{.row = row};
    if (same->phase != CephPhase::adding) {
      return refuse_change(
          fmt::format("{} of node {} is already {} of the storage; name a blank device, or use "
                      "`clouduler storage remove` to remove a disk without a replacement",
                      disk.device, disk.node, disk_name(&report, *same)));
    }
  }
  const HostSurvey* survey = survey_of(surveys, disk.node);
  TRY(CephDisk* const old, select_disk(*member, report, disk.node, old_disk, survey));
  const std::string what = fmt::format("{} of node {}", describe(report, *old, survey), disk.node);
  old->phase = CephPhase::removing;
  // A disk that is down stays in Ceph until the data has two current copies without it.
  if (is_up(report, *old)) TRY_VOID(check_removal(row, without, report, what));
  TRY(CephChange change, add_disks(without, {disk}, surveys, random));
  change.plan.push_back(fmt::format("rebuild the copies of {}, and remove that disk", what));
  change.event = fmt::format("an operator replaced {}", what);
  return change;
}

core::Result<CephChange> plan_storage_restart(const CephRow& row, const CephReport& report,
                                              const Words& nodes) {
  CephChange change{.row = row};
  if (!row.restarts.empty()) {
    return refuse_change("a restart is under way; see `clouduler storage status`");
  }
  if (row.stage != CephStage::ready || !leaving_osds(row, report).empty()) {
    return refuse_change("disks are being set up or removed; see `clouduler storage status`");
  }
  for (const std::string& node : nodes) {
    if (!row.members.contains(node)) {
      if (row.gateways != CephGateways::on) TRY_VOID(find_member(change.row, node));
    } else if (const std::string why = why_host_is_needed(report, node); !why.empty()) {
      return refuse_change(
          fmt::format("cannot restart the storage of node {} now: {}; wait until `clouduler "
                      "storage status` is healthy",
                      node, why));
    }
  }
  for (const CephDaemon daemon : {CephDaemon::monitor, CephDaemon::manager, CephDaemon::disks,
                                  CephDaemon::metadata_server, CephDaemon::gateway}) {
    for (const std::string& node : nodes) {
      const bool has_it = daemon == CephDaemon::gateway ? row.gateways == CephGateways::on
                                                        : row.members.contains(node);
      if (has_it) change.row.restarts.push_back({node, daemon});
    }
  }
  change.plan.push_back(
      fmt::format("restart Ceph's daemons on node {}, one at a time", fmt::join(nodes, ", ")));
  change.event = fmt::format("an operator restarted Ceph on node {}", fmt::join(nodes, ", "));
  return change;
}

}  // namespace container
