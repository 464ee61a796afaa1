#include "containers/service/api/backup_changes.h"

#include <utility>

#include "base/core/identity.h"
#include "base/ports/concurrency.h"
#include "containers/model/backup/backup_url.h"

namespace drivers {
namespace {

using container::BackupPlace;
using container::BackupRow;
using container::Credential;
using container::RemoteKind;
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

/// Checks that the credentials suit that kind of remote.
core::Result<void> check_access(const BackupPlace& place, RemoteKind kind) {
  if (kind == RemoteKind::ssh && place.kind != Credential::ssh_key) {
    return fail(
        Errc::invalid,
        "an SSH URL requires 'ssh_key' (--ssh-key-file), a private key without a passphrase");
  }
  if (kind == RemoteKind::ssh && !place.host_key.starts_with("SHA256:")) {
    return fail(Errc::invalid,
                "an SSH URL requires 'host_key' (--host-key) to verify the server; get the "
                "SHA256:... fingerprint with `ssh-keyscan HOST | ssh-keygen -lf -`");
  }
  if (kind != RemoteKind::ssh && (place.kind == Credential::ssh_key || !place.host_key.empty())) {
    return fail(Errc::invalid, "'ssh_key' and 'host_key' are valid only with an SSH URL");
  }
  if (kind != RemoteKind::https && place.kind == Credential::password) {
    return fail(Errc::invalid, "'password' is valid only with an HTTPS URL");
  }
  return {};
}

core::Result<void> take_credential(const api::BackupTarget& target, const BackupPlace& present,
                                   const container::SecretBox& secrets, BackupPlace& place) {
  const std::optional<std::string>& key = target.ssh_key;
  const std::optional<std::string>& password = target.password;
  if (key && password) return fail(Errc::invalid, "specify 'ssh_key' or 'password', not both");
  if (key || password) {
    place.kind = key ? Credential::ssh_key : Credential::password;
    place.credential = secrets.seal(container::kCredentialPlace, key ? *key : *password);
  } else if (place.url == present.url) {
    place.kind = present.kind;
    place.credential = present.credential;
  }
  return {};
}

/// Encrypts the credential. An omitted one keeps its `present` value only if the URL is the same,
/// so that no caller can have it sent to another host.
core::Result<BackupPlace> read_backup_request(const api::BackupTarget& target,
                                              const BackupPlace& present,
                                              const container::SecretBox& secrets) {
  TRY(const RemoteKind kind, container::check_backup_url(target.url));
  BackupPlace place;
  place.url = target.url;
  place.branch = target.branch.value_or("main");
  TRY_VOID(container::check_branch_name(place.branch));
  const bool is_same = place.url == present.url;
  place.host_key = target.host_key.value_or(is_same ? present.host_key : "");
  place.after = target.after.value_or(is_same ? present.after : "");
  if (!place.after.empty() && !core::parse_cluster_identity(place.after)) {
    return fail(Errc::invalid, "'after' must be a cluster ID of 32 hexadecimal digits");
  }
  TRY_VOID(take_credential(target, present, secrets, place));
  TRY_VOID(check_access(place, kind));
  return place;
}

api::RecoveryKey describe_recovery_key(const container::RecoveryKey& key) {
  return {.public_key = key.public_key, .made_at = time_text(key.made_ms)};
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

api::Backup git_backup_status(const container::State& state) {
  const BackupRow& row = state.backup;
  const bool is_behind = !row.place.url.empty() && row.saved != row.changed;
  api::Backup backup{.state = state_of(row),
                     .url = unless_empty(row.place.url),
                     .branch = unless_empty(row.place.branch),
                     .credentials = name_of(row.place.kind),
                     .host_key = unless_empty(row.place.host_key),
                     .after = unless_empty(row.place.after),
                     .commit = unless_empty(row.commit),
                     .saved_at = time_text(row.saved_ms),
                     .tried_at = time_text(row.tried_ms),
                     .problem = unless_empty(row.problem),
                     .changed_at = time_text(is_behind ? row.changed_ms : 0)};
  for (const auto& [name, stack] : state.stacks) {
    if (stack.cause.kind == container::DeployCause::Kind::run) continue;  // Never backed up.
    if (!stack.inputs) backup.incomplete.push_back(name);
  }
  if (!state.recovery.public_key.empty())
    backup.recovery_key = describe_recovery_key(state.recovery);
  return backup;
}

ports::Task<core::Result<api::Backup>> configure_git_backup(ApiCall& call,
                                                            api::BackupTarget target) {
  const container::StatePtr view = call.service.view();
  CO_TRY(container::BackupPlace place,
         read_backup_request(target, view->backup.place, call.options.secrets));
  if (view->recovery.public_key.empty()) {
    co_return fail(Errc::conflict,
                   "the cluster has no recovery key, which is needed to restore a backup; create "
                   "one with `clouduler recovery-key create`");
  }
  CO_TRY_VOID(co_await propose_backup(call, std::move(place)));
  co_return git_backup_status(*call.service.view());
}

ports::Task<core::Result<api::Backup>> turn_off_git_backup(ApiCall& call) {
  const container::BackupPlace none;
  CO_TRY_VOID(co_await propose_backup(call, none));
  co_return git_backup_status(*call.service.view());
}

ports::Task<core::Result<api::Backup>> run_git_backup(ApiCall& call,
                                                      http::IgnoredFields /*request*/) {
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
  api::Backup response = git_backup_status(*view);
  response.checked = view->backup.tried >= asked;
  co_return response;
}

ports::Task<core::Result<api::RecoveryKey>> set_recovery_key(ApiCall& call,
                                                             api::NewRecoveryKey request) {
  CO_TRY(container::RecoveryKey key, call.options.seal_keys(request.public_key));
  key.made_ms = call.timers.wall_now();
  container::Command command = container::SetRecoveryKey{.key = std::move(key)};
  CO_TRY_VOID(co_await call.propose(std::move(command), "the recovery key"));
  co_return describe_recovery_key(call.service.view()->recovery);
}

}  // namespace drivers
