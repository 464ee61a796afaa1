#include "containers/service/modules/storage/storage_status.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ports/concurrency.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/model/storage/disk_names.h"
#include "containers/model/storage/host_checks.h"
#include "containers/service/modules/storage/storage_module.h"

namespace drivers {
namespace {

using container::CephPhase;
using container::CephReport;

const char* part_state(CephPhase phase, const CephReport* report, bool is_up) {
  if (phase != CephPhase::active) return phase == CephPhase::adding ? "adding" : "removing";
  if (report == nullptr) return "unknown";
  return is_up ? "up" : "down";
}

/// A name from the setup is shown only if it cannot mean another disk now.
api::StorageDisk storage_disk(const container::CephDisk& disk, const CephReport* report,
                              const container::LabelledDisk& found) {
  const bool is_found = !found.uuid.empty();
  const bool keeps_name = container::is_stable_name(disk.device)
                              ? !is_found || found.path == disk.path
                              : !is_found && disk.phase == CephPhase::adding;
  const std::string& path = is_found ? found.path : disk.path;
  const bool shows_path = container::is_stable_name(path) || (is_found && path != found.name);
  const container::CephOsd* osd = report ? find_osd(*report, disk.uuid) : nullptr;
  const bool has_size = osd != nullptr && osd->total_bytes != 0;
  return {.device = keeps_name ? disk.device : found.name,
          .osd = unless_empty(osd ? fmt::format("osd.{}", osd->id) : ""),
          .state = part_state(disk.phase, report, osd != nullptr && osd->is_up),
          .total_bytes = has_size ? std::optional(osd->total_bytes) : std::nullopt,
          .used_bytes = has_size ? std::optional(osd->used_bytes) : std::nullopt,
          .kernel_name = unless_empty(found.name),
          .path = unless_empty(shows_path ? path : ""),
          .serial = unless_empty(found.serial),
          .uuid = disk.uuid};
}

std::vector<api::StorageHost> storage_hosts(const container::CephRow& row, const CephReport* report,
                                            StorageModule::Inventories inventories) {
  std::vector<api::StorageHost> hosts;
  for (const auto& [node, member] : row.members) {
    const std::string name = container::ceph_name(node);
    const bool is_in_quorum = report != nullptr && std::ranges::count(report->quorum, name) != 0;
    const char* server = "unknown";
    if (report != nullptr) {
      const bool stands_by = std::ranges::count(report->standby_metadata_servers, name) != 0;
      server = report->active_metadata_server == name ? "active" : stands_by ? "standby" : "down";
    }
    std::vector<api::StorageDisk> disks;
    disks.reserve(member.disks.size());
    for (const auto& disk : member.disks)
      disks.push_back(storage_disk(disk, report, inventories[node].disks[disk.uuid]));
    hosts.push_back({.node = node,
                     .address = member.address,
                     .monitor = part_state(member.phase, report, is_in_quorum),
                     .metadata_server = server,
                     .disks = std::move(disks)});
  }
  return hosts;
}

api::StorageStatus storage_status(const container::State& state,
                                  const core::Result<CephReport>& answer,
                                  const StorageModule::Progress& nodes,
                                  const StorageModule::Inventories& inventories) {
  const container::CephRow& row = state.ceph;
  const CephReport* report = answer ? &*answer : nullptr;
  container::CephHealth health = assess(row, report);
  // The first warning repeats the summary.
  if (health.condition != container::CephCondition::healthy) {
    health.warnings.erase(health.warnings.begin());
  }
  const bool is_ready = row.stage == container::CephStage::ready;
  if (!answer && is_ready) health.warnings.push_back(answer.error().context);
  container::Words open;
  for (const auto& [name, inventory] : inventories) {
    if (inventory.is_drive_open) open.push_back(name);
  }
  if (!open.empty()) health.warnings.push_back(container::open_drive_warning(open));
  std::vector<api::StorageProblem> problems;
  for (const auto& [name, node] : nodes) {
    if (node && !node->problem.empty()) {
      problems.push_back({.node = name, .text = node->problem});
    }
  }
  return {
      .drive = container::kCephDrive,
      .fsid = row.fsid,
      .state = is_ready ? name_of(health.condition) : "initializing",
      .summary = is_ready ? health.summary : "the storage is being set up",
      .copies = health.copies,
      .rebuilt_percent = health.rebuilt_percent,
      .total_bytes = unless_zero(health.capacity_bytes),
      .used_bytes = health.capacity_bytes != 0 ? std::optional(health.used_bytes) : std::nullopt,
      .gateways = row.gateways == container::CephGateways::on,
      .hosts = storage_hosts(row, report, inventories),
      .pending = pending_ceph_work(state, report),
      .problems = std::move(problems),
      .warnings = health.warnings,
      .ceph_health = report ? report->health : container::Words(),
      .ceph_errors = health.errors};
}

}  // namespace

ports::Task<core::Result<api::Storage>> show_storage(ApiCall& call) {
  const container::StatePtr view = call.service.view();
  if (!view->ceph.exists()) co_return api::Storage{.configured = false};
  StorageModule& storage = *call.options.modules.storage;
  // Reports would only slow the setup down until there is a file system to report on.
  core::Result<CephReport> report = core::fail(core::Errc::unavailable, "Ceph is starting");
  if (view->ceph.stage >= container::CephStage::has_file_system) report = co_await storage.report();
  std::optional<StorageModule::Progress> nodes;
  std::optional<StorageModule::Inventories> inventories;
  co_await ports::both_of(ports::store_result(storage.progress(), nodes),
                          ports::store_result(storage.inventories(), inventories));
  co_return api::Storage{
      .configured = true,
      .status = storage_status(*view, report, nodes.value_or(StorageModule::Progress()),
                               inventories.value_or(StorageModule::Inventories()))};
}

}  // namespace drivers
