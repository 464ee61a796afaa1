#include "containers/service/modules/volume_backups/backup_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_backups/restore_choice.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/modules/volume_jobs/storage_check.h"

namespace drivers {
namespace {

using container::RestoreItem;
using container::VolumeJob;
using container::VolumeSnapshot;
using core::Errc;
using core::Result;
using ports::Task;

constexpr std::size_t kSnapshotIdDigits = 64;

Task<Result<std::vector<VolumeSnapshot>>> read_snapshots(const BackupContext& context) {
  CO_TRY(ports::RepositoryAccess access, context.access());
  co_return co_await context.repository.list(std::move(access));
}

VolumeJobTask begin_planned_job(VolumeBackupsModule& module, VolumeJob job, core::Index seen) {
  CO_TRY(const core::Index id, co_await module.begin(job, seen));
  co_return with_job_instances(*module.context().view(), id, job);
}

Result<std::vector<RestoreItem>> restore_items_of(const api::NewVolumeRestore& request) {
  std::vector<RestoreItem> items;
  for (const api::VolumeToRestore& volume : request.volumes) {
    const auto is_listed = [&](const RestoreItem& item) { return item.volume.name == volume.name; };
    if (volume.snapshot.size() != kSnapshotIdDigits ||
        volume.snapshot.find_first_not_of("0123456789abcdef") != std::string::npos ||
        std::ranges::any_of(items, is_listed)) {
      return core::fail(Errc::invalid,
                        "each volume needs its own 'name', and a 'snapshot' of 64 hexadecimal "
                        "digits");
    }
    items.push_back({{volume.name, volume.node}, {.id = volume.snapshot}});
  }
  return items;
}

VolumeJobTask begin_restore_of(VolumeBackupsModule& module, std::vector<RestoreItem> items,
                               std::string node, bool may_replace) {
  const container::StatePtr view = module.context().view();
  CO_TRY(VolumeJob job, plan_restore_job(*view, items, node));
  if (!may_replace) {
    CO_TRY(const auto found,
           co_await check_job_storage(module.context().jobs, job, JobStage::planned));
    for (std::size_t i = 0; i < found.size(); ++i) {
      if (!replaces_volume_data(*view, job.transfers[i], found[i])) continue;
      co_return core::fail(Errc::conflict,
                           fmt::format("volume {} has data", job.transfers[i].volume.name),
                           "confirm its replacement with --yes");
    }
  }
  co_return co_await begin_planned_job(module, std::move(job), view->applied);
}

}  // namespace

api::VolumeBackupStatus volume_backup_status(const ApiMoment& now) {
  const container::State& state = *now.view;
  std::map<container::VolumeKey, std::size_t> numbers;
  std::size_t number = 0;
  for (const container::BackupGroup& group : backup_groups(state)) {
    ++number;
    for (const container::VolumeKey& key : group.volumes) numbers[key] = number;
  }
  std::vector<api::VolumeWithBackup> volumes;
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.is_retired()) continue;
    volumes.push_back({.name = key.name,
                       .node = key.node,
                       .stack = row.stack,
                       .group = unless_zero(numbers[key]),
                       .backup = volume_backup_of(state, key, now.date_ms())});
  }
  return {.repository = unless_empty(state.volume_backups.settings.repository),
          .job = unless_zero(core::raw(running_backup(state))),
          .volumes = std::move(volumes),
          .warnings = warnings_of(volume_backup_problems(state, now.date_ms()))};
}

VolumeJobTask begin_volume_backup(ApiCall& call, api::NewVolumeBackup request) {
  const container::StatePtr view = call.service.view();
  CO_TRY(const container::BackupGroup group, backup_group_of(*view, request.volume, request.node));
  CO_TRY(VolumeJob job, plan_backup_job(*view, group));
  co_return co_await begin_planned_job(*call.options.modules.volume_backups, std::move(job),
                                       view->applied);
}

Task<Result<api::VolumeSnapshotList>> list_volume_snapshots(ApiCall& call) {
  api::VolumeSnapshotList list;
  if (const auto required = require_backup_repository(*call.service.view()); !required) {
    list.warnings.push_back(required.error().context);
    co_return list;
  }
  CO_TRY(const std::vector<VolumeSnapshot> snapshots,
         co_await read_snapshots(call.options.modules.volume_backups->context()));
  for (const VolumeSnapshot& one : snapshots) {
    list.snapshots.push_back({.id = one.id,
                              .time = time_text(one.at_ms),
                              .volume = one.volume,
                              .node = one.node,
                              .stack = one.stack,
                              .cluster = one.cluster});
  }
  co_return list;
}

Task<Result<api::VolumeRestorePlan>> plan_volume_restore_request(
    ApiCall& call, api::VolumeRestoreSelection request) {
  if (request.snapshot == "") co_return core::fail(Errc::invalid, "'snapshot' must not be empty");
  const BackupContext& context = call.options.modules.volume_backups->context();
  CO_TRY(const std::vector<VolumeSnapshot> snapshots, co_await read_snapshots(context));
  const container::RestoreSelection selection{request.volumes, request.stack, request.all,
                                              request.snapshot.value_or(""), request.node};
  CO_TRY(const container::RestoreChoice choice,
         choose_restore(*context.view(), selection, snapshots,
                        context.jobs.plausible_now().date_ms()));
  api::VolumeRestorePlan plan{.groups = {}, .warnings = choice.warnings};
  for (const std::vector<RestoreItem>& group : choice.groups) {
    std::vector<api::RestoredVolume>& volumes = plan.groups.emplace_back().volumes;
    for (const RestoreItem& item : group) {
      volumes.push_back({.name = item.volume.name,
                         .node = item.volume.node,
                         .snapshot = item.snapshot.id,
                         .time = time_text(item.snapshot.at_ms),
                         .cluster = item.snapshot.cluster});
    }
  }
  co_return plan;
}

Result<VolumeJobTask> begin_volume_restore(ApiCall& call, api::NewVolumeRestore request) {
  TRY(std::vector<RestoreItem> items, restore_items_of(request));
  return begin_restore_of(*call.options.modules.volume_backups, std::move(items),
                          std::move(request.node), request.replace);
}

}  // namespace drivers
