#include "containers/service/modules/storage/storage_module.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ports/concurrency.h"
#include "containers/model/storage/ceph_health.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/client_evictor.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

/// A report costs about half a second of CPU time.
constexpr core::Time kSampleAge = std::chrono::seconds(25);
constexpr core::Time kProgressTimeout = std::chrono::seconds(3);

container::CephReport as_in_release_0_4(container::CephReport report) {
  report.checks.clear();
  report.inconsistent.clear();
  report.reconnect_timeout_sec.reset();
  report.is_paused = report.keeps_osds_up = false;
  report.strict_pools.clear();
  return report;
}

}  // namespace

StorageModule::StorageModule(ModuleContext context, std::unique_ptr<ports::CephHost> host,
                             std::function<bool()> is_stalled)
    : context_(std::move(context)), host_(std::move(host)), is_stalled_(std::move(is_stalled)) {
  NodeRequests& requests = context_.requests;
  requests.handle(this, &StorageModule::on_progress);
  requests.handle(this, &StorageModule::on_keyring);
  requests.handle(this, &StorageModule::on_bucket);
  requests.handle(this, &StorageModule::on_pool);
  requests.handle(this, &StorageModule::on_protect);
  requests.handle(this, &StorageModule::wipe);
  requests.handle<CephReportRequest>([this](auto, auto) { return local_report(false); });
  requests.handle<ShortCephReportRequest>([this](auto, auto) { return local_report(true); });
  requests.handle<StorageClockRequest>([this](auto, auto) { return context_.timers.wall_now(); });
  requests.handle<HostSurveyRequest>(
      [this](auto, const auto& request) { return host_->survey(request.survey); });
  requests.handle<HostInventoryRequest>(
      [this](auto, const auto& request) { return host_->inventory(request.inventory); });
}

ports::Task<void> StorageModule::run() {
  return ports::both_of(keeper_.run(), evict_failed_clients(context_, *host_, is_stalled_));
}

ports::Task<core::Result<container::CephChange>> StorageModule::wipe(DiskWipeRequest call) {
  const container::InventoryRequest lookup{.device = call.wipe.device};
  CO_TRY(const container::HostInventory inventory, co_await host_->inventory(lookup));
  const container::LabelledDisk& label = inventory.requested;
  container::SurveyRequest request;
  request.devices.push_back(label.name.empty() ? call.wipe.device : label.name);
  CO_TRY(const container::HostSurvey survey, co_await host_->survey(request));
  container::WipeFacts facts{survey.setup, label, survey.devices.at(request.devices[0]), {}};
  // With the fsid, Ceph has usually been stopped.
  if (survey.setup.has_keys && call.wipe.fsid.empty() && !label.uuid.empty()) {
    const auto report = co_await host_->report(container::ReportScope::maps);
    if (report) facts.report = *report;
  }
  const container::StatePtr view = context_.service.view();
  const std::string self = node_name(*view, context_.service.status().self);
  CO_TRY(container::CephChange change, plan_storage_wipe(view->ceph, self, call.wipe, facts));
  if (call.confirmed != change.plan) co_return change;
  const container::CephStep step{
      .kind = container::CephStep::Kind::wipe_disk,
      .disk = {.uuid = label.uuid, .device = label.name, .path = label.name}};
  CO_TRY_VOID(co_await host_->run(step));
  context_.log_warning("storage step done: " + change.plan.front());
  co_return change;
}

ports::Task<core::Result<bool>> StorageModule::on_protect(ProtectDriveRequest /*request*/) {
  const container::CephStep step{.kind = container::CephStep::Kind::protect_drive};
  CO_TRY_VOID(co_await host_->run(step));
  co_return true;
}

ports::Task<core::Result<StorageProgress>> StorageModule::on_progress(
    StorageProgressRequest /*request*/) {
  CO_TRY(const container::CephSetup setup, co_await host_->setup());
  co_return StorageProgress{setup, keeper_.problem()};
}

/// The machine may have another Ceph, whose keys are not ours to use.
ports::Task<core::Result<void>> StorageModule::check_keys() {
  CO_TRY(const container::CephSetup setup, co_await host_->setup());
  if (setup.has_keys && setup.fsid == context_.service.view()->ceph.fsid)
    co_return core::Result<void>();
  co_return core::fail(core::Errc::not_found, "the node does not have Ceph's keys");
}

ports::Task<core::Result<container::CephReport>> StorageModule::local_report(bool is_short) {
  CO_TRY_VOID(co_await check_keys());
  CO_TRY(const auto report, co_await host_->report(container::ReportScope::all));
  co_return is_short ? as_in_release_0_4(report) : report;
}

ports::Task<core::Result<std::string>> StorageModule::on_keyring(KeyringRequest /*request*/) {
  CO_TRY_VOID(co_await check_keys());
  co_return co_await host_->admin_keyring();
}

ports::Task<core::Result<container::BucketKeys>> StorageModule::on_bucket(BucketRequest request) {
  CO_TRY_VOID(co_await check_keys());
  co_return co_await host_->create_bucket(request.name);
}

ports::Task<core::Result<std::string>> StorageModule::on_pool(PoolRequest request) {
  CO_TRY_VOID(co_await check_keys());
  co_return co_await host_->create_pool(request.name);
}

ports::Task<core::Result<container::CephReport>> StorageModule::ask_ceph() {
  auto own = co_await local_report(false);
  const container::StatePtr view = context_.service.view();
  const auto other = find_node_id(*view, ceph_coordinator(*view));
  if (own || own.error().code != core::Errc::not_found || !other) co_return own;
  co_return co_await call_if_reachable(context_, *other, CephReportRequest(), kStorageCallTimeout);
}

