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

ApiJson text_or_null(const std::string& text) {
  return text.empty() ? ApiJson(nullptr) : ApiJson(text);
}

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

ports::Task<core::Result<core::Index>> BackupChanges::propose(container::BackupPlace place,
                                                              core::Index seen) {
  container::Command command =
      container::SetBackup{.place = std::move(place), .seen = seen, .at_ms = timers_.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(std::move(command)));
  if (outcome.holds()) co_return core::Index{outcome.value};
  co_return tl::unexpected(refusal(outcome.verdict, "the backup configuration"));
}

BackupChanges::Answer BackupChanges::set(ApiJson asked) {
  const container::StatePtr view = service_.view();
  CO_TRY(container::BackupPlace place, read_backup_request(asked, view->backup.place, secrets_));
  if (view->recovery.public_key.empty()) {
    co_return fail(Errc::conflict,
                   "the cluster has no recovery key, which is needed to restore a backup; create "
                   "one with `clouduler recovery-key create`");
  }
  CO_TRY_VOID(co_await propose(std::move(place), view->backup.version));
  co_return backup_json(*service_.view());
}

BackupChanges::Answer BackupChanges::turn_off() {
  const container::StatePtr view = service_.view();
  CO_TRY_VOID(co_await propose(container::BackupPlace(), view->backup.version));
  co_return backup_json(*service_.view());
}

BackupChanges::Answer BackupChanges::look_now() {
  container::StatePtr view = service_.view();
  if (view->backup.place.url.empty()) {
    co_return fail(Errc::conflict,
                   "no backup is configured; set a repository with `clouduler backup set`");
  }
  CO_TRY(const core::Index asked, co_await propose(view->backup.place, view->backup.version));
  const core::Time until = timers_.now() + kLookPatience;
  for (view = service_.view(); view->backup.version == asked && view->backup.tried < asked;
       view = service_.view()) {
    const auto first =
        co_await ports::first_of(service_.changed(view->applied), timers_.sleep_until(until));
    if (first.index() == 1) break;
  }
  view = service_.view();
  ApiJson response = backup_json(*view);
  response["checked"] = view->backup.tried >= asked;
  co_return response;
}

BackupChanges::Answer BackupChanges::set_recovery_key(ApiJson asked) {
  CO_TRY_VOID(check_names(asked, {"public_key"}));
  CO_TRY(const auto public_key, text_in(asked, "public_key"));
  if (!public_key) co_return fail(Errc::invalid, R"(the body must be {"public_key": TEXT})");
  CO_TRY(container::RecoveryKey key, seal_keys_(*public_key));
  key.made_ms = timers_.wall_now();
  container::Command command = container::SetRecoveryKey{.key = std::move(key)};
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(std::move(command)));
  if (!outcome.holds()) {
    co_return tl::unexpected(refusal(outcome.verdict, "the recovery key"));
  }
  co_return recovery_key_json(service_.view()->recovery);
}

}  // namespace drivers
