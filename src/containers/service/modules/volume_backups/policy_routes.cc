#include "containers/service/modules/volume_backups/policy_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/volume_backups/backup_settings.h"
#include "containers/model/volume_backups/quotas.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using container::BackupMethod;
using container::State;
using core::Errc;
using core::Result;
using ports::Task;

constexpr std::size_t kMaxBackupSecretBytes = 4096;
constexpr std::size_t kQuotaReadsAtOnce = 8;  // Each one starts a process.

const BackupContext& backup_context_of(const ApiCall& call) {
  return call.options.modules.volume_backups->context();
}

Task<Result<void>> change_backup_settings(const ApiCall& call, container::Texts changes) {
  const container::StatePtr view = call.service.view();
  CO_TRY_VOID(view->cluster.require(container::feature::kVolumeBackups));
  container::SetVolumeBackupSettings command{.settings = {}, .seen = view->volume_backups.version};
  CO_TRY(command.settings, with_backup_settings(view->volume_backups.settings, changes));
  command.at_ms = call.timers.wall_now();
  const std::string subject = "the settings of volume backups";
  CO_TRY_VOID(co_await call.propose(std::move(command), subject));
  co_return Result<void>();
}

/// The request's field, or else the secret that the cluster has.
Result<std::string> given_or_stored_secret(const ApiCall& call, const char* field,
                                           std::optional<std::string> text, const char* secret) {
  if (!text) return read_backup_secret(backup_context_of(call).jobs, secret);
  while (text->ends_with('\n') || text->ends_with('\r')) text->pop_back();
  if (text->empty() || text->size() > kMaxBackupSecretBytes ||
      text->find('\0') != std::string::npos) {
    return core::fail(Errc::invalid, fmt::format("'{}' must have 1 to {} bytes, and no NUL", field,
                                                 kMaxBackupSecretBytes));
  }
  return std::move(*text);
}

Task<Result<void>> store_backup_secret(const ApiCall& call, std::string name, std::string text) {
  const container::StatePtr view = call.service.view();
  container::PutFile command{.file = {.is_secret = true, .name = name},
                             .text = call.options.secrets.seal(container::place_of("", name), text),
                             .at_ms = call.timers.wall_now()};
  const auto present = view->files.find(command.file);
  if (present != view->files.end()) command.seen = present->second.version;
  const std::string subject = "secret " + name;
  CO_TRY_VOID(co_await call.propose(std::move(command), subject));
  co_return Result<void>();
}

/// A repeated setup must not replace the cluster's repository while its storage is unmounted.
Task<Result<std::string>> open_chosen_repository(const BackupContext& context,
                                                 ports::RepositoryAccess access, bool may_create) {
  const bool is_in_use = context.view()->volume_backups.settings.repository == access.location;
  const auto id = co_await context.repository.open(access, may_create && !is_in_use);
  if (id || !is_in_use || !may_create) co_return id;
  co_return core::fail(Errc::conflict, id.error().problem(),
                       "check the password and the mount; to replace a repository that is lost, "
                       "first run `clouduler settings set volume_backups.repository=`");
}

Task<container::Words> repository_warnings(const BackupContext& context) {
  const container::StatePtr view = context.view();
  TaskGroup<core::NodeId, Result<std::uint64_t>> checks(context.jobs.logic);
  for (const auto& node : view->nodes) {
    checks.start(node.first, context.send(node.first, CheckRepository(), kBackupCallTimeout));
  }
  const auto results = co_await checks.results();
  container::Words warnings =
      warnings_of(volume_backup_problems(*view, context.jobs.plausible_now().date_ms()));
  for (const auto& result : results) {
    if (!result.second) warnings.push_back(result.second.error().context);
  }
  if (view->backup.place.url.empty()) {
    warnings.emplace_back(
        "the cluster has no git backup, so keep the repository's password outside the cluster; "
        "see `clouduler backup set`");
  }
  co_return warnings;
}

