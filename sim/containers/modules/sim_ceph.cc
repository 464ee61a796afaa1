#include "sim/containers/modules/sim_ceph.h"

#include <algorithm>

namespace sim {
namespace {

using container::CephStep;

constexpr core::Time kHalfStepTime = std::chrono::milliseconds(700);
constexpr std::uint64_t kSimDiskBytes = std::uint64_t{100} << 30;

}  // namespace

bool SimCeph::is_up(const Osd& osd) const {
  const SimCephMachine& machine = machines.at(osd.node);
  return osd.is_running && machine.has_power && machine.devices.at(osd.device).osd_uuid == osd.uuid;
}

bool SimCeph::is_current(const Osd& osd) const {
  return is_up(osd) && osd.current_at && *osd.current_at <= timers_.now();
}

void SimCeph::place_copies() {
  std::set<std::string> hosts;
  std::size_t current = 0;
  for (const bool has_copy : {true, false}) {
    for (auto& [uuid, osd] : osds_) {
      if (!is_up(osd)) osd.current_at.reset();
      if (!is_up(osd) || !osd.has_weight || osd.current_at.has_value() != has_copy) continue;
      if (hosts.size() == container::kCephCopies || !hosts.insert(osd.node).second) continue;
      const core::Time wait = has_file_system_ ? kRebuildTime : core::Time(0);
      if (!has_copy) osd.current_at = timers_.now() + wait;
      if (is_current(osd)) current += 1;
    }
  }
  for (auto& [uuid, osd] : osds_) {
    if (!osd.has_weight && current == container::kCephCopies) osd.current_at.reset();
  }
}

void SimCeph::check_copies_remain(const std::string& action) {
  std::set<std::string> hosts;
  for (const auto& [uuid, osd] : osds_) {
    if (is_current(osd) && !corrupt_hosts.contains(osd.node)) hosts.insert(osd.node);
  }
  if (has_file_system_ && hosts.size() < container::kMinCephCopies) {
    breach = action + " left fewer than two current copies";
  }
}

core::Result<container::CephReport> SimCeph::report() {
  container::CephReport report;
  for (const std::string& node : monitors_) {
    report.monitors.push_back(node);
    if (machines.at(node).has_power) report.quorum.push_back(node);
  }
  if (2 * report.quorum.size() <= report.monitors.size()) {
    return core::fail(core::Errc::unknown, "`ceph report` timed out");
  }
  place_copies();
  report.standby_metadata_servers = report.quorum;
  report.checks = checks;
  if (has_file_system_ && awaited_client.empty()) {
    report.active_metadata_server = report.quorum.back();
    report.standby_metadata_servers.pop_back();
  }
  container::CephGroup group;
  for (const auto& [uuid, osd] : osds_) {
    report.osds.push_back({.id = osd.id,
                           .uuid = uuid,
                           .host = osd.node,
                           .is_up = is_up(osd),
                           .has_weight = osd.has_weight,
                           .total_bytes = is_up(osd) ? kSimDiskBytes : 0,
                           .used_bytes = is_current(osd) ? used_bytes : 0});
    if (osd.current_at) group.acting.push_back(osd.id);
    if (is_current(osd)) group.complete.push_back(osd.id);
  }
  group.is_active = group.acting.size() >= container::kMinCephCopies && !group.complete.empty();
  if (timers_.now() < manager_ready_at) return report;
  report.has_statistics = true;
  report.is_rebuilding = group.complete != group.acting;
  if (!corrupt_hosts.empty()) {
    using Need = container::InconsistentGroup::Need;
    report.checks.push_back({"PG_DAMAGED", true});
    report.inconsistent.push_back({"2.0", can_repair ? Need::repair : Need::review});
    for (const auto& [uuid, osd] : osds_) {
      if (corrupt_hosts.contains(osd.node)) std::erase(group.complete, osd.id);
    }
  }
  report.groups.push_back(std::move(group));
  return report;
}

void SimCeph::exchange_disk(const std::string& node, const std::string& device) {
  container::DeviceFacts& facts = machines.at(node).devices.at(device);
  osds_.at(facts.osd_uuid).is_running = false;
  facts.osd_uuid.clear();
  facts.signatures.clear();
}

void SimCeph::swap_names(const std::string& node, const std::string& first,
                         const std::string& second) {
  auto& devices = machines.at(node).devices;
  std::swap(devices.at(first), devices.at(second));
  std::swap(devices.at(first).path, devices.at(second).path);
}

container::HostInventory SimCeph::inventory(const std::string& node,
                                            const std::string& requested) const {
  const SimCephMachine& machine = machines.at(node);
  container::HostInventory inventory{.is_drive_open = machine.is_drive_open};
  for (const auto& [name, facts] : machine.devices) {
    const std::string& uuid = facts.osd_uuid;
    if (uuid.empty()) continue;
    const container::LabelledDisk disk{
        .uuid = uuid,
        .fsid = machine.setup.fsid,
        .name = name,
        .path = name,
        .is_linked = !osds_.contains(uuid) || osds_.at(uuid).device == name};
    if (requested == name || requested == uuid) inventory.requested = disk;
    if (std::ranges::count(machine.setup.disks, uuid) != 0) inventory.disks[uuid] = disk;
  }
  return inventory;
}

void SimCeph::add_disk(const std::string& node, const container::CephDisk& disk, bool is_last) {
  if (is_last) {
    if (osds_.contains(disk.uuid)) osds_.at(disk.uuid).is_running = true;
    return;
  }
  if (osds_.contains(disk.uuid)) return;
  std::uint32_t id = 0;
  while (std::ranges::any_of(osds_, [&id](const auto& one) { return one.second.id == id; })) ++id;
  osds_[disk.uuid] = {.id = id, .node = node, .uuid = disk.uuid, .device = disk.path};
  SimCephMachine& machine = machines.at(node);
  container::DeviceFacts& facts = machine.devices.at(disk.path);
  if (!facts.signatures.empty()) breach = disk.path + " had data and was formatted";
  facts.osd_uuid = disk.uuid;
  facts.signatures.assign(1, "ceph_bluestore");
  machine.formats[disk.path] += 1;
  machine.setup.disks.push_back(disk.uuid);
}

void SimCeph::restart(const CephStep& step, bool is_last) {
  if (is_last) restarts.push_back({step.node, step.daemon});
  if (step.daemon != container::CephDaemon::disks) return;
  for (auto& [uuid, osd] : osds_) {
    if (osd.node == step.node) osd.is_running = is_last;
  }
  check_copies_remain("a restart");
}

core::Result<void> SimCeph::apply(const std::string& node, const CephStep& step, bool is_last) {
  using Kind = CephStep::Kind;
  container::CephSetup& setup = machines.at(node).setup;
  const bool is_local = step.kind >= Kind::update_files && step.kind <= Kind::protect_drive;
  if (step.kind > Kind::install_keys && step.kind < Kind::finish && !is_local) TRY_VOID(report());
  if (step.kind == Kind::add_disk) add_disk(node, step.disk, is_last);
  if (step.kind == Kind::restart) restart(step, is_last);
  if (step.kind == Kind::found && !is_last && setup.monitor.empty() && !monitors_.empty()) {
    breach = "a second cluster was founded";
  }
  const auto osd = osds_.find(step.disk.uuid);
  switch (step.kind) {
    case Kind::configure:
      setup.fsid = step.fsid;
      setup.monitors = step.monitors;
      break;
    case Kind::install_keys: setup.has_keys = step.keyring == "keyring of " + setup.fsid; break;
    case Kind::found: setup.has_keys = true; [[fallthrough]];
    case Kind::add_host: monitors_.insert(setup.monitor = step.name); break;
    case Kind::add_drive: setup.has_drive = is_last; break;
    case Kind::add_gateway: setup.has_gateway = is_last; break;
    case Kind::stop_host: setup.monitor.clear(); break;
    case Kind::create_file_system: has_file_system_ = true; break;
    case Kind::remove_host: monitors_.erase(step.name); break;
    case Kind::protect_drive: machines.at(node).is_drive_open = false; break;
    case Kind::update_settings: settings = step.settings; break;
    case Kind::repair_group:
      if (!can_repair) breach = "a repair chose a copy without evidence";
      corrupt_hosts.clear();
      break;
    case Kind::evict_client:
      if (machines.at(step.node).has_power) breach = "a running host's client was evicted";
      if (awaited_client == step.subject) awaited_client.clear();
      break;
    case Kind::link_disk:
      if (osd != osds_.end()) osd->second.device = step.disk.path;
      break;
    case Kind::wipe_disk:
      machines.at(node).devices.at(step.disk.path).osd_uuid.clear();
      machines.at(node).devices.at(step.disk.path).signatures.clear();
      break;
    case Kind::drain_disk:
      if (osd != osds_.end()) osd->second.has_weight = false;
      break;
    case Kind::stop_disk:
      std::erase(setup.disks, step.disk.uuid);
      if (osd != osds_.end() && is_up(osd->second)) breach = "a working OSD was stopped";
      break;
    case Kind::purge_disk:
      if (osd == osds_.end()) break;
      osds_.erase(osd);
      check_copies_remain("a purge");
      break;
    default: break;
  }
  place_copies();
  return {};
}

ports::Task<core::Result<container::CephSetup>> SimCephHost::setup() {
  co_return ceph_.machines.at(node_).setup;
}

ports::Task<core::Result<container::HostSurvey>> SimCephHost::survey(
    container::SurveyRequest request) {
  const SimCephMachine& machine = ceph_.machines.at(node_);
  container::HostSurvey survey;
  survey.setup = machine.setup;
  survey.memory_bytes = std::uint64_t{16} << 30;
  survey.free_percent = 50;
  survey.is_clock_synchronized = true;
  for (const std::string& device : request.devices) {
    const auto found = machine.devices.find(device);
    survey.devices[device].problem = "does not exist";
    if (found != machine.devices.end()) survey.devices[device] = found->second;
  }
  co_return survey;
}

ports::Task<core::Result<container::HostInventory>> SimCephHost::inventory(
    container::InventoryRequest request) {
  co_return ceph_.inventory(node_, request.device);
}

ports::Task<core::Result<container::CephReport>> SimCephHost::report(
    container::ReportScope /*scope*/) {
  co_await timers_.sleep_until(timers_.now() + kHalfStepTime);
  co_return ceph_.report();
}

ports::Task<core::Result<void>> SimCephHost::run(CephStep step) {
  CO_TRY_VOID(ceph_.apply(node_, step, false));
  if (step.kind == CephStep::Kind::add_disk)
    co_await timers_.sleep_until(timers_.now() + ceph_.format_time);
  co_await timers_.sleep_until(timers_.now() + kHalfStepTime);
  CO_TRY_VOID(ceph_.apply(node_, step, true));
  co_await timers_.sleep_until(timers_.now() + kHalfStepTime);
  co_return core::Result<void>();
}

ports::Task<core::Result<std::string>> SimCephHost::admin_keyring() {
  co_return "keyring of " + ceph_.machines.at(node_).setup.fsid;
}

ports::Task<core::Result<container::BucketKeys>> SimCephHost::create_bucket(std::string name) {
  container::BucketKeys keys{"access-" + name, "secret-" + name};
  if (ceph_.machines.at(node_).setup.has_gateway) co_return keys;
  co_return core::fail(core::Errc::unavailable, "the S3 gateway does not respond yet");
}

ports::Task<core::Result<std::string>> SimCephHost::create_pool(std::string name) {
  co_return "key-" + name;
}

}  // namespace sim
