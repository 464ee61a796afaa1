#include <fmt/format.h>

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/core/encoding/size_unit.h"
#include "base/ports/concurrency.h"
#include "streams/cli/backup/backup_schedule.h"
#include "streams/cli/backup/cluster_access.h"
#include "streams/cli/backup/progress_line.h"
#include "streams/cli/stream_commands.h"
#include "streams/node/backup_client/backup_attempts.h"

namespace app {
namespace {

constexpr const char* kBackupCommand = "admin backup";

int print_written_backup(const RepositoryCall& call, const drivers::WrittenBackup& written) {
  const stream::BackupSummary& backup = written.summary;
  nlohmann::ordered_json json = backup_json(backup);
  json["location"] = call.location;
  json["objects"] = written.objects;
  json["copied_objects"] = written.copied_objects;
  json["copied_bytes"] = written.copied_bytes;
  json["damaged_objects"] = repository_problems_json(written.damaged);
  json["missing"] = missing_records_json(written.missing);
  const std::string text = fmt::format(
      "backup {} is {}: {} streams, {} in {}\n"
      "copied {} of {} data objects ({}); the repository already had {}\n",
      backup.id, backup.is_partial ? "partial" : "complete", backup.streams,
      core::size_text(backup.bytes), call.location, written.copied_objects, written.objects,
      core::size_text(written.copied_bytes), written.reused_objects);
  const int status = call.print(json, text + repository_problems_text(written.damaged) +
                                          missing_records_text("missing", written.missing));
  if (!backup.is_partial) return status;
  const std::string cause =
      written.damaged.empty()
          ? "a WAL is corrupt or not recovered; check the server logs and `clouduler fsck --online`"
          : written.damaged.front().reason +
                ". Run `clouduler admin repair`, or accept the loss with `clouduler admin "
                "abandon-objects`";
  return complain(kBackupCommand,
                  "the backup is partial and has only the readable records: " + cause, kFailed);
}

ports::Task<void> release_backup(drivers::BackupAttempts& attempts, Watchdog& watchdog) {
  co_await attempts.stop();
  watchdog.stop();
}

ports::Task<core::Result<int>> make_backup(const RepositoryCall& call, Endpoints nodes,
                                           drivers::ObjectTransferOptions transfer,
                                           std::string only_cluster) {
  core::Random random(system_random_number());
  drivers::BackupClientSetup setup = backup_client_setup(call, nodes, random);
  setup.transfer = call.watched(std::move(transfer));
  setup.only_cluster = std::move(only_cluster);
  drivers::BackupAttempts attempts(std::move(setup), call.location);
  call.watchdog.before_exit(
      [&] { ports::spawn(call.executor, release_backup(attempts, call.watchdog)); });
  ports::asio::signal_set signals(call.executor, SIGINT, SIGTERM);
  signals.async_wait([&call](const boost::system::error_code& error, int /*number*/) {
    if (!error) call.watchdog.abort("interrupted; run the command again to resume");
  });
  const auto written = co_await attempts.run();
  call.watchdog.stop();
  if (!written) co_return std::unexpected(written.error());
  co_return print_written_backup(call, *written);
}

std::vector<FlagSpec> single_backup_flags() {
  return admin_flags(
      {{"to", "URL", "",
        "Backup repository, created if necessary: a directory on this machine, file://DIR "
        "or s3://BUCKET/PREFIX (required)"},
       without_variable(
           {"only-cluster", "IDENTITY", "", "Fail unless the nodes are of this cluster"}),
       rate_limit_flag("32MiB"),
       progress_timeout_flag("2m")});
}

int run_admin_backup(const Invocation& invocation) {
  for (const FlagSpec& flag : backup_schedule_flags()) {
    if (invocation.flags.is_set(flag.name))
      return run_backup_schedule(invocation, single_backup_flags());
  }
  const auto nodes = endpoints_of(invocation.flags, "admin-endpoint");
  if (!nodes) return complain(kBackupCommand, nodes.error());
  const auto transfer = transfer_options(invocation.flags, "copied");
  if (!transfer) return complain(kBackupCommand, transfer.error());
  const auto only_cluster = typed_cluster_identity(invocation.flags, "only-cluster");
  if (!only_cluster) return complain(kBackupCommand, only_cluster.error());
  const RepositoryWork work = [&](const RepositoryCall& call) {
    return make_backup(call, *nodes, *transfer, *only_cluster);
  };
  return run_on_repository(kBackupCommand, invocation.flags, RepositoryAccess::create, work);
}

}  // namespace

CommandSpec admin_backup_command() {
  std::vector<FlagSpec> flags = single_backup_flags();
  add_section(flags, "Schedule", backup_schedule_flags());
  return {
      .path = kBackupCommand,
      .summary = "Back up a running stream cluster to a directory or bucket",
      .arguments = {},
      .flags = std::move(flags),
      .examples =
          "  # Back up to a directory\n"
          "  clouduler admin backup --to /mnt/backups/streams\n"
          "  # Back up to a bucket at full speed\n"
          "  clouduler admin backup --to s3://backups/streams --rate-limit 0\n"
          "  # Back up every hour, and keep the backups of a week\n"
          "  clouduler admin backup --to /mnt/backups/streams --every 1h --prune-older-than 7d\n",
      .run = run_admin_backup,
      .details =
          "The backup contains every record that was acknowledged before it began, and clients "
          "can keep writing. It copies only the data objects that the repository lacks, so the "
          "same command resumes an interrupted backup. The data passes through this command, "
          "which needs no access to the cluster's stores. If records are unreadable, the "
          "command saves all others as a partial backup and exits with status 1."};
}

}  // namespace app