Result<std::string> existing_volume(const State& state, const std::string& address) {
  TRY_VOID(state.cluster.require(container::feature::kVolumeBackups));
  std::string name = volume_at(state.volumes, address);
  if (!copies_of(state.volumes, name).empty()) return name;
  return core::fail(Errc::not_found, fmt::format("volume '{:.250}' does not exist", address),
                    "see `clouduler volume ls`");
}

Result<void> check_rule_fits(const State& state, const std::string& name,
                             const container::BackupRule& rule) {
  const auto& [key, row] = copies_of(state.volumes, name).front();
  if (rule.method == BackupMethod::none) return {};
  if (row.has_driver) {
    return core::fail(Errc::conflict,
                      fmt::format("volume {} has a Docker driver or driver options", name),
                      "back it up with the tools of that storage");
  }
  if (rule.method != BackupMethod::snapshot || is_cephfs_drive(state, row.storage.drive)) return {};
  return core::fail(Errc::conflict,
                    fmt::format("volume {} is on {}, and only a drive of the type cephfs has "
                                "snapshots",
                                name, location_text(key, row.storage)),
                    "choose stop or command");
}

Task<Result<api::VolumeName>> propose_volume_policy(const ApiCall& call,
                                                    container::SetVolumePolicy command) {
  const std::string name = command.volume;
  const std::string subject = "volume " + name;
  command.at_ms = call.timers.wall_now();
  CO_TRY_VOID(co_await call.propose(std::move(command), subject));
  co_return api::VolumeName{.name = name};
}

/// Applies the quota on the volume's keeper, and returns the bytes in use.
Task<Result<std::uint64_t>> send_quota_call(const BackupContext& context, std::string name,
                                            std::optional<std::uint64_t> bytes) {
  const container::StatePtr view = context.view();
  const std::string keeper = quota_keeper_of(*view, name);
  if (keeper.empty()) {
    co_return core::fail(Errc::conflict,
                         "the volume has no data on a cephfs drive that a node can reach");
  }
  const ApplyQuota call{.storage = view->volumes.rows.at({name, ""}).storage, .quota_bytes = bytes};
  co_return co_await context.send(member_named(*view, keeper), call, kBackupCallTimeout);
}

api::VolumeQuota volume_quota(const std::string& name, std::uint64_t quota_bytes,
                              const Result<std::uint64_t>& used) {
  return {.name = name,
          .quota_bytes = unless_zero(quota_bytes),
          .used_bytes = used ? std::optional(*used) : std::nullopt,
          .problem = used ? std::nullopt : std::optional(used.error().context)};
}

}  // namespace

Task<Result<api::VolumeBackupSettings>> set_backup_settings(
    ApiCall& call, std::map<std::string, api::Nullable<std::string>> request) {
  container::Texts changes;
  for (auto& [name, text] : request) changes[name] = std::move(text).value_or("");
  CO_TRY_VOID(co_await change_backup_settings(call, std::move(changes)));
  co_return volume_backup_settings(*call.service.view());
}

Task<Result<api::VolumeBackupSettings>> set_backup_repository(ApiCall& call,
                                                              api::VolumeBackupRepository request) {
  const BackupContext& context = backup_context_of(call);
  CO_TRY_VOID(context.view()->cluster.require(container::feature::kVolumeBackups));
  ports::RepositoryAccess access{.location = request.repository};
  CO_TRY_VOID(container::check_repository_location(access.location));
  CO_TRY(access.password, given_or_stored_secret(call, "password", request.password,
                                                 container::kBackupPasswordSecret));
  std::string credentials;
  if (container::is_s3_repository(access.location)) {
    CO_TRY(credentials, given_or_stored_secret(call, "s3_credentials", request.s3_credentials,
                                               container::kBackupS3Secret));
    CO_TRY(access.variables, container::parse_s3_credentials(credentials));
  } else if (request.s3_credentials) {
    co_return core::fail(Errc::invalid, "S3 credentials need a repository that begins with s3:");
  }
  CO_TRY(access.id, co_await open_chosen_repository(context, access, request.create));

  std::string name = container::kBackupPasswordSecret;
  CO_TRY_VOID(co_await store_backup_secret(call, name, access.password));
  name = container::kBackupS3Secret;
  Result<void> stored;
  if (!credentials.empty()) stored = co_await store_backup_secret(call, name, credentials);
  container::Texts changes{{"repository", access.location}, {"repository_id", access.id}};
  if (stored) stored = co_await change_backup_settings(call, std::move(changes));
  if (!stored) {
    co_return core::fail(stored.error(), stored.error().context +
                                             "; the password is stored already, and backups may "
                                             "fail until you repeat the command");
  }
  const container::Words warnings = co_await repository_warnings(context);
  api::VolumeBackupSettings response = volume_backup_settings(*context.view());
  response.warnings = warnings;
  co_return response;
}

