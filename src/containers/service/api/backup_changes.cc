#include "containers/service/api/backup_changes.h"

#include <utility>

#include "base/ports/concurrency.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/backup_request.h"

namespace drivers {
namespace {

using container::BackupRow;
using core::Errc;
using core::fail;

constexpr core::Time kLookPatience = std::chrono::seconds(20);

const char* name_of(container::Credential kind) {
  switch (kind) {
    case container::Credential::ssh_key: return "ssh-key";
    case container::Credential::password: return "password";
    default: return "none";
  }
}

const char* state_of(const BackupRow& row) {
  if (row.place.url.empty()) return "off";
  if (!row.problem.empty()) return "failing";
  return row.saved == row.changed ? "saved" : "waiting";
}

ApiJson recovery_key_json(const container::RecoveryKey& key) {
  if (key.public_key.empty()) return nullptr;
  return ApiJson{{"public_key", key.public_key}, {"made_at", time_json(key.made_ms)}};
}

/// Returns the new version of the configuration.
ports::Task<core::Result<std::uint64_t>> propose_backup(const ApiCall& call,
                                                        container::BackupPlace place) {
  container::SetBackup command{.place = std::move(place),
                               .seen = call.service.view()->backup.version,
                               .at_ms = call.timers.wall_now()};
  return call.propose(std::move(command), "the backup configuration");
}

}  // namespace

ApiJson backup_json(const container::State& state) {
  const BackupRow& row = state.backup;
  const bool is_off = row.place.url.empty();
  ApiJson incomplete = ApiJson::array();
  for (const auto& [name, stack] : state.stacks) {
    if (stack.cause.kind == container::DeployCause::Kind::run) continue;  // Never backed up.
    if (!stack.inputs) incomplete.push_back(name);
  }
  return ApiJson{{"state", state_of(row)},
                 {"url", text_or_null(row.place.url)},
                 {"branch", text_or_null(row.place.branch)},
                 {"credentials", name_of(row.place.kind)},
                 {"host_key", text_or_null(row.place.host_key)},
                 {"after", text_or_null(row.place.after)},
                 {"commit", text_or_null(row.commit)},
                 {"saved_at", time_json(row.saved_ms)},
                 {"tried_at", time_json(row.tried_ms)},
                 {"problem", text_or_null(row.problem)},
                 {"changed_at",
                  time_json(is_off || row.saved == row.changed ? core::WallMs{0} : row.changed_ms)},
                 {"incomplete", std::move(incomplete)},
                 {"recovery_key", recovery_key_json(state.recovery)}};
}

ApiTask configure_git_backup(ApiCall& call) {
  const container::StatePtr view = call.service.view();
  CO_TRY(container::BackupPlace place,
         read_backup_request(call.body, view->backup.place, call.options.secrets));
  if (view->recovery.public_key.empty()) {
    co_return fail(Errc::conflict,
                   "the cluster has no recovery key, which is needed to restore a backup; create "
                   "one with `clouduler recovery-key create`");
  }
  CO_TRY_VOID(co_await propose_backup(call, std::move(place)));
  co_return backup_json(*call.service.view());
}

ApiTask turn_off_git_backup(ApiCall& call) {
  const container::BackupPlace none;
  CO_TRY_VOID(co_await propose_backup(call, none));
  co_return backup_json(*call.service.view());
}

ApiTask run_git_backup(ApiCall& call) {
  container::StatePtr view = call.service.view();
  if (view->backup.place.url.empty()) {
    co_return fail(Errc::conflict,
                   "no backup is configured; set a repository with `clouduler backup set`");
  }
  CO_TRY(const std::uint64_t version, co_await propose_backup(call, view->backup.place));
  const core::Index asked{version};
  const core::Time until = call.timers.now() + kLookPatience;
  for (view = call.service.view(); view->backup.version == asked && view->backup.tried < asked;
       view = call.service.view()) {
    const auto first = co_await ports::first_of(call.service.changed(view->applied),
                                                call.timers.sleep_until(until));
    if (first.index() == 1) break;
  }
  view = call.service.view();
  ApiJson response = backup_json(*view);
  response["checked"] = view->backup.tried >= asked;
  co_return response;
}

ApiTask set_recovery_key(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"public_key"}));
  CO_TRY(const auto public_key, text_in(call.body, "public_key"));
  if (!public_key) co_return fail(Errc::invalid, R"(the body must be {"public_key": TEXT})");
  CO_TRY(container::RecoveryKey key, call.options.seal_keys(*public_key));
  key.made_ms = call.timers.wall_now();
  container::Command command = container::SetRecoveryKey{.key = std::move(key)};
  CO_TRY_VOID(co_await call.propose(std::move(command), "the recovery key"));
  co_return recovery_key_json(call.service.view()->recovery);
}

}  // namespace drivers
