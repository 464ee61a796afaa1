#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <optional>
#include <sstream>
#include <utility>

#include "base/core/encoding/size_unit.h"
#include "streams/cli/backup/progress_line.h"
#include "streams/cli/backup/repository_access.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/object_stores.h"
#include "streams/cli/server/serve_options.h"
#include "streams/cli/stream_commands.h"
#include "streams/model/features.h"
#include "streams/model/plan/retention_plan.h"
#include "streams/node/repository/backup_restorer.h"
#include "streams/node/repository/restore_claim.h"

namespace app {
namespace {

constexpr const char* kRestoreCommand = "admin restore";
constexpr std::size_t kMaxRestoredNodes = 1000;

struct RestoreOptions {
  std::string backup;  // Empty: the newest.
  ServeOptions destination;
  std::vector<core::NodeId> nodes;
  drivers::ObjectTransferOptions transfer;
  bool accepts_loss = false;
};

bool is_destination_flag(const FlagSpec& flag) {
  const std::vector<std::string> names{"data-dir", "meta-url", "storage",
                                       "wal",      "node-id",  "cluster-id"};
  return std::ranges::count(names, flag.name) > 0;
}

/// Validates the destination's flags with the parsers of `serve`.
core::Result<ServeOptions> parse_restore_destination(const Flags& flags) {
  const std::map<std::string, std::string> given{{"cluster-id", flags.text("cluster-id")}};
  const Environment no_variables = [](const std::string&) { return std::optional<std::string>(); };
  TRY(const ServeOptions node, parse_serve_options(Flags(serve_flags(), given, no_variables)));
  TRY(ServeOptions options, parse_store_places(flags));
  options.cluster_id = node.cluster_id;
  if (options.meta.in_memory) {
    return flags.refuse("meta-url", "a restore needs a command log that outlasts this command");
  }
  return options;
}

core::Result<std::vector<core::NodeId>> parse_restored_nodes(const Flags& flags, bool is_cluster) {
  std::vector<core::NodeId> nodes;
  std::istringstream list(flags.text("node-id"));
  for (std::string word; std::getline(list, word, ',');) {
    const auto id = parse_count(word);
    if (!id || *id == 0 || *id > std::numeric_limits<std::uint32_t>::max()) {
      return flags.refuse("node-id", "each ID must be a whole number from 1 to 4294967295");
    }
    nodes.push_back(static_cast<core::NodeId>(*id));
  }
  if (nodes.empty() || nodes.size() > kMaxRestoredNodes) {
    return flags.refuse("node-id", fmt::format("must list 1 to {} IDs", kMaxRestoredNodes));
  }
  if (nodes.size() > 1 && !is_cluster) {
    return flags.refuse("node-id", "several nodes need a postgres:// --meta-url");
  }
  return nodes;
}

core::Result<RestoreOptions> parse_restore_options(const Flags& flags) {
  RestoreOptions options;
  TRY(options.backup, chosen_backup(flags));
  TRY(options.destination, parse_restore_destination(flags));
  TRY(options.nodes, parse_restored_nodes(flags, options.destination.meta.postgres.has_value()));
  TRY(options.transfer, transfer_options(flags, "restored"));
  TRY(options.accepts_loss, flags.on("i-accept-loss"));
  options.accepts_loss = options.accepts_loss && flags.is_typed("i-accept-loss");
  TRY_VOID(check_credentials("--storage", options.destination.storage_path));
  return options;
}

/// Clusters may share the other kinds of WAL store, but not a local directory.
core::Result<void> check_wal_directory_is_empty(const WalUrl& wal) {
  std::error_code error;
  if (wal.kind != WalKind::local || !std::filesystem::exists(wal.path, error)) return {};
  auto entry = std::filesystem::directory_iterator(wal.path, error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name == "lock" || name == "lost+found") continue;
    return core::fail(core::Errc::invalid,
                      fmt::format("the WAL directory {} is not empty (it contains {}), so it may "
                                  "belong to another cluster. Set --data-dir or --wal to a new "
                                  "directory",
                                  wal.path, name));
  }
  if (!error) return {};
  return core::fail(core::Errc::invalid,
                    fmt::format("cannot list the WAL directory {}: {}", wal.path, error.message()));
}

/// Creates nothing, so that a refused restore leaves no empty database behind.
ports::Task<core::Result<void>> check_restore_destination(const RepositoryCall& call,
                                                          const ServeOptions& destination) {
  CO_TRY_VOID(check_wal_directory_is_empty(destination.wal));
  CO_TRY(const InspectedLog inspected, inspect_log(call.executor, destination.meta));
  CO_TRY_VOID(co_await drivers::check_log_is_unused(*inspected.log));
  CO_TRY(const auto store, open_objects_or_empty(destination.storage_path, call.timers));
  co_return co_await drivers::check_not_a_repository(*store);
}

int print_restore_result(const RepositoryCall& call, const RestoreOptions& options,
                         const stream::BackupSummary& backup,
                         const std::vector<stream::MissingRecords>& missing, std::uint64_t expiring,
                         const drivers::RestoreResult& result) {
  const ServeOptions& destination = options.destination;
  const nlohmann::ordered_json json = {{"backup", backup_json(backup)},
                                       {"cluster_id", destination.cluster_id},
                                       {"cluster", core::text_of(result.cluster)},
                                       {"copied_objects", result.copied_objects},
                                       {"copied_bytes", result.copied_bytes},
                                       {"missing", missing_records_json(missing)},
                                       {"expiring_streams", expiring}};
  std::string text = fmt::format(
      "restored backup {}: {} streams, {}, as of {}\nthe new cluster's identity is {}\n", backup.id,
      backup.streams, core::size_text(backup.bytes), stream::utc_text(backup.began_ms),
      core::text_of(result.cluster));
  text += missing_records_text("lost", missing);
  if (expiring > 0) {
    text += fmt::format(
        "warning: {} streams or partitions have records that are past their retention or expiry, "
        "which the nodes delete within an hour of their start. To keep them, start each node with "
        "--pause-retention\n",
        expiring);
  }
  if (destination.meta.postgres) {
    text += fmt::format(
        "next: start the nodes with the same stores and --cluster-id {}, then run `clouduler admin "
        "rebalance`\n",
        destination.cluster_id);
  } else {
    text += fmt::format(
        "next: run `clouduler serve` with the same stores, --cluster-id {} and --node-id {}\n",
        destination.cluster_id, raw(options.nodes.front()));
  }
  return call.print(json, text);
}

drivers::RestoreRequest restore_request(const RestoreOptions& options) {
  return {.label = options.destination.cluster_id,
          .owners = options.nodes,
          .fresh_cluster = {system_random_number() | 1, system_random_number()},
          .fresh_store = {system_random_number() | 1, system_random_number()},
          .database = database_name(options.destination),
          .least_format =
              is_rados(options.destination.wal.path) ? stream::feature::kSegmentWal.level : 0};
}

ports::Task<core::Result<int>> restore_from_repository(const RepositoryCall& call,
                                                       RestoreOptions options) {
  const ServeOptions& destination = options.destination;
  ports::Timers& timers = call.timers;
  CO_TRY_VOID(co_await check_restore_destination(call, destination));
  CO_TRY(auto backup, co_await drivers::load_backup(call.repository, options.backup,
                                                    timers.wall_now(), options.accepts_loss));
  const std::vector<stream::MissingRecords> missing = backup.missing;
  const stream::BackupSummary summary = backup.manifest.summary;
  const std::uint64_t expiring =
      stream::count_expiring(backup.view, core::PlausibleTime::exact(timers.wall_now()));

  CO_TRY_VOID(co_await prove_objects(destination.storage_path, timers));
  CO_TRY(const WritableLog opened, open_writable_log(call.executor, destination.meta));
  CO_TRY(auto objects, open_objects(destination.storage_path, timers));
  const auto store = call.watchdog.watch(std::move(objects));

  drivers::ObjectTransfer transfer(timers, call.watched(options.transfer));
  const drivers::RestorePorts with{call.repository, transfer, *opened.log, *store, timers};
  const drivers::RestoreRequest request = restore_request(options);
  CO_TRY(const auto result, co_await drivers::restore_backup(with, std::move(backup), request));
  co_return print_restore_result(call, options, summary, missing, expiring, result);
}

int run_admin_restore(const Invocation& invocation) {
  const auto options = parse_restore_options(invocation.flags);
  if (!options) return complain(kRestoreCommand, options.error());
  ::umask(S_IRWXG | S_IRWXO);
  const RepositoryWork work = [&](const RepositoryCall& call) {
    return restore_from_repository(call, *options);
  };
  return run_on_repository(kRestoreCommand, invocation.flags, RepositoryAccess::read, work);
}

std::vector<FlagSpec> admin_restore_flags() {
  std::vector<FlagSpec> flags = repository_flags(
      {{"backup", "ID", "", "Backup to restore (default: the newest one)"},
       {"i-accept-loss", "", "",
        "Restore a partial or damaged backup, and mark the records that it lacks as lost"},
       rate_limit_flag("0")});
  std::vector<FlagSpec> destination;
  for (FlagSpec flag : serve_flags()) {
    if (!is_destination_flag(flag)) continue;
    if (flag.name == "cluster-id") flag.help = "Name of the new cluster; its nodes need the same";
    if (flag.name == "node-id") {
      flag.value = "N,...";
      flag.repeats = true;
      flag.help = "ID of the node that will serve the streams, or the IDs of a cluster's nodes";
    }
    destination.push_back(std::move(flag));
  }
  add_section(flags, "Destination", std::move(destination));
  return flags;
}

}  // namespace

CommandSpec admin_restore_command() {
  return {.path = kRestoreCommand,
          .summary = "Create a new stream node or cluster from a backup",
          .arguments = {},
          .flags = admin_restore_flags(),
          .examples =
              "  # Restore the newest backup for a single node\n"
              "  clouduler admin restore --from /mnt/backups/streams --data-dir ./restored\n"
              "  # Restore the newest backup for a cluster\n"
              "  clouduler admin restore --from ./backup --meta-url postgres://db/new --storage "
              "s3://new\n",
          .run = run_admin_restore,
          .details =
              "The command takes the store flags of `clouduler serve`, and refuses a command log "
              "that already contains a cluster. Offsets are unchanged. The new cluster has its own "
              "identity and cannot affect the source, which may keep running. If the command is "
              "interrupted, run it again to resume."};
}

}  // namespace app
