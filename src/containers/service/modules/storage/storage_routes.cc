#include "containers/service/modules/storage/storage_routes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/uuid.h"
#include "base/ports/concurrency.h"
#include "containers/model/placement/drives.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/storage_module.h"

namespace drivers {
namespace {

using container::CephChange;
using container::NewDisk;
using core::Errc;
using ChangeResult = core::Result<CephChange>;

constexpr std::size_t kMaxDevicePathBytes = 512;
/// After a disk or a host has come or gone, placement groups are inactive for a few seconds, and
/// another manager may have to take over.
constexpr core::Time kPeeringTime = std::chrono::seconds(15);

core::Result<NewDisk> device_of_node(std::string node, std::string device) {
  const auto is_control = [](unsigned char c) { return c < ' '; };
  if (!device.starts_with('/') || device.size() > kMaxDevicePathBytes ||
      std::ranges::any_of(device, is_control)) {
    return core::fail(Errc::invalid,
                      fmt::format("the device '{:.80}' of node {:.80} must be an absolute path of "
                                  "at most {} bytes, such as /dev/sdb",
                                  device, node, kMaxDevicePathBytes));
  }
  return NewDisk{std::move(node), std::move(device)};
}

/// The device that the node must resolve, unless `disk` names an OSD.
core::Result<std::vector<NewDisk>> named_devices(const std::string& node, const std::string& disk) {
  if (!disk.starts_with('/')) return {};
  return device_of_node(node, disk).transform([](const NewDisk& one) { return std::vector{one}; });
}

core::Result<std::vector<NewDisk>> new_disks_of(const std::vector<api::NodeDevice>& list) {
  constexpr std::size_t kMaxDisks = container::kMaxCephHosts * container::kMaxDisksPerHost;
  if (list.empty() || list.size() > kMaxDisks) {
    return core::fail(
        Errc::invalid,
        fmt::format("'disks' must list 1 to {} objects with 'node' and 'device'", kMaxDisks));
  }
  std::vector<NewDisk> disks;
  for (const api::NodeDevice& one : list) {
    TRY(disks.emplace_back(), device_of_node(one.node, one.device));
  }
  return disks;
}

ports::Task<core::Result<container::CephReport>> report_for_check(StorageModule& storage) {
  ports::Timers& timers = storage.context().timers;
  const core::Time deadline = timers.now() + kPeeringTime;
  auto report = co_await storage.report();
  while (report && !all_groups_are_active(*report) && timers.now() < deadline) {
    co_await timers.sleep_until(timers.now() + std::chrono::seconds(1));
    report = co_await storage.report();
  }
  if (report) co_return report;
  co_return core::fail(
      Errc::conflict,
      fmt::format("cannot check the copies, because Ceph does not respond ({}); see `clouduler "
                  "storage status`",
                  report.error().context));
}

ports::Task<ChangeResult> plan_new_disks(ApiCall& call, std::vector<api::NodeDevice> list,
                                         bool is_init) {
  StorageModule& storage = *call.options.modules.storage;
  CO_TRY(const std::vector<NewDisk> disks, new_disks_of(list));
  container::Words hosts;
  for (const auto before = call.service.view(); const auto& [name, member] : before->ceph.members) {
    if (member.phase != container::CephPhase::removing) hosts.push_back(name);
  }
  CO_TRY(const container::HostSurveys surveys, co_await storage.survey(disks, hosts));
  const container::StatePtr view = call.service.view();
  if (!is_init) co_return plan_storage_add(view->ceph, disks, surveys, storage.context().random);
  if (!view->ceph.exists() && view->drive_ids.contains(container::kCephDrive) &&
      !is_drive_abandoned(*view, container::kCephDrive) &&
      std::ranges::all_of(surveys, [](const auto& one) { return one.second.setup.fsid.empty(); })) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("the cluster knows other storage by the drive name {}", container::kCephDrive),
        "remove that drive from all nodes, and its volumes with `clouduler volume rm --forget`");
  }
  co_return plan_storage_init(view->ceph, disks, surveys, storage.context().random);
}

std::unexpected<core::Error> plan_has_changed() {
  return core::fail(Errc::conflict, "the plan has changed since it was confirmed",
                    "nothing was changed; repeat the command to see the new plan");
}

