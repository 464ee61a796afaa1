#include "containers/service/modules/storage/storage_keeper.h"

#include <fmt/format.h>

#include "base/ports/concurrency.h"
#include "containers/model/storage/host_checks.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/storage_messages.h"

namespace drivers {
namespace {

using CephStepKind = container::CephStep::Kind;

/// After a failed step or without a quorum. An operator may be installing a missing package.
constexpr core::Time kStorageRetryPause = std::chrono::seconds(3);
/// A dying disk can hang, and must not delay its own replacement.
constexpr core::Time kLabelTimeout = std::chrono::seconds(5);
/// Ceph's statistics take a few seconds to show that a scrub has begun.
constexpr core::Time kScrubStartPause = std::chrono::seconds(15);
/// Each other node can overtake a proposal once.
constexpr std::size_t kMaxRecordAttempts = container::kMaxCephHosts + 1;

}  // namespace

ports::Task<void> StorageKeeper::run() {
  for (;;) {
    const container::StatePtr view = context_.service.view();
    if (!view->ceph.exists()) {
      machine_ = container::CephMachine();
      set_problem("");
      co_await row_changed(view->ceph.version);
      continue;
    }
    core::Time pause = kStorageRetryPause;
    if (context_.service.status().has_quorum) pause = co_await pass(view);
    co_await ports::first_of(row_changed(view->ceph.version),
                             context_.timers.sleep_until(context_.timers.now() + pause));
  }
}

ports::Task<void> StorageKeeper::row_changed(core::Index version) {
  for (auto view = context_.service.view(); view->ceph.version == version;
       view = context_.service.view()) {
    co_await context_.service.changed(view->applied);
  }
}

ports::Task<void> StorageKeeper::cancellation(container::CephStep step) {
  for (auto view = context_.service.view(); !is_cancelled(view->ceph, step);
       view = context_.service.view()) {
    co_await row_changed(view->ceph.version);
  }
}

ports::Task<core::Result<void>> StorageKeeper::inspect_machine(std::string self) {
  CO_TRY(machine_.setup, co_await host_.setup());
  machine_.disks.clear();
  const container::InventoryRequest request;
  const auto first = co_await ports::first_of(
      host_.inventory(request), context_.timers.sleep_until(context_.timers.now() + kLabelTimeout));
  if (first.index() != 0 || !std::get<0>(first)) co_return core::Result<void>();
  const container::HostInventory& inventory = *std::get<0>(first);
  machine_.disks = inventory.disks;
  if (!std::exchange(was_drive_open_, inventory.is_drive_open) && inventory.is_drive_open) {
    context_.log_warning(container::open_drive_warning({self}));
  }
  co_return core::Result<void>();
}

ports::Task<core::Time> StorageKeeper::pass(container::StatePtr view) {
  const std::string self = node_name(*view, context_.service.status().self);
  const auto inspected = co_await inspect_machine(self);
  if (!inspected) {
    set_problem(inspected.error().context);
    co_return kStorageRetryPause;
  }
  container::CephAnswer report;
  container::CephPlan plan = plan_ceph(*view, self, machine_, report);
  if (plan.needs_report) {
    report = co_await host_.report(container::ReportScope::all);
    plan = plan_ceph(*view, self, machine_, report);
  }
  std::string problem = plan.problem;
  const auto earlier_warnings = std::exchange(unconfirmed_warnings_, std::nullopt);
  for (const container::CephStep& step : plan.steps) {
    // Ceph passes through bad states for a moment whenever an OSD comes or goes.
    if (step.kind == CephStepKind::record_warnings && step.warnings != earlier_warnings) {
      unconfirmed_warnings_ = step.warnings;
      plan.pause = kStorageRetryPause;
      continue;
    }
    const auto done = co_await carry_out(view, step);
    const bool is_scrub =
        step.kind == CephStepKind::scrub_group || step.kind == CephStepKind::repair_group;
    if (done) co_return is_scrub ? kScrubStartPause : core::Time(0);
    if (done.error().code == core::Errc::fenced) co_return kStorageRetryPause;
    problem = fmt::format("cannot {}: {}", describe(step), done.error().context);
  }
  set_problem(problem);
  co_return problem.empty() ? plan.pause : kStorageRetryPause;
}

/// fenced: the row has changed since `view`.
ports::Task<core::Result<void>> StorageKeeper::carry_out(container::StatePtr view,
                                                         container::CephStep step) {
  // A node that has just started or was cut off may have an outdated view.
  const container::SetCeph unchanged{.row = view->ceph, .event = {}};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(unchanged));
  if (!outcome.holds()) co_return core::fail(core::Errc::fenced, "the storage has changed");

  if (step.kind == CephStepKind::add_disk) CO_TRY_VOID(co_await check_device(step.disk));
  if (step.kind == CephStepKind::install_keys) {
    CO_TRY(step.keyring, co_await fetch_keyring(view));
  }
  if (step.kind == CephStepKind::finish) {
    const container::SetDefaultDrive command{container::kCephDrive, context_.timers.wall_now()};
    CO_TRY_VOID(co_await context_.service.propose(command));
  }
  const auto first = co_await ports::first_of(host_.run(step), cancellation(step));
  if (first.index() != 0) co_return core::fail(core::Errc::fenced, "the step was cancelled");
  CO_TRY_VOID(std::get<0>(first));
  if (step.kind == CephStepKind::update_files) machine_.has_current_files = true;
  if (step.kind == CephStepKind::update_settings) machine_.applied_settings = step.settings;
  if (step.kind < CephStepKind::finish) context_.log_line("storage step done: " + describe(step));
  set_problem("");
  co_return co_await record(step);
}

/// The device may have changed since the operator confirmed it.
ports::Task<core::Result<void>> StorageKeeper::check_device(container::CephDisk disk) {
  container::SurveyRequest request;
  request.devices.push_back(disk.path);
  CO_TRY(const container::HostSurvey survey, co_await host_.survey(request));
  std::string problem = device_problem(disk.device, survey.devices.at(disk.path), disk.uuid);
  if (problem.empty()) co_return core::Result<void>();
  co_return core::fail(core::Errc::conflict, std::move(problem));
}

ports::Task<core::Result<std::string>> StorageKeeper::fetch_keyring(container::StatePtr view) {
  for (const auto& [name, member] : view->ceph.members) {
    const auto node = find_node_id(*view, name);
    if (!node) continue;
    auto keyring =
        co_await call_if_reachable(context_, *node, KeyringRequest(), kStorageCallTimeout);
    if (keyring) co_return keyring;
  }
  co_return core::fail(core::Errc::unavailable, "no node that has them responds");
}

ports::Task<core::Result<void>> StorageKeeper::record(container::CephStep step) {
  for (std::size_t attempt = 0; attempt < kMaxRecordAttempts; ++attempt) {
    const container::StatePtr view = context_.service.view();
    container::SetCeph command = record_step(view->ceph, step);
    if (command.row == view->ceph) co_return core::Result<void>();
    command.at_ms = context_.timers.wall_now();
    CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(command));
    if (outcome.holds()) co_return core::Result<void>();
  }
  co_return core::fail(core::Errc::fenced, "the storage keeps changing");
}

void StorageKeeper::set_problem(std::string problem) {
  if (problem != problem_ && !problem.empty()) context_.log_warning("storage: " + problem);
  problem_ = std::move(problem);
}

}  // namespace drivers
