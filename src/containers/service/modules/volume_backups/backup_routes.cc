#include "containers/service/modules/volume_backups/backup_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_backups/restore_choice.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/modules/volume_jobs/job_routes.h"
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

ApiJson snapshot_json(const VolumeSnapshot& snapshot) {
  return {{"id", snapshot.id},         {"time", time_json(snapshot.at_ms)},
          {"volume", snapshot.volume}, {"node", snapshot.node},
          {"stack", snapshot.stack},   {"cluster", snapshot.cluster}};
}

Task<Result<std::vector<VolumeSnapshot>>> read_snapshots(const BackupContext& context) {
  CO_TRY(ports::RepositoryAccess access, context.access());
  co_return co_await context.repository.list(std::move(access));
}

ApiTask begin_planned_job(VolumeBackupsModule& module, VolumeJob job, core::Index seen) {
  CO_TRY(const core::Index id, co_await module.begin(job, seen));
  co_return with_job_instances(*module.context().view(), id, job);
}

ApiTask begin_backup_of(VolumeBackupsModule& module, std::string volume, std::string node) {
  const container::StatePtr view = module.context().view();
  CO_TRY(const container::BackupGroup group, backup_group_of(*view, volume, node));
  CO_TRY(VolumeJob job, plan_backup_job(*view, group));
  co_return co_await begin_planned_job(module, std::move(job), view->applied);
}

ApiTask plan_restore_of(const BackupContext& context, container::RestoreSelection selection) {
  CO_TRY(const std::vector<VolumeSnapshot> snapshots, co_await read_snapshots(context));
  const container::StatePtr view = context.view();
  CO_TRY(const container::RestoreChoice choice,
         choose_restore(*view, selection, snapshots, context.jobs.plausible_now().date_ms()));
  ApiJson groups = ApiJson::array();
  for (const std::vector<RestoreItem>& group : choice.groups) {
    ApiJson volumes = ApiJson::array();
    for (const RestoreItem& item : group) {
      volumes.push_back({{"name", item.volume.name},
                         {"node", item.volume.node},
                         {"snapshot", item.snapshot.id},
                         {"time", time_json(item.snapshot.at_ms)},
                         {"cluster", item.snapshot.cluster}});
    }
    groups.push_back(ApiJson{{"volumes", std::move(volumes)}});
  }
  co_return ApiJson{{"groups", std::move(groups)}, {"warnings", choice.warnings}};
}

Result<std::vector<RestoreItem>> read_restore_items(const ApiJson& body) {
  const ApiJson volumes = body.value("volumes", ApiJson());
  if (!volumes.is_array()) return core::fail(Errc::invalid, "'volumes' must be a list");
  std::vector<RestoreItem> items;
  for (const ApiJson& volume : volumes) {
    if (!volume.is_object()) return core::fail(Errc::invalid, "each volume must be an object");
    TRY_VOID(check_names(volume, {"name", "node", "snapshot", "time", "cluster"}));
    TRY(const auto name, text_in(volume, "name"));
    TRY(const auto node, text_in(volume, "node"));
    TRY(const auto id, text_in(volume, "snapshot"));
    const auto is_listed = [&name](const RestoreItem& item) { return item.volume.name == name; };
    if (!name || !id || id->size() != kSnapshotIdDigits ||
        id->find_first_not_of("0123456789abcdef") != std::string::npos ||
        std::ranges::any_of(items, is_listed)) {
      return core::fail(Errc::invalid,
                        "each volume needs its own 'name', and a 'snapshot' of 64 hexadecimal "
                        "digits");
    }
    items.push_back({{*name, node.value_or("")}, {.id = *id}});
  }
  return items;
}

ApiTask begin_restore_of(VolumeBackupsModule& module, std::vector<RestoreItem> items,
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

ApiJson volume_backups_json(const ApiMoment& now) {
  const container::State& state = *now.view;
  std::map<container::VolumeKey, std::size_t> numbers;
  std::size_t number = 0;
  for (const container::BackupGroup& group : backup_groups(state)) {
    ++number;
    for (const container::VolumeKey& key : group.volumes) numbers[key] = number;
  }
  ApiJson volumes = ApiJson::array();
  for (const auto& [key, row] : state.volumes.rows) {
    if (row.is_retired()) continue;
    ApiJson volume{{"name", key.name}, {"node", key.node}, {"stack", row.stack}};
    volume["group"] = numbers.contains(key) ? ApiJson(numbers.at(key)) : ApiJson();
    volume["backup"] = backup_status_json(state, key, now.date_ms());
    volumes.push_back(std::move(volume));
  }
  const core::Index job = running_backup(state);
  return {{"repository", text_or_null(state.volume_backups.settings.repository)},
          {"job", job == core::Index{} ? ApiJson() : ApiJson(core::raw(job))},
          {"volumes", std::move(volumes)},
          {"warnings", volume_backup_warnings(state, now.date_ms())}};
}

Result<ApiTask> begin_volume_backup(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"volume", "node"}));
  TRY(const auto volume, text_in(body, "volume"));
  TRY(const auto node, text_in(body, "node"));
  if (!volume) return core::fail(Errc::invalid, "'volume' is required");
  return begin_backup_of(*call.options.modules.volume_backups, *volume, node.value_or(""));
}

ApiTask list_volume_snapshots(ApiCall& call) {
  if (const auto required = require_backup_repository(*call.service.view()); !required) {
    co_return ApiJson{{"snapshots", ApiJson::array()},
                      {"warnings", container::Words(1, required.error().context)}};
  }
  CO_TRY(const std::vector<VolumeSnapshot> snapshots,
         co_await read_snapshots(call.options.modules.volume_backups->context()));
  ApiJson list = ApiJson::array();
  for (const VolumeSnapshot& snapshot : snapshots) list.push_back(snapshot_json(snapshot));
  co_return ApiJson{{"snapshots", std::move(list)}, {"warnings", ApiJson::array()}};
}

Result<ApiTask> plan_volume_restore_request(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"volumes", "stack", "all", "snapshot", "node"}));
  const ApiJson volumes = body.value("volumes", ApiJson::array());
  if (!is_text_list(volumes)) return core::fail(Errc::invalid, "'volumes' must be a list of names");
  TRY(const auto stack, text_in(body, "stack"));
  TRY(const bool is_all, flag_in(body, "all", false));
  TRY(const auto snapshot, text_in(body, "snapshot"));
  TRY(const auto node, text_in(body, "node"));
  if (snapshot == "") return core::fail(Errc::invalid, "'snapshot' must not be empty");
  return plan_restore_of(call.options.modules.volume_backups->context(),
                         {volumes.get<container::Words>(), stack.value_or(""), is_all,
                          snapshot.value_or(""), node.value_or("")});
}

Result<ApiTask> begin_volume_restore(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"volumes", "node", "replace"}));
  TRY(std::vector<RestoreItem> items, read_restore_items(body));
  TRY(const auto node, text_in(body, "node"));
  TRY(const bool may_replace, flag_in(body, "replace", false));
  return begin_restore_of(*call.options.modules.volume_backups, std::move(items), node.value_or(""),
                          may_replace);
}

}  // namespace drivers