/// The disk's node decides, and wipes the disk if its plan is `confirmed`.
ports::Task<ChangeResult> request_wipe(ApiCall& call, api::StorageWipe wipe,
                                       container::Words confirmed) {
  const std::string& name = wipe.disk.node;
  const std::string& device = wipe.disk.device;
  if (device.starts_with("osd.")) {
    co_return core::fail(Errc::invalid,
                         fmt::format("'{:.80}' names no device once the OSD is removed", device),
                         "name the disk's path, or the UUID in its label");
  }
  if (!core::is_uuid(device)) CO_TRY_VOID(device_of_node(name, device));
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), name));
  if (call.service.view()->nodes.at(node).facts.newest_format <=
      container::feature::kOwnStorage.level) {
    co_return core::fail(Errc::conflict, fmt::format("node {} runs an earlier release", name),
                         "upgrade it first");
  }
  const DiskWipeRequest request{.wipe = {device, wipe.destroy_all_data}, .confirmed = confirmed};
  auto change = co_await call_if_reachable(call.options.modules.storage->context(), node, request,
                                           kStorageCallTimeout);
  if (change && !confirmed.empty() && change->plan != confirmed) co_return plan_has_changed();
  co_return change;
}

std::string protection_step(const std::string& node) {
  return fmt::format("node {}: close /mnt/clouduler, with all drives in it, to all users but root",
                     node);
}

/// The plan has every node that is not known to be closed.
ports::Task<ChangeResult> plan_protection(ApiCall& call) {
  const auto inventories = co_await call.options.modules.storage->inventories();
  CephChange change;
  for (const auto view = call.service.view(); const auto& [id, node] : view->nodes) {
    if (!inventories.contains(node.name)) {
      change.warnings.push_back(
          fmt::format("node {} does not respond or runs an earlier release", node.name));
    } else if (!inventories.at(node.name).is_drive_open) {
      continue;
    }
    change.plan.push_back(protection_step(node.name));
  }
  co_return change;
}

ports::Task<core::Result<void>> apply_protection(ApiCall& call, CephChange change) {
  const container::StatePtr view = call.service.view();
  container::Words problems;
  for (const auto& entry : view->nodes) {
    const std::string& name = entry.second.name;
    if (std::ranges::count(change.plan, protection_step(name)) == 0) continue;
    const auto done =
        co_await call_if_reachable(call.options.modules.storage->context(), entry.first,
                                   ProtectDriveRequest(), kStorageCallTimeout);
    if (!done)
      problems.push_back(fmt::format("node {} may still be open: {}", name, done.error().context));
  }
  if (problems.empty()) co_return core::Result<void>();
  co_return core::fail(Errc::conflict, fmt::to_string(fmt::join(problems, "; ")),
                       "repeat the command when all nodes are up and run this release");
}

core::Result<void> check_storage_feature(const ApiCall& call) {
  return call.service.view()->cluster.require(container::feature::kOwnStorage);
}

core::Result<void> check_storage_exists(const ApiCall& call) {
  TRY_VOID(check_storage_feature(call));
  if (!call.service.view()->ceph.exists()) return no_storage();
  return {};
}

/// Whether the change is to be carried out. Fails if the client has confirmed another plan.
core::Result<bool> is_change_due(const api::StorageConsent& consent, const CephChange& change) {
  if (consent.dry_run || change.plan.empty()) return false;
  if (consent.plan && *consent.plan != change.plan) return plan_has_changed();
  return true;
}

api::StoragePlan storage_plan_of(const CephChange& change) {
  return {.plan = change.plan, .warnings = change.warnings};
}

StoragePlanTask record_change(ApiCall& call, api::StorageConsent consent, ChangeResult planned) {
  CO_TRY(const CephChange change, std::move(planned));
  CO_TRY(const bool is_due, is_change_due(consent, change));
  const container::SetCeph command{change.row, change.event, call.timers.wall_now()};
  if (is_due) CO_TRY_VOID(co_await call.propose(command, "the storage"));
  co_return storage_plan_of(change);
}

}  // namespace

std::unexpected<core::Error> no_storage() {
  return core::fail(Errc::conflict, "the cluster has no storage of its own",
                    "set it up with `clouduler storage init`");
}

StoragePlanTask add_storage_disks(ApiCall& call, bool is_init, api::NewStorageDisks request) {
  CO_TRY_VOID(is_init ? check_storage_feature(call) : check_storage_exists(call));
  const ChangeResult change = co_await plan_new_disks(call, request.disks, is_init);
  co_return co_await record_change(call, request.consent, change);
}

StoragePlanTask remove_storage_disks(ApiCall& call, api::StorageRemoval request) {
  CO_TRY_VOID(check_storage_exists(call));
  const std::string disk = request.disk.value_or("");
  CO_TRY(const auto devices, named_devices(request.node, disk));
  const container::Words host(1, request.node);
  core::Result<container::HostSurveys> surveys;
  if (request.disk) surveys = co_await call.options.modules.storage->survey(devices, host);
  CO_TRY(const auto report, co_await report_for_check(*call.options.modules.storage));
  const ChangeResult change = plan_storage_remove(call.service.view()->ceph, report, request.node,
                                                  disk, surveys.value_or(container::HostSurveys()));
  co_return co_await record_change(call, request.consent, change);
}

