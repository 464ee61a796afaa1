#include "streams/cli/cleaner/compaction_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/core/encoding/size_unit.h"
#include "base/core/json/message_codec.h"
#include "streams/cli/backup/progress_line.h"

namespace app {
namespace {

using ReportJson = nlohmann::ordered_json;

std::uint64_t total_of(const CompactionStatus& status,
                       std::uint64_t admin::PartitionCompaction::*field) {
  std::uint64_t total = 0;
  for (const admin::PartitionCompaction& partition : status.partitions) total += partition.*field;
  return total;
}

std::uint64_t stored_bytes_of(const CompactionStatus& status) {
  return total_of(status, &admin::PartitionCompaction::stored_bytes);
}

std::uint64_t failures_of(const CompactionStatus& status, std::uint64_t node) {
  const auto found = status.failures.find(node);
  return found == status.failures.end() ? 0 : found->second;
}

std::string why_uncompacted(std::int64_t min_lag_ms, bool is_in_transaction) {
  if (min_lag_ms == 0) return is_in_transaction ? ", because a transaction was open" : "";
  return fmt::format(", because min.compaction.lag.ms is {}{}", min_lag_ms,
                     is_in_transaction ? " and a transaction was open" : "");
}

const char* partition_state(const CompactionStatus& status,
                            const admin::PartitionCompaction& partition) {
  if (status.compaction != "on") return status.compaction.text.c_str();
  if (status.errors.contains(partition.partition)) return "failing";
  return partition.requested ? "requested" : "on";
}

}  // namespace

core::Result<void> check_compactable(const CompactionStatus& status, bool will_enable) {
  if (status.compaction == "on" || (status.compaction == "not_enabled" && will_enable)) return {};
  if (status.compaction == "not_enabled") {
    return core::fail(
        core::Errc::conflict,
        fmt::format("the topic predates key compaction and keeps all its records; to remove "
                    "superseded records permanently, run `clouduler topic compact --enable {}`",
                    status.topic));
  }
  return core::fail(core::Errc::conflict,
                    fmt::format("the topic's cleanup.policy does not include compact; set it with "
                                "`clouduler topic configure {} cleanup.policy=compact`",
                                status.topic));
}

core::Result<std::size_t> unfinished_partitions(const CompactionRun& run,
                                                const CompactionStatus& now) {
  // Behind a load balancer, the status may come from a node that has not seen the request yet.
  if (now.applied_index < run.request_index) return now.partitions.size();
  if (now.compaction != "on") {
    return core::fail(core::Errc::conflict,
                      "the topic's cleanup.policy was changed before the compaction finished");
  }
  std::size_t unfinished = 0;
  for (std::size_t index = 0; index < now.partitions.size(); ++index) {
    const admin::PartitionCompaction& partition = now.partitions[index];
    if (!partition.requested) continue;
    unfinished += 1;
    // An error from before the request may have been fixed, so it needs another failure.
    const bool has_failed_again =
        failures_of(now, partition.owner) != failures_of(run.before, partition.owner);
    if (!now.errors.contains(index) || !has_failed_again) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("partition {} failed on node {}, which keeps retrying: {}", index,
                                  partition.owner, now.errors.at(index)));
  }
  return unfinished;
}

std::vector<std::string> uncompacted_notes(const CompactionStatus& before,
                                           const CompactionStatus& after) {
  std::vector<std::string> notes;
  const std::size_t count = std::min(before.partitions.size(), after.partitions.size());
  for (std::size_t index = 0; index < count; ++index) {
    const admin::PartitionCompaction& old = before.partitions[index];
    const admin::PartitionCompaction& now = after.partitions[index];
    if (now.fork_offset > now.start_offset) {
      notes.push_back(fmt::format(
          "partition {}: offsets {} to {} were not compacted, because a fork shares them", index,
          now.start_offset, now.fork_offset - 1));
    }
    if (now.compacted_offset >= old.end_offset) continue;
    const bool is_in_transaction = old.in_transaction || now.in_transaction;
    notes.push_back(fmt::format("partition {}: offsets {} to {} were not compacted{}", index,
                                now.compacted_offset, old.end_offset - 1,
                                why_uncompacted(after.min_lag_ms, is_in_transaction)));
  }
  return notes;
}

ReportJson compaction_json(const CompactionStatus& status) {
  ReportJson partitions = ReportJson::array();
  for (const admin::PartitionCompaction& one : status.partitions) {
    const auto error = status.errors.find(one.partition);
    partitions.push_back(core::json_of(one));
    partitions.back()["error"] =
        error == status.errors.end() ? ReportJson() : ReportJson(error->second);
  }
  return {{"topic", status.topic},
          {"compaction", status.compaction.text},
          {"stored_bytes", stored_bytes_of(status)},
          {"backlog_bytes", total_of(status, &admin::PartitionCompaction::backlog_bytes)},
          {"partitions", std::move(partitions)},
          {"warnings", status.warnings}};
}

ReportJson compaction_json(const CompactionRun& run) {
  ReportJson json{{"topic", run.before.topic},
                  {"result", run.result},
                  {"bytes_before", stored_bytes_of(run.before)},
                  {"bytes_after", nullptr},
                  {"notes", ReportJson::array()},
                  {"error", run.error.empty() ? ReportJson() : ReportJson(run.error)}};
  if (run.after) {
    json["bytes_after"] = stored_bytes_of(*run.after);
    json["notes"] = uncompacted_notes(run.before, *run.after);
  }
  return json;
}

std::string compaction_text(const std::vector<CompactionStatus>& topics) {
  ReportJson rows = ReportJson::array();
  std::string problems;
  for (const CompactionStatus& status : topics) {
    for (std::size_t index = 0; index < status.partitions.size(); ++index) {
      const admin::PartitionCompaction& one = status.partitions[index];
      rows.push_back({{"topic", status.topic},
                      {"partition", index},
                      {"leader", one.owner},
                      {"compaction", partition_state(status, one)},
                      {"compacted_to", one.compacted_offset},
                      {"end", one.end_offset},
                      {"stored", core::size_text(one.stored_bytes)},
                      {"backlog", core::size_text(one.backlog_bytes)}});
      if (!status.errors.contains(index)) continue;
      problems += fmt::format("{}: partition {} failed: {}\n", status.topic, index,
                              status.errors.at(index));
    }
    for (const std::string& warning : status.warnings) {
      problems += fmt::format("{}: {}\n", status.topic, warning);
    }
  }
  return rows.empty() ? "" : admin_table(rows) + problems;
}

std::string compaction_text(const CompactionRun& run) {
  const std::string& topic = run.before.topic;
  const std::string before = core::size_text(stored_bytes_of(run.before));
  if (run.result == "failed") return "";
  if (run.result == "skipped") return fmt::format("{}: skipped: {}\n", topic, run.error);
  if (!run.after) return fmt::format("{}: compaction requested; {} stored\n", topic, before);
  std::string text = fmt::format("{}: compacted from {} to {}\n", topic, before,
                                 core::size_text(stored_bytes_of(*run.after)));
  for (const std::string& note : uncompacted_notes(run.before, *run.after)) {
    text += fmt::format("  {}\n", note);
  }
  return text;
}

}  // namespace app