ports::Task<void> StorageModule::update_report() {
  report_ = co_await ask_ceph();
  reported_at_ = context_.timers.now();
  is_reporting_ = false;
  reported_.notify_all();
}

ports::Task<core::Result<container::CephReport>> StorageModule::report() {
  if (!std::exchange(is_reporting_, true)) ports::spawn(context_.logic, update_report());
  co_await reported_.wait();
  co_return report_.value_or(core::fail(core::Errc::unknown, "the request was cancelled"));
}

ports::Task<StorageModule::Progress> StorageModule::progress() {
  const container::StatePtr view = context_.service.view();
  const auto replies =
      co_await poll_nodes(context_, member_ids(*view), StorageProgressRequest(), kProgressTimeout);
  Progress nodes;
  for (const auto& [id, reply] : replies) nodes.emplace(node_name(*view, id), reply);
  co_return nodes;
}

ports::Task<StorageModule::Inventories> StorageModule::inventories() {
  const container::StatePtr view = context_.service.view();
  const HostInventoryRequest request;
  const auto replies = co_await poll_nodes(context_, member_ids(*view), request, kProgressTimeout);
  Inventories nodes;
  for (const auto& [id, found] : replies) {
    if (found) nodes[node_name(*view, id)] = *found;
  }
  co_return nodes;
}

ports::Task<core::Result<container::HostSurvey>> StorageModule::survey_node(
    core::NodeId node, container::SurveyRequest request) {
  const core::WallMs before = context_.timers.wall_now();
  CO_TRY(const core::WallMs theirs,
         co_await call_if_reachable(context_, node, StorageClockRequest(), kStorageCallTimeout));
  const core::WallMs after = std::max(before, context_.timers.wall_now());
  const HostSurveyRequest call{std::move(request)};
  CO_TRY(auto found, co_await call_if_reachable(context_, node, call, kStorageCallTimeout));
  found.clock_offset_ms = theirs - std::clamp(theirs, before, after);
  const HostInventoryRequest labels{{.checks_clients = true}};
  const auto inventory = co_await call_if_reachable(context_, node, labels, 3 * kProgressTimeout);
  if (inventory) found.inventory = *inventory;
  co_return found;
}

ports::Task<core::Result<container::HostSurveys>> StorageModule::survey(
    std::vector<container::NewDisk> disks, container::Words others) {
  const container::StatePtr view = context_.service.view();
  const Progress nodes = co_await progress();
  std::map<std::string, container::SurveyRequest> requests;
  std::set<std::string> addresses;
  for (const container::NewDisk& disk : disks) {
    CO_TRY_VOID(existing_node(*view, disk.node));
    requests[disk.node].devices.push_back(disk.device);
  }
  for (const auto& [name, node] : nodes) {
    const bool is_host = requests.contains(name) || view->ceph.members.contains(name);
    if (node && std::ranges::count(others, name) != 0) requests.try_emplace(name);
    if (node && is_host) addresses.insert(node->setup.address);
  }
  TaskGroup<std::string, core::Result<container::HostSurvey>> group(context_.logic);
  for (auto& [name, request] : requests) {
    request.peers.assign(addresses.begin(), addresses.end());
    group.start(name, survey_node(*find_node_id(*view, name), request));
  }
  const auto results = co_await group.results();
  container::HostSurveys surveys;
  for (const auto& [name, result] : results) {
    if (!result && requests.at(name).devices.empty()) continue;
    if (!result) {
      co_return core::fail(core::Errc::conflict,
                           fmt::format("cannot inspect node {}: {}", name, result.error().context));
    }
    surveys[name] = *result;
  }
  co_return surveys;
}

ports::Task<void> StorageModule::refresh_samples() {
  const bool is_old = !report_ || context_.timers.now() > reported_at_ + kSampleAge;
  if (context_.service.view()->ceph.exists() && is_old && !std::exchange(is_reporting_, true)) {
    ports::spawn(context_.logic, update_report());
  }
  co_return;
}

std::vector<Sample> StorageModule::samples() const {
  const container::StatePtr view = context_.service.view();
  std::vector<Sample> samples;
  if (!view->ceph.exists() || !report_) return samples;
  const auto add = [&](const char* name, const char* help, auto value) {
    samples.push_back(sample_of(std::string("clouduler_container_storage_") + name, help,
                                Sample::Kind::gauge, static_cast<double>(value)));
  };
  using container::CephCondition;
  const container::CephHealth health = assess(view->ceph, *report_ ? &**report_ : nullptr);
  add("healthy", "1 if the storage keeps working when any one host fails, otherwise 0",
      health.condition == CephCondition::healthy);
  add("available", "1 if all data is known to be readable and writable, otherwise 0",
      health.condition <= CephCondition::degraded);
  if (*report_)
    add("ceph_errors", "Errors that Ceph reports, whether or not they affect the data",
        health.errors.size());
  if (!health.copies) return samples;
  add("inconsistent_groups", "Placement groups that have a corrupt copy",
      (*report_)->inconsistent.size());
  add("copies", "Current copies of the data that has the fewest", *health.copies);
  add("rebuilt_ratio", "Progress of a rebuild; 1 if there is none",
      health.rebuilt_percent.value_or(100) / 100.0);
  add("fullest_disk_ratio", "Used share of the fullest disk; writes stop at 0.95",
      health.fullest_percent / 100.0);
  add("size_bytes", "Capacity of the storage, with all copies", health.capacity_bytes);
  add("used_bytes", "Size of one copy of the data", health.used_bytes);
  add("disks_down", "Disks whose OSD is down",
      std::ranges::count((*report_)->osds, false, &container::CephOsd::is_up));
  return samples;
}

}  // namespace drivers
