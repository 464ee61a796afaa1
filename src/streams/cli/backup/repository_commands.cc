#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/core/encoding/duration.h"
#include "base/core/encoding/size_unit.h"
#include "streams/cli/backup/progress_line.h"
#include "streams/cli/backup/repository_access.h"
#include "streams/cli/server/object_stores.h"
#include "streams/cli/stream_commands.h"
#include "streams/node/repository/backup_pruner.h"
#include "streams/node/repository/backup_verifier.h"
#include "streams/protocol/admin/backups.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kListBackupsCommand = "admin backups";
constexpr const char* kVerifyBackupCommand = "admin verify-backup";
constexpr const char* kPruneBackupsCommand = "admin prune-backups";
constexpr std::uint64_t kMaxKeptBackups = 1'000'000;
constexpr std::uint64_t kMaxBackupAgeMs = std::uint64_t{36'500} * 24 * 3600 * 1000;

int print_backup_catalog(const stream::BackupCatalog& catalog, const RepositoryCall& call) {
  Json json = {{"backups", Json::array()},
               {"unfinished", Json::array()},
               {"problems", repository_problems_json(catalog.unreadable)},
               {"partial", Json::array()}};
  Json rows = Json::array();
  const auto add = [&](const stream::BackupSummary& backup, const char* list, const char* state) {
    json[list].push_back(backup_json(backup));
    Json row = backup_json(backup);
    row["state"] = state;
    row["size"] = core::size_text(backup.bytes);
    rows.push_back(std::move(row));
  };
  for (const auto& backup : catalog.backups) {
    add(backup, backup.is_partial ? "partial" : "backups",
        backup.is_partial ? "partial" : "complete");
  }
  for (const auto& backup : catalog.pending) add(backup, "unfinished", "unfinished");
  std::string text = "the repository has no backups\n";
  if (!rows.empty())
    text = table_of(rows, {"id", "state", "streams", "size", "cluster_id", "cluster"});
  text += repository_problems_text(catalog.unreadable);
  const int status = call.print(json, text);
  return catalog.unreadable.empty() ? status : kFailed;
}

ports::Task<core::Result<int>> list_repository(const RepositoryCall& call) {
  const drivers::BackupRepository::ManifestVisitor no_visitor;
  CO_TRY(const stream::BackupCatalog catalog, co_await call.repository.read_catalog(no_visitor));
  co_return print_backup_catalog(catalog, call);
}

std::string recorded_backups_text(const admin::RecordedBackups& list) {
  std::string text = "the cluster has recorded no complete backup\n";
  if (list.age_ms) {
    Json rows = Json::array();
    for (const admin::CompletedBackup& backup : list.completed) {
      rows.push_back(core::json_of(backup));
      rows.back()["size"] = core::size_text(backup.bytes);
    }
    text = table_of(rows, {"id", "streams", "size", "location"}) +
           fmt::format("the newest backup is {} old\n",
                       core::rounded_duration_text(static_cast<std::uint64_t>(*list.age_ms)));
  }
  if (!list.running.empty()) text += fmt::format("running backups: {}\n", list.running.size());
  return text;
}

AdminTask list_recorded_backups(AdminCall& call) {
  CO_TRY(const core::Time timeout, call.flags.seconds("timeout", core::Time(0)));
  const Watchdog watchdog(call.command, timeout);
  const auto body = co_await call.client.get<admin::RecordedBackups>("/admin/backups");
  if (body) co_return call.show(*body, recorded_backups_text(*body));
  if (body.error().status == 0) co_return complain(call.command, body.error());
  co_return std::unexpected(body.error());
}

int run_list_backups(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  if (flags.is_set("from")) {
    return run_on_repository(kListBackupsCommand, flags, RepositoryAccess::read, list_repository);
  }
  return run_admin(invocation, admin_options(invocation, kStreamAdmin), list_recorded_backups);
}

int print_verification(const drivers::BackupVerification& result, const RepositoryCall& call) {
  const bool is_good = result.problems.empty() && !result.intact.empty();
  const Json json = {
      {"good", is_good},           {"intact", result.intact},
      {"corrupt", result.damaged}, {"problems", repository_problems_json(result.problems)},
      {"objects", result.objects}, {"bytes", result.bytes},
      {"partial", result.partial}};
  std::string text = repository_problems_text(result.problems);
  for (const std::string& id : result.intact) text += fmt::format("backup {} is intact\n", id);
  for (const std::string& id : result.partial) {
    text += fmt::format("backup {} is partial; restoring it needs --i-accept-loss\n", id);
  }
  for (const std::string& id : result.damaged) {
    text += fmt::format("backup {} cannot be restored\n", id);
  }
  text += fmt::format("checked {} data objects ({}); problems: {}\n", result.objects,
                      core::size_text(result.bytes), result.problems.size());
  const int status = call.print(json, text);
  return is_good ? status : kFailed;
}

ports::Task<core::Result<int>> verify_repository(const RepositoryCall& call,
                                                 drivers::ObjectTransferOptions limits,
                                                 std::string id) {
  drivers::ObjectTransfer transfer(call.timers, call.watched(std::move(limits)));
  CO_TRY(const auto result, co_await drivers::verify_backups(call.repository, transfer, id));
  if (result.intact.empty() && result.partial.empty() && result.damaged.empty()) {
    co_return core::fail(core::Errc::not_found, "the repository has no complete backup");
  }
  co_return print_verification(result, call);
}

int run_verify_backup(const Invocation& invocation) {
  const auto id = chosen_backup(invocation.flags);
  if (!id) return complain(kVerifyBackupCommand, id.error());
  const auto limits = transfer_options(invocation.flags, "checked");
  if (!limits) return complain(kVerifyBackupCommand, limits.error());
  const RepositoryWork work = [&](const RepositoryCall& call) {
    return verify_repository(call, *limits, *id);
  };
  return run_on_repository(kVerifyBackupCommand, invocation.flags, RepositoryAccess::read, work);
}

core::Result<drivers::PruneRequest> parse_prune_request(const Flags& flags) {
  // `clouduler verify` also reads CLOUDULER_KEEP, with another meaning.
  const bool has_limit = flags.is_typed("keep") || flags.is_set("older-than");
  if (!has_limit && !flags.is_typed("drop-cluster")) {
    return core::fail(core::Errc::invalid,
                      "specify which backups to delete with --keep N, --older-than AGE or "
                      "--drop-cluster IDENTITY");
  }
  drivers::PruneRequest request;
  if (flags.is_typed("only-cluster") && flags.is_typed("drop-cluster")) {
    return core::fail(core::Errc::invalid, "use either --only-cluster or --drop-cluster");
  }
  TRY(request.dropped_cluster, typed_cluster_identity(flags, "drop-cluster"));
  TRY(request.policy.only_cluster, typed_cluster_identity(flags, "only-cluster"));
  if (!has_limit) {
    request.policy.keep = kMaxKeptBackups;
  } else if (flags.is_set("keep")) {
    TRY(request.policy.keep, flags.count("keep", 1, kMaxKeptBackups));
  }
  if (flags.is_set("older-than")) {
    const auto age = core::parse_duration_ms(flags.text("older-than"));
    if (!age) return flags.refuse("older-than", "must be a duration such as 12h or 30d");
    if (*age > kMaxBackupAgeMs) return flags.refuse("older-than", "must be at most 100 years");
    request.policy.older_than_ms = *age;
  }
  TRY(request.is_dry_run, flags.on("dry-run"));
  request.random = system_random_number();
  return request;
}

int print_prune_result(const drivers::PruneResult& result, bool is_dry_run,
                       const RepositoryCall& call) {
  const Json json = {{"dry_run", is_dry_run},
                     {"deleted", result.plan.expired},
                     {"abandoned", result.plan.abandoned},
                     {"kept", result.kept},
                     {"deleted_objects", result.objects},
                     {"deleted_bytes", result.bytes}};
  const char* verb = is_dry_run ? "would delete" : "deleted";
  std::string text;
  for (const std::string& id : result.plan.expired) text += fmt::format("{} backup {}\n", verb, id);
  for (const std::string& id : result.plan.abandoned) {
    text += fmt::format("{} unfinished backup {}\n", verb, id);
  }
  text += fmt::format("{} {} data objects ({}); backups kept: {}\n", verb, result.objects,
                      core::size_text(result.bytes), result.kept);
  return call.print(json, text);
}

/// Pauses deletion by age if the clocks of this machine and of the repository's server differ.
ports::Task<core::Result<core::PlausibleTime>> compare_with_repository_clock(
    const RepositoryCall& call, bool is_dry_run) {
  constexpr core::WallMs kToleranceMs = core::WallMs{5} * 60 * 1'000;
  CO_TRY(const auto found, co_await read_store_clock(call.location, !is_dry_run, call.timers));
  const core::WallMs own_ms = call.timers.wall_now();
  const core::WallMs difference_ms = std::abs(found.value_or(own_ms) - own_ms);
  if (difference_ms <= kToleranceMs) co_return core::PlausibleTime::exact(own_ms);
  fmt::print(stderr,
             "warning: the clocks of this machine and of the repository differ by {}, so no backup "
             "is deleted by age; correct the wrong clock\n",
             core::rounded_duration_text(static_cast<std::uint64_t>(difference_ms)));
  const core::PlausibleTime::Bounds bounds{.earliest_ms = std::min(own_ms, *found),
                                           .latest_ms = std::max(own_ms, *found),
                                           .is_exact = false,
                                           .is_paused = true};
  co_return core::PlausibleTime(bounds);
}

ports::Task<core::Result<int>> prune_repository(const RepositoryCall& call,
                                                drivers::PruneRequest request) {
  CO_TRY(request.now, co_await compare_with_repository_clock(call, request.is_dry_run));
  CO_TRY(const auto result, co_await drivers::prune_backups(call.repository, request));
  co_return print_prune_result(result, request.is_dry_run, call);
}

int run_prune_backups(const Invocation& invocation) {
  const auto request = parse_prune_request(invocation.flags);
  if (!request) return complain(kPruneBackupsCommand, request.error());
  const RepositoryWork work = [&](const RepositoryCall& call) {
    return prune_repository(call, *request);
  };
  const auto access = request->is_dry_run ? RepositoryAccess::read : RepositoryAccess::modify;
  return run_on_repository(kPruneBackupsCommand, invocation.flags, access, work);
}

}  // namespace