StoragePlanTask replace_storage_disk(ApiCall& call, api::StorageReplacement request) {
  CO_TRY_VOID(check_storage_exists(call));
  StorageModule& storage = *call.options.modules.storage;
  CO_TRY(const NewDisk disk, device_of_node(request.disk.node, request.disk.device));
  CO_TRY(auto disks, named_devices(disk.node, request.old));
  disks.push_back(disk);
  CO_TRY(const container::HostSurveys surveys, co_await storage.survey(disks, container::Words()));
  CO_TRY(const auto report, co_await report_for_check(storage));
  const ChangeResult change = plan_storage_replace(call.service.view()->ceph, report, request.old,
                                                   disk, surveys, storage.context().random);
  co_return co_await record_change(call, request.consent, change);
}

StoragePlanTask restart_storage(ApiCall& call, api::StorageRestart request) {
  CO_TRY_VOID(check_storage_exists(call));
  const std::optional<std::string>& only = request.node;
  CO_TRY(const auto report, co_await report_for_check(*call.options.modules.storage));
  const container::StatePtr view = call.service.view();
  if (only) CO_TRY_VOID(existing_node(*view, *only));
  container::Words nodes;
  for (const auto& [id, node] : view->nodes) {
    const bool has_daemons =
        view->ceph.members.contains(node.name) || node.facts.drives.contains(container::kCephDrive);
    if (only ? node.name != *only : !has_daemons) continue;
    if (!node.is_reachable) {
      co_return core::fail(Errc::conflict, fmt::format("node {} is unreachable", node.name),
                           "bring it back before you restart the storage");
    }
    nodes.push_back(node.name);
  }
  const ChangeResult change = plan_storage_restart(view->ceph, report, nodes);
  co_return co_await record_change(call, request.consent, change);
}

StoragePlanTask forget_storage(ApiCall& call, api::PlainStorageChange request) {
  CO_TRY_VOID(check_storage_exists(call));
  const container::StatePtr view = call.service.view();
  CephChange change;
  change.row.version = view->ceph.version;
  change.plan.push_back("stop managing and monitoring the Ceph cluster " + view->ceph.fsid);
  change.plan.emplace_back("leave Ceph, its data and the drive as they are");
  change.event = "an operator made the cluster forget its storage";
  co_return co_await record_change(call, request.consent, change);
}

StoragePlanTask wipe_storage_disk(ApiCall& call, api::StorageWipe request) {
  CO_TRY_VOID(check_storage_feature(call));
  CO_TRY(const CephChange change, co_await request_wipe(call, request, container::Words()));
  CO_TRY(const bool is_due, is_change_due(request.consent, change));
  if (is_due) CO_TRY_VOID(co_await request_wipe(call, request, change.plan));
  co_return storage_plan_of(change);
}

StoragePlanTask protect_storage(ApiCall& call, api::PlainStorageChange request) {
  CO_TRY_VOID(check_storage_feature(call));
  CO_TRY(const CephChange change, co_await plan_protection(call));
  CO_TRY(const bool is_due, is_change_due(request.consent, change));
  if (is_due) CO_TRY_VOID(co_await apply_protection(call, change));
  co_return storage_plan_of(change);
}

ports::Task<core::Result<std::string>> check_storage_without(ApiCall& call, std::string node) {
  if (!call.service.view()->ceph.members.contains(node)) co_return std::string();
  CO_TRY(const auto report, co_await report_for_check(*call.options.modules.storage));
  if (const std::string why = why_host_is_needed(report, node); !why.empty()) {
    co_return core::fail(
        Errc::conflict, fmt::format("the storage needs node {}: {}", node, why),
        "wait until `clouduler storage status` is healthy, or add a disk on another node");
  }
  co_return fmt::format(
      "the disks of node {0} are still part of the storage; run `clouduler storage remove {0}` "
      "unless the machine joins again",
      node);
}

ports::Task<std::string> storage_drain_warning(ApiCall& call, std::string node) {
  constexpr core::Time kDrainCheckTimeout = std::chrono::seconds(5);
  if (!call.service.view()->ceph.members.contains(node)) co_return std::string();
  const auto first =
      co_await ports::first_of(call.options.modules.storage->report(),
                               call.timers.sleep_until(call.timers.now() + kDrainCheckTimeout));
  const bool has_report = first.index() == 0 && std::get<0>(first);
  const std::string why =
      has_report ? why_host_is_needed(*std::get<0>(first), node) : "Ceph does not respond";
  if (why.empty()) co_return std::string();
  co_return fmt::format(
      "do not shut down or reboot node {} until `clouduler storage status` is healthy: {}", node,
      why);
}

}  // namespace drivers