Task<Result<api::VolumeName>> set_backup_method(ApiCall& call, api::VolumeBackupMethod request) {
  const container::StatePtr view = call.service.view();
  container::SetVolumePolicy command;
  command.backup = {.command = request.command, .service = request.service};
  CO_TRY(command.backup->method, container::parse_backup_method(request.method.text));
  CO_TRY_VOID(check_backup_rule(*command.backup));
  CO_TRY(command.volume, existing_volume(*view, call.name));
  CO_TRY_VOID(check_rule_fits(*view, command.volume, *command.backup));
  co_return co_await propose_volume_policy(call, std::move(command));
}

Task<Result<api::VolumeName>> resume_volume_backups(ApiCall& call, http::NoFields /*request*/) {
  container::SetVolumePolicy command{.volume = {}, .resumes = true};
  CO_TRY(command.volume, existing_volume(*call.service.view(), call.name));
  co_return co_await propose_volume_policy(call, std::move(command));
}

Task<Result<api::VolumeQuotaList>> list_volume_quotas(ApiCall& call) {
  const container::StatePtr view = call.service.view();
  container::Words names;
  for (const auto& [name, policy] : view->volumes.policies) {
    if (policy.quota_bytes.value_or(0) != 0 && !copies_of(view->volumes, name).empty()) {
      names.push_back(name);
    }
  }
  std::vector<api::VolumeQuota> quotas(names.size());
  for (std::size_t next = 0; next < names.size();) {
    TaskGroup<std::size_t, Result<std::uint64_t>> reads(call.logic);
    for (const std::size_t end = std::min(next + kQuotaReadsAtOnce, names.size()); next < end;
         ++next) {
      reads.start(next, send_quota_call(backup_context_of(call), names[next], std::nullopt));
    }
    const auto results = co_await reads.results();
    for (const auto& [index, used] : results) {
      const std::string& name = names[index];
      quotas[index] = volume_quota(name, *policy_of(*view, name).quota_bytes, used);
    }
  }
  co_return api::VolumeQuotaList{.quotas = std::move(quotas)};
}

Task<Result<api::VolumeQuota>> set_volume_quota(ApiCall& call, api::NewVolumeQuota request) {
  if (request.bytes && *request.bytes == 0) {
    co_return core::fail(Errc::invalid, "'bytes' must be a positive number, or null for no quota");
  }
  const container::StatePtr view = call.service.view();
  CO_TRY(const container::SetVolumePolicy command,
         plan_quota(*view, call.name, request.bytes.value_or(0)));
  // A quota that Ceph refuses is not stored.
  const auto used =
      co_await send_quota_call(backup_context_of(call), command.volume, command.quota_bytes);
  if (!used && request.bytes && !quota_keeper_of(*view, command.volume).empty()) {
    co_return std::unexpected(used.error());
  }
  const auto stored = co_await propose_volume_policy(call, command);
  if (!stored) {  // No node corrects the quota of a volume whose policy has none.
    const std::uint64_t previous = policy_of(*view, command.volume).quota_bytes.value_or(0);
    (void)co_await send_quota_call(backup_context_of(call), command.volume, previous);
    co_return std::unexpected(stored.error());
  }
  co_return volume_quota(command.volume, *command.quota_bytes, used);
}

}  // namespace drivers