CommandSpec admin_backups_command() {
  return {
      .path = kListBackupsCommand,
      .summary = "List the backups of a stream cluster or of a backup repository",
      .arguments = {},
      .flags = admin_flags({repository_flags().front(), progress_timeout_flag()}),
      .examples =
          "  # List the backups in a repository, newest first\n"
          "  clouduler admin backups --from /mnt/backups/streams\n"
          "  # Show the cluster's recent backups and the age of the newest one\n"
          "  clouduler admin backups\n",
      .run = run_list_backups,
      .details =
          "With --from, the command reads the repository and needs no running node. Without "
          "--from, it shows the backups that the cluster has recorded, even if they were pruned "
          "since."};
}

CommandSpec admin_verify_backup_command() {
  return {.path = kVerifyBackupCommand,
          .summary = "Check the backups in a repository for corrupt or missing data",
          .arguments = {},
          .flags = repository_flags(
              {{"backup", "ID", "", "Check only this backup (default: all finished backups)"},
               rate_limit_flag("0")}),
          .examples =
              "  # Read and check every backup in the repository\n"
              "  clouduler admin verify-backup --from /mnt/backups/streams\n",
          .run = run_verify_backup,
          .details =
              "The command reads every byte of the backups and changes nothing. The exit status is "
              "0 only if it found at least one complete backup and no problem."};
}

CommandSpec admin_prune_backups_command() {
  return {
      .path = kPruneBackupsCommand,
      .summary = "Delete old backups and the data that only they need",
      .arguments = {},
      .flags = repository_flags(
          {{"keep", "N", "", "Number of newest complete backups to keep for each source cluster"},
           {"older-than", "AGE", "", "Delete only backups older than this, such as 30d or 12h"},
           without_variable({"only-cluster", "IDENTITY", "",
                             "Delete only backups of this cluster, and keep those of all others"}),
           {"drop-cluster", "IDENTITY", "",
            "Delete all backups of this earlier cluster, including its last one"},
           dry_run_flag("Show the backups that would be deleted, and change nothing")}),
      .examples =
          "  # Show the effect of keeping seven backups\n"
          "  clouduler admin prune-backups --from /mnt/backups/streams --keep 7 --dry-run\n"
          "  # Delete the backups that are older than 30 days, but keep at least three\n"
          "  clouduler admin prune-backups --from s3://backups/streams --older-than 30d --keep 3\n",
      .run = run_prune_backups,
      .details =
          "The newest complete backup of each source cluster is verified first, and only "
          "--drop-cluster deletes it. The command is safe while a backup runs, and can be "
          "interrupted and run again."};
}

}  // namespace app
