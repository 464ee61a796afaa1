#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_call.h"
#include "streams/cli/backup/cluster_access.h"
#include "streams/cli/stream_commands.h"
#include "streams/model/object/data_object.h"
#include "streams/node/repair/repair_client.h"

namespace app {
namespace {

constexpr const char* kRepairCommand = "admin repair";

std::vector<stream::MissingRecords> as_missing_records(
    const std::vector<stream::LostRange>& ranges) {
  std::vector<stream::MissingRecords> missing;
  missing.reserve(ranges.size());
  for (const stream::LostRange& range : ranges)
    missing.push_back({range.stream, range.base, range.end});
  return missing;
}

std::string repair_target_name(const stream::RepairTarget& target) {
  return name_of(stream::DataObject{target.cluster, target.object.life, target.object.id});
}

nlohmann::ordered_json repair_target_json(const stream::RepairTarget& target) {
  return {{"object", repair_target_name(target)},
          {"message", target.reason},
          {"ranges", missing_records_json(as_missing_records(target.ranges))}};
}

int print_repair_report(const RepositoryCall& call, const drivers::RepairReport& report) {
  const auto abandoned = as_missing_records(report.abandoned);
  nlohmann::ordered_json json = {{"checked_objects", report.checked},
                                 {"repaired", nlohmann::ordered_json::array()},
                                 {"unrepaired", nlohmann::ordered_json::array()},
                                 {"abandoned", missing_records_json(abandoned)}};
  std::string text = missing_records_text("abandoned", abandoned);
  for (const drivers::RepairedObject& one : report.repaired) {
    json["repaired"].push_back(repair_target_json(one.target));
    json["repaired"].back()["backup"] = one.backup;
    text += fmt::format("repaired {} from backup {}\n", repair_target_name(one.target), one.backup);
  }
  bool can_restore_more = false;
  for (const stream::RepairTarget& target : report.unrepaired) {
    json["unrepaired"].push_back(repair_target_json(target));
    text += fmt::format("not repaired: {}\n", one_line(target.reason));
    text += missing_records_text("  unreadable", as_missing_records(target.ranges));
    const auto restorable = as_missing_records(target.restorable);
    json["unrepaired"].back()["restorable"] = missing_records_json(restorable);
    text += missing_records_text("  restorable with --i-accept-loss", restorable);
    can_restore_more = can_restore_more || !restorable.empty();
  }
  text += fmt::format("checked {} data objects; repaired: {}, not repaired: {}\n", report.checked,
                      report.repaired.size(), report.unrepaired.size());
  const int status = call.print(json, text);
  if (report.unrepaired.empty()) return status;
  if (can_restore_more) {
    return complain(kRepairCommand,
                    "the backups have only the older of the unreadable records. Add "
                    "--i-accept-loss to restore those and abandon the newer ones. Do not run "
                    "`clouduler admin abandon-objects` before that, because it abandons both",
                    kFailed);
  }
  return complain(
      kRepairCommand,
      fmt::format("{} has no replacement for {} of the damaged objects. Try another repository, or "
                  "accept the loss with `clouduler admin abandon-objects`. If this cluster was "
                  "restored, first name the backup that it was restored from with --backup",
                  call.location, report.unrepaired.size()),
      kFailed);
}

ports::Task<core::Result<int>> repair_cluster(const RepositoryCall& call, Endpoints nodes,
                                              std::string id, bool accepts_loss) {
  core::Random random(system_random_number());
  drivers::BackupClientSetup setup = backup_client_setup(call, nodes, random);
  CO_TRY(const auto report,
         co_await drivers::repair_objects(std::move(setup), std::move(id), accepts_loss));
  co_return print_repair_report(call, report);
}

int run_admin_repair(const Invocation& invocation) {
  const auto nodes = endpoints_of(invocation.flags, "admin-endpoint");
  if (!nodes) return complain(kRepairCommand, nodes.error());
  const auto id = chosen_backup(invocation.flags);
  if (!id) return complain(kRepairCommand, id.error());
  const auto accepts_loss = invocation.flags.on("i-accept-loss");
  if (!accepts_loss) return complain(kRepairCommand, accepts_loss.error());
  const RepositoryWork work = [&](const RepositoryCall& call) {
    return repair_cluster(call, *nodes, *id,
                          *accepts_loss && invocation.flags.is_typed("i-accept-loss"));
  };
  return run_on_repository(kRepairCommand, invocation.flags, RepositoryAccess::read, work);
}

}  // namespace

CommandSpec admin_repair_command() {
  return {.path = kRepairCommand,
          .summary = "Replace missing and corrupt data objects from a backup",
          .arguments = {},
          .flags = admin_flags(
              {repository_flags().front(),
               {"backup", "ID", "", "Use only this backup (default: all backups, newest first)"},
               {"i-accept-loss", "", "",
                "If a backup has only a stream's older records in a damaged object, restore those "
                "and abandon the newer unreadable ones"},
               progress_timeout_flag("2m")}),
          .examples =
              "  # Repair a running cluster\n"
              "  clouduler admin repair --from /mnt/backups/streams\n",
          .run = run_admin_repair,
          .details =
              "A node reads and checks every data object while the cluster keeps running. Intact "
              "objects are never replaced. The command lists the records that remain unreadable, "
              "and then exits with status 1. It can be interrupted and run again."};
}

}  // namespace app
