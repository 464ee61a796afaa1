#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "streams/cli/recover/recovery_output.h"
#include "streams/cli/recover/recovery_stores.h"
#include "streams/cli/server/object_stores.h"
#include "streams/cli/stream_commands.h"
#include "streams/node/founding/cluster_search.h"
#include "streams/node/recover/log_recovery.h"

namespace app {
namespace {

constexpr const char* kRecoverCommand = "admin recover";

struct RecoverRequest {
  ServeOptions places;
  drivers::RecoveryOptions options;
  bool is_confirmed = false;
  bool is_json = false;
};

core::Result<RecoverRequest> parse_recover_request(const Flags& flags) {
  RecoverRequest request;
  TRY(request.places, parse_store_places(flags));
  if (request.places.meta.in_memory) {
    return flags.refuse("meta-url", "an in-memory command log cannot be recovered");
  }
  drivers::RecoveryOptions& options = request.options;
  options.database = request.places.founding.database;
  if (flags.is_set("cluster")) {
    options.cluster = core::parse_cluster_identity(flags.text("cluster"));
    if (!options.cluster)
      return flags.refuse("cluster", "must be 32 lower-case hexadecimal digits");
  }
  TRY(const auto node, flags.count("node-id", 1, std::numeric_limits<std::uint32_t>::max()));
  options.node = core::NodeId{static_cast<std::uint32_t>(node)};
  TRY(const core::Time interval,
      flags.seconds("heartbeat-interval-sec", std::chrono::milliseconds(10)));
  // The directory lock proves that no node has an SQLite file open.
  options.heartbeat_wait = request.places.meta.postgres ? 2 * interval : core::Time::zero();
  options.log_line = [](const std::string& line) { tell("{}\n", line); };
  TRY(options.accepts_loss, flags.consent("i-accept-loss"));
  TRY(options.is_forced, flags.on("force"));
  TRY(request.is_confirmed, flags.consent("yes"));
  TRY(request.is_json, flags.on("json"));
  return request;
}

/// Empty if the recovery may begin.
std::string why_not_recover(const RecoverRequest& request, const stream::RecoveryReport& report) {
  if (report.database == stream::DatabaseState::unreadable && request.places.meta.postgres) {
    return "an unreadable database is not replaced; set --meta-url to an empty database or schema";
  }
  if (!report.losses.empty() && !request.options.accepts_loss) {
    return "restore what is missing, or accept the listed losses with --i-accept-loss";
  }
  if (request.is_confirmed) return {};
  if (request.is_json) return "to recover, add --yes";
  const auto consent = ask_consent("Stop any running nodes and replace the database's content?");
  if (!consent) return "to recover without a terminal, add --yes";
  return *consent ? "" : "the recovery was declined";
}

/// In a shared bucket, the only recoverable cluster may be a healthy one with its own database.
void warn_of_other_database(const FoundClusters& clusters, const std::string& database,
                            stream::RecoveryReport& report) {
  const auto chosen = std::ranges::find(clusters, report.cluster, &stream::StoredCluster::identity);
  if (!report.is_needed || chosen == clusters.end()) return;
  if (chosen->databases.empty() || chosen->databases.contains(database)) return;
  report.warnings.push_back(
      fmt::format("cluster {} will move to {}; nodes that use another database will stop",
                  describe_cluster(*chosen), database));
}

ports::Task<core::Result<stream::RecoveryReport>> survey_stores(RecoveryStores& stores,
                                                                const RecoverRequest& request,
                                                                FoundClusters& clusters) {
  CO_TRY(const drivers::RecoveryPorts with, stores.open_for_survey());
  CO_TRY(clusters, co_await drivers::find_clusters(drivers::marker_stores(with.store, with.wals)));
  CO_TRY(stream::RecoveryReport report, co_await drivers::survey_recovery(with, request.options));
  warn_of_other_database(clusters, request.options.database, report);
  if (!stores.log_damage().empty()) {
    report.database = stream::DatabaseState::unreadable;
    report.warnings.push_back("the database is unreadable: " + stores.log_damage());
  }
  co_return report;
}

ports::Task<core::Result<stream::RecoveryReport>> replace_log(RecoveryStores& stores,
                                                              const RecoverRequest& request,
                                                              stream::RecoveryReport surveyed) {
  // Markers and seals protect nothing in a bucket that ignores conditional writes.
  const ServeOptions& places = request.places;
  CO_TRY_VOID(co_await prove_objects(places.storage_path, stores.timers()));
  if (places.wal.path != places.storage_path) {
    CO_TRY_VOID(co_await prove_objects(places.wal.path, stores.timers()));
  }
  const stream::DatabaseState database = surveyed.database;
  if (database == stream::DatabaseState::unreadable) {
    CO_TRY(const std::string aside, stores.move_log_aside());
    tell("moved the unreadable command log to {}\n", aside);
    surveyed.database = stream::DatabaseState::empty;
  }
  CO_TRY(const drivers::RecoveryPorts with, stores.open_for_writing());
  auto report = co_await drivers::complete_recovery(with, request.options, std::move(surveyed));
  if (report && database == stream::DatabaseState::unreadable) report->database = database;
  co_return report;
}

std::string recovered_text(const stream::RecoveryReport& report,
                           const stream::RecoveryReport& surveyed, const FoundClusters& clusters) {
  const bool has_changed = report.losses != surveyed.losses;
  return fmt::format(
      "{}recovered {} streams up to entry {} as generation {}; start the nodes with this "
      "database\n",
      has_changed ? "the losses have changed since the survey:\n" + recovery_text(report, clusters)
                  : "",
      report.streams, raw(report.last_entry), report.generation);
}

std::string current_database_text(const stream::RecoveryReport& report,
                                  const FoundClusters& clusters) {
  std::string text = recovery_text(report, clusters) +
                     "the database is not behind the stores: there is nothing to recover";
  if (clusters.size() > 1) {
    text += fmt::format(
        " for cluster {}\nthe stores also hold the other clusters listed above; to recover one of "
        "them, add --cluster IDENTITY and set --meta-url to an empty database",
        core::text_of(report.cluster));
  }
  return text +
         "\nif nodes may still be using another copy of the database, add --force to stop them\n";
}

ports::Task<int> run_recovery(ports::asio::any_io_executor executor, RecoverRequest request) {
  RecoveryStores stores(std::move(executor), request.places);
  FoundClusters clusters;
  const auto surveyed = co_await survey_stores(stores, request, clusters);
  if (!surveyed) {
    (void)print(failed_survey_output(clusters, request.is_json));
    const core::Errc code = surveyed.error().code;
    const bool is_refused = code == core::Errc::invalid || code == core::Errc::conflict;
    co_return complain(kRecoverCommand, surveyed.error().context, is_refused ? kUsage : kFailed);
  }
  if (!surveyed->is_needed) {
    const std::string text = current_database_text(*surveyed, clusters);
    co_return finish(kRecoverCommand,
                     print(request.is_json ? recovery_json(*surveyed, clusters, false) : text));
  }
  // The operator cannot accept findings that were not shown.
  if (const auto shown = print(request.is_json ? "" : recovery_text(*surveyed, clusters)); !shown) {
    co_return complain(kRecoverCommand, shown.error().context, kFailed);
  }
  if (const std::string reason = why_not_recover(request, *surveyed); !reason.empty()) {
    if (request.is_json) (void)print(recovery_json(*surveyed, clusters, false));
    co_return complain(kRecoverCommand, "nothing was changed; " + reason, kUsage);
  }
  auto report = co_await replace_log(stores, request, *surveyed);
  if (!report) {
    co_return complain(kRecoverCommand,
                       report.error().context +
                           ". The recovery is incomplete; nodes may refuse to start until this "
                           "command has succeeded",
                       kFailed);
  }
  warn_of_other_database(clusters, request.options.database, *report);
  co_return finish(kRecoverCommand,
                   print(request.is_json ? recovery_json(*report, clusters, true)
                                         : recovered_text(*report, *surveyed, clusters)));
}

int recover_main(const Invocation& invocation) {
  const auto request = parse_recover_request(invocation.flags);
  if (!request) return complain(kRecoverCommand, request.error());
  return run_client([&](auto executor) { return run_recovery(executor, *request); });
}

std::vector<FlagSpec> recover_flags() {
  std::vector<FlagSpec> flags;
  for (FlagSpec flag : serve_flags()) {
    flag.section.clear();
    const bool is_place = flag.name == "data-dir" || flag.name == "meta-url" ||
                          flag.name == "storage" || flag.name == "wal";
    if (is_place) flags.push_back(std::move(flag));
  }
  const std::vector<FlagSpec> own{
      {"cluster", "IDENTITY", "", "Cluster to recover if the object store contains several"},
      {"node-id", "N", "1", "ID of the node that wrote a file:// WAL"},
      {"heartbeat-interval-sec", "DURATION", "5s",
       "The nodes' heartbeat interval, for detecting a running node of another cluster in the "
       "database"},
      yes_flag("Recover without asking for confirmation"),
      {"i-accept-loss", "", "", "Recover although the listed records or requests will be lost"},
      {"force", "", "",
       "Recover although the database is current, to stop nodes that use another copy of it"},
      {"json", "", "", "Print the findings as JSON"}};
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

}  // namespace

CommandSpec recover_command() {
  return {.path = kRecoverCommand,
          .summary = "Rebuild a lost or outdated command log from the object store and the WALs",
          .arguments = {},
          .flags = recover_flags(),
          .examples =
              "  # Recover a cluster into an empty or outdated database\n"
              "  clouduler admin recover --meta-url postgres://clouduler@db/clouduler --storage "
              "s3://records\n"
              "  # Recover a single node that lost meta.db, without a prompt\n"
              "  clouduler admin recover --data-dir /var/lib/clouduler/data --yes\n",
          .run = recover_main,
          .details =
              "Pass the same store flags as to `serve`. The command shows what it found and what "
              "may be lost, and asks before it changes anything. It then seals all write-ahead "
              "logs (WALs), which stops any node that still runs, and replaces the database's "
              "content. It can be interrupted and run again. The exit status is 0 if the log was "
              "recovered or needs no recovery, 1 if the recovery failed, and 2 if it was refused "
              "or not confirmed."};
}

}  // namespace app
