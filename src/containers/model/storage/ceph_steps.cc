#include "containers/model/storage/ceph_steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/drives/mounts.h"
#include "containers/model/storage/ceph_changes.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/model/storage/ceph_settings.h"
#include "containers/model/storage/disk_names.h"
#include "containers/model/storage/host_checks.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using StepKind = CephStep::Kind;

/// While work waits for Ceph. Each report starts two programs.
constexpr core::Time kCephWorkPause = std::chrono::seconds(3);
constexpr core::Time kMountWaitPause = std::chrono::milliseconds(500);

bool is_node_reachable(const State& state, const std::string& name) {
  const NodeRow* node = find_node(state, member_named(state, name));
  return node != nullptr && node->is_reachable;
}

CephStep step_of(StepKind kind, const std::string& node, const CephDisk& disk = {},
                 const CephReport* report = nullptr) {
  return {.kind = kind,
          .node = node,
          .name = ceph_name(node),
          .disk = disk,
          .subject = disk_name(report, disk)};
}

CephStep restart_step(const CephRestart& restart) {
  CephStep step = step_of(StepKind::restart, restart.node);
  step.daemon = restart.daemon;
  return step;
}

bool is_being_added(const CephDisk& disk) {
  return disk.phase == CephPhase::adding;
}

bool any_disk_is_being_added(const CephRow& row) {
  return std::ranges::any_of(row.members, [](const auto& member) {
    return std::ranges::any_of(member.second.disks, is_being_added);
  });
}

Words members_without_drive(const State& state) {
  Words names;
  for (const auto& [name, member] : state.ceph.members) {
    const NodeRow* node = find_node(state, member_named(state, name));
    const bool has_drive = node != nullptr && node->facts.drives.contains(kCephDrive);
    if (member.phase != CephPhase::removing && !has_drive) names.push_back(name);
  }
  return names;
}

/// A disk that works is emptied first if other disks can take its place.
bool must_drain(const CephRow& row, const CephOsd& osd) {
  return osd.is_up && count_lasting_hosts(row) >= kCephCopies;
}

/// Why an OSD that is being removed must stay in Ceph. Empty: it can be purged.
std::string why_osd_stays(const CephRow& row, const CephReport& report, const CephOsd& osd) {
  if (osd.is_up && any_disk_is_being_added(row)) return "a new disk is not ready";
  const bool has_data = std::ranges::any_of(report.groups, [&](const CephGroup& group) {
    return std::ranges::count(group.acting, osd.id) != 0;
  });
  if (must_drain(row, osd) && (osd.has_weight || has_data)) {
    return count_working_hosts(row, report) < kCephCopies
               ? "its data can be copied only when three hosts have another working disk"
               : "its data is being copied";
  }
  return why_disks_are_needed(report, {osd.id});
}

Texts wanted_settings(const State& state) {
  std::uint64_t least = UINT64_MAX;
  for (const auto& [name, member] : state.ceph.members) {
    const NodeRow* node = find_node(state, member_named(state, name));
    const auto disks = static_cast<std::uint64_t>(std::ranges::count_if(
        member.disks, [](const CephDisk& disk) { return disk.phase != CephPhase::removing; }));
    if (disks != 0)
      least = std::min(least, node == nullptr ? 0 : node->facts.capacity.memory_bytes / disks);
  }
  return ceph_settings(least);
}

class CephPlanner {
 public:
  CephPlanner(const State& state, const std::string& self, const CephMachine& machine,
              const CephAnswer& answer)
      : state_(state),
        row_(state.ceph),
        self_(self),
        machine_(machine),
        setup_(machine.setup),
        answer_(answer) {
    const auto found = row_.members.find(self);
    // A new machine can have the name of a member that is gone.
    if (found != row_.members.end() && found->second.address == setup_.address) {
      member_ = &found->second;
    }
  }

