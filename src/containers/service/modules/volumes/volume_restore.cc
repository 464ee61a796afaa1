#include "containers/service/modules/volumes/volume_restore.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/backup/volume_backup.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/api/asked.h"

namespace drivers {
namespace {

constexpr int kMaxRestoreAttempts = 5;  // A node that reports one of the volumes makes one fail.

api::VolumeRecordsRestored restored_records(const container::State& state,
                                            const container::VolumeTable& saved,
                                            const container::VolumeChanges& changes) {
  api::VolumeRecordsRestored response{.change = changes.empty() ? "none" : "new"};
  for (const auto& [key, row] : saved.rows) {
    const std::string location = location_text(key, row.storage);
    if (changes.put.contains(key)) {
      response.added.push_back({.name = key.name, .location = location});
    }
    const auto copies = copies_of(state.volumes, key.name);
    if (copies.empty()) continue;
    const auto same = state.volumes.rows.find(key);
    if (same != state.volumes.rows.end() && same->second.storage == row.storage) continue;
    response.warnings.push_back(fmt::format(
        "volume {} keeps its current location, {}, instead of the backup's, {}", key.name,
        location_text(copies.front().first, copies.front().second.storage), location));
  }
  return response;
}

ports::Task<core::Result<void>> propose_saved_policies(
    const ApiCall& call, std::vector<container::SetVolumePolicy> commands) {
  for (container::SetVolumePolicy& command : commands) {
    command.at_ms = call.timers.wall_now();
    const std::string subject = "volume " + command.volume;
    CO_TRY_VOID(co_await call.propose(command, subject));
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<api::VolumeRecordsRestored>> propose_saved_rows(
    const ApiCall& call, container::VolumeTable saved, bool is_dry) {
  for (int attempt = 1;; ++attempt) {
    const container::StatePtr view = call.service.view();
    CO_TRY_VOID(
        view->cluster.require(container::feature::kVolumeRows.named("restoring volume records")));
    const container::ChangeVolumes command{plan_volume_restore(*view, saved),
                                           call.timers.wall_now()};
    auto response = restored_records(*view, saved, command.changes);
    const auto policies = plan_policy_restore(*view, saved);
    if (!policies.empty()) {
      CO_TRY_VOID(view->cluster.require(container::feature::kVolumeBackups));
      response.change = "new";
    }
    if (is_dry) co_return response;
    cmdlog::Outcome outcome;
    if (!command.changes.empty()) {
      CO_TRY(outcome, co_await call.service.propose(command));
    }
    if (outcome.holds()) {
      CO_TRY_VOID(co_await propose_saved_policies(call, policies));
      co_return response;
    }
    if (outcome.verdict != cmdlog::Verdict::changed_since || attempt == kMaxRestoreAttempts) {
      co_return std::unexpected(refusal(outcome.verdict, "the volumes"));
    }
  }
}

}  // namespace

core::Result<ports::Task<core::Result<api::VolumeRecordsRestored>>> restore_volume_rows(
    ApiCall& call, api::VolumeRecordRestore request) {
  auto saved = container::read_saved_volumes(request.saved, "the request");
  if (!saved) return core::fail(core::Errc::invalid, saved.error().context);
  if (saved->rows.size() > container::kMaxRestoredVolumes) {
    return core::fail(core::Errc::invalid,
                      fmt::format("the request has {} volumes, and the limit is {}; restore the "
                                  "stacks in parts with --stack",
                                  saved->rows.size(), container::kMaxRestoredVolumes));
  }
  return propose_saved_rows(call, std::move(*saved), request.dry_run);
}

}  // namespace drivers