  CephPlan plan() && {
    if (!prepare_machine()) return std::move(plan_);
    // Steps that rely on the report come first, because a failed step can take a minute.
    restart_own_daemons();
    if (ceph_coordinator(state_) == self_) coordinate();
    stop_removed_daemons();
    add_own_parts();
    maintain();
    if (may_repair_) repair_one_group();  // Last, because Ceph can defer a repair for a long time.
    return std::move(plan_);
  }

 private:
  void add(StepKind kind, const CephDisk& disk = {}) {
    plan_.steps.push_back(step_of(kind, self_, disk));
    plan_.steps.back().fsid = row_.fsid;
  }

  /// Null until the driver has a report.
  const CephReport* report() {
    plan_.needs_report = !answer_;
    return answer_ && *answer_ ? &**answer_ : nullptr;
  }

  /// As report(), for work that waits for a change in Ceph.
  const CephReport* await_report() {
    plan_.pause = std::min(plan_.pause, kCephWorkPause);
    return report();
  }

  /// Returns whether the machine can run `ceph`.
  bool prepare_machine() {
    const bool is_new = member_ != nullptr && member_->phase == CephPhase::adding;
    plan_.problem = setup_problem(setup_, row_.fsid, is_new ? CephRole::member : CephRole::client);
    if (!plan_.problem.empty()) return false;
    Words monitors;
    for (const auto& [name, member] : row_.members) monitors.push_back(member.address);
    if (setup_.fsid.empty() || setup_.monitors != monitors) {
      add(StepKind::configure);
      plan_.steps.back().monitors = std::move(monitors);
    } else if (row_.stage == CephStage::planned) {
      if (member_ != nullptr && row_.founder == self_) {
        add(StepKind::found);
        plan_.steps.back().settings = wanted_settings(state_);
      }
    } else if (!setup_.has_keys) {
      add(StepKind::install_keys);
    } else {
      return true;
    }
    return false;
  }

  void add_own_parts() {
    if (member_ != nullptr && member_->phase == CephPhase::adding) add(StepKind::add_host);
    if (member_ != nullptr && member_->phase == CephPhase::active) {
      for (const CephDisk& disk : member_->disks) {
        if (is_being_added(disk)) add_disk(disk);
      }
    }
    if (row_.stage >= CephStage::has_file_system && !setup_.has_drive) add(StepKind::add_drive);
    if (row_.gateways == CephGateways::on && !setup_.has_gateway) {
      plan_.problem = setup_problem(setup_, row_.fsid, CephRole::gateway);
      if (plan_.problem.empty()) add(StepKind::add_gateway);
    }
  }

  /// A reboot can rename a disk after its formatting has begun.
  void add_disk(CephDisk disk) {
    if (machine_.disks.contains(disk.uuid)) disk.path = machine_.disks.at(disk.uuid).path;
    add(StepKind::add_disk, disk);
  }

  void maintain() {
    if (!machine_.has_current_files) add(StepKind::update_files);
    for (const auto& [uuid, disk] : machine_.disks) {
      if (!disk.is_linked)
        add(StepKind::link_disk, {.uuid = uuid, .device = disk.name, .path = disk.path});
    }
    const auto found = row_.members.find(self_);
    if (member_ == nullptr && found != row_.members.end() && !setup_.monitor.empty() &&
        found->second.phase != CephPhase::removing) {
      plan_.problem = fmt::format(
          "its address has changed from {} to {}, but Ceph needs the old one; restore it, or see "
          "\"Change a host's address\" in docs/how-to/containers-own-storage.md",
          found->second.address, setup_.address);
    }
  }

  /// The row is no evidence of a removal, because a forced quorum recovery can set it back.
  void stop_removed_daemons() {
    for (const std::string& uuid : setup_.disks) {
      if (member_ != nullptr && std::ranges::count(member_->disks, uuid, &CephDisk::uuid) != 0) {
        continue;
      }
      if (const CephReport* ceph = report(); ceph != nullptr && find_osd(*ceph, uuid) == nullptr) {
        add(StepKind::stop_disk, {.uuid = uuid, .device = {}, .path = {}});
      }
    }
    if (member_ != nullptr || setup_.monitor.empty()) return;
    const CephReport* ceph = report();
    if (ceph == nullptr || std::ranges::count(ceph->monitors, setup_.monitor) != 0) return;
    add(StepKind::stop_host);
    plan_.steps.back().name = setup_.monitor;
  }

  void restart_own_daemons() {
    if (row_.restarts.empty() || row_.restarts.front().node != self_) return;
    const CephReport* ceph = await_report();
    if (ceph != nullptr && why_daemon_is_needed(*ceph, self_, row_.restarts[0].daemon).empty()) {
      plan_.steps.push_back(restart_step(row_.restarts.front()));
    }
  }

  void coordinate() {
    remove_one_part();
    if (Texts settings = wanted_settings(state_); settings != machine_.applied_settings) {
      add(StepKind::update_settings);
      plan_.steps.back().settings = std::move(settings);
    }
    if (!row_.restarts.empty() && !is_node_reachable(state_, row_.restarts.front().node)) {
      add(StepKind::cancel_restarts);
    }
    if (row_.stage == CephStage::founded) {
      const bool has_disks =
          count_lasting_hosts(row_) >= kCephCopies && !any_disk_is_being_added(row_);
      if (has_disks) add(StepKind::create_file_system);
    } else if (row_.stage == CephStage::has_file_system) {
      finish_setup();
    } else {
      if (row_.gateways == CephGateways::requested) add(StepKind::create_gateway_pools);
      update_warnings();
    }
  }

  void finish_setup() {
    if (!members_without_drive(state_).empty()) {
      plan_.pause = kMountWaitPause;
    } else if (assess(row_, await_report()).condition == CephCondition::healthy) {
      add(StepKind::finish);
    }
  }

  void update_warnings() {
    CephHealth health = assess(row_, report());
    // A restart degrades the storage on purpose.
    if (!answer_ || (!row_.restarts.empty() && health.errors.empty())) return;
    // The damage is recorded as an event before it is repaired.
    may_repair_ = health.warnings == row_.warnings;
    if (may_repair_) return;
    add(StepKind::record_warnings);
    plan_.steps.back().warnings = std::move(health.warnings);
  }

  void repair_one_group() {
    using Need = InconsistentGroup::Need;
    if (report() == nullptr) return;
    for (const InconsistentGroup& group : report()->inconsistent) {
      if (group.need != Need::scrub && group.need != Need::repair) continue;
      add(group.need == Need::scrub ? StepKind::scrub_group : StepKind::repair_group);
      plan_.steps.back().subject = group.id;
      return;
    }
  }

  /// One at a time, because each removal changes what the next may take away.
  void remove_one_part() {
    for (const auto& [node, member] : row_.members) {
      if (member.phase == CephPhase::removing && member.disks.empty()) {
        const CephReport* ceph = await_report();
        if (ceph == nullptr || !why_monitor_stays(*ceph, node).empty()) continue;
        return plan_.steps.push_back(step_of(StepKind::remove_host, node));
      }
      for (const CephDisk& disk : member.disks) {
        const CephReport* ceph = disk.phase == CephPhase::removing ? await_report() : nullptr;
        if (ceph == nullptr) continue;
        const CephOsd* osd = find_osd(*ceph, disk.uuid);
        if (osd == nullptr || why_osd_stays(row_, *ceph, *osd).empty()) {
          return plan_.steps.push_back(step_of(StepKind::purge_disk, node, disk, ceph));
        }
        if (must_drain(row_, *osd) && osd->has_weight && !any_disk_is_being_added(row_)) {
          return plan_.steps.push_back(step_of(StepKind::drain_disk, node, disk, ceph));
        }
      }
    }
  }

  const State& state_;
  const CephRow& row_;
  const std::string& self_;
  const CephMachine& machine_;
  const CephSetup& setup_;
  const CephAnswer& answer_;
  const CephMember* member_ = nullptr;
  bool may_repair_ = false;
  CephPlan plan_;
};

}  // namespace

CephPlan plan_ceph(const State& state, const std::string& self, const CephMachine& machine,
                   const CephAnswer& report) {
  return CephPlanner(state, self, machine, report).plan();
}

std::vector<CephStep> plan_evictions(const State& state, const CephReport& report,
                                     const Words& unresponsive) {
  std::vector<CephStep> steps;
  if (!report.active_metadata_server.empty()) return steps;
  for (const std::string& node : unresponsive) {
    const std::string name = ceph_name(node);
    const bool is_down = std::ranges::count(report.monitors, name) != 0 &&
                         std::ranges::count(report.quorum, name) == 0 &&
                         std::ranges::none_of(report.osds, [&](const CephOsd& osd) {
                           return osd.is_up && osd.host == name;
                         });
    const MountRow& mount = mount_of(state, member_named(state, node), kCephDrive);
    if (!is_down || mount.client.empty() || mount.phase == MountPhase::fenced) continue;
    steps.push_back({.kind = StepKind::evict_client, .node = node, .subject = mount.client});
  }
  return steps;
}

std::string ceph_coordinator(const State& state) {
  for (const auto& [name, member] : state.ceph.members) {
    if (member.phase == CephPhase::active && is_node_reachable(state, name)) return name;
  }
  return "";
}

Words pending_ceph_work(const State& state, const CephReport* report) {
  const CephRow& row = state.ceph;
  Words work;
  const auto add = [&](const CephStep& step, const std::string& why = "") {
    work.push_back(fmt::format("waiting to {}{}{}", describe(step), why.empty() ? "" : ": ", why));
  };
  const auto if_down = [&](const std::string& node) {
    return is_node_reachable(state, node) ? "" : "the node is unreachable";
  };
  for (const auto& [node, member] : row.members) {
    if (member.phase == CephPhase::adding) add(step_of(StepKind::add_host, node), if_down(node));
    if (member.phase == CephPhase::removing && member.disks.empty()) {
      add(step_of(StepKind::remove_host, node), report ? why_monitor_stays(*report, node) : "");
    }
    for (const CephDisk& disk : member.disks) {
      if (is_being_added(disk)) add(step_of(StepKind::add_disk, node, disk), if_down(node));
      if (disk.phase != CephPhase::removing) continue;
      const CephOsd* osd = report ? find_osd(*report, disk.uuid) : nullptr;
      add(step_of(StepKind::purge_disk, node, disk, report),
          osd ? why_osd_stays(row, *report, *osd) : "");
    }
  }
  if (row.stage == CephStage::founded && work.empty()) {
    add({.kind = StepKind::create_file_system},
        count_lasting_hosts(row) < kCephCopies ? "it needs disks on three hosts" : "");
  } else if (row.stage == CephStage::has_file_system) {
    const Words nodes = members_without_drive(state);
    work.push_back(
        nodes.empty()
            ? "waiting for Ceph to report three copies and no errors"
            : fmt::format("waiting for node {} to mount the drive; see `clouduler drive ls`",
                          fmt::join(nodes, ", ")));
  }
  if (!row.restarts.empty()) {
    const CephRestart& next = row.restarts.front();
    add(restart_step(next), report ? why_daemon_is_needed(*report, next.node, next.daemon) : "");
  }
  // The data that moves to a new disk pauses for a few seconds.
  if (work.empty() && report != nullptr && report->has_statistics &&
      !all_groups_are_active(*report) && std::ranges::all_of(report->osds, &CephOsd::is_up)) {
    work.emplace_back("waiting for the disks to agree on the current state of the data");
  }
  return work;
}

}  // namespace container
