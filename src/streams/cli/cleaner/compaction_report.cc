#include "streams/cli/cleaner/compaction_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/core/encoding/size_unit.h"
#include "streams/cli/backup/progress_line.h"

namespace app {
namespace {

using ReportJson = nlohmann::ordered_json;

std::uint64_t total_of(const TopicCompaction& status, std::uint64_t CompactedPartition::*field) {
  std::uint64_t total = 0;
  for (const CompactedPartition& partition : status.partitions) total += partition.*field;
  return total;
}

std::uint64_t stored_bytes_of(const TopicCompaction& status) {
  return total_of(status, &CompactedPartition::stored_bytes);
}

std::uint64_t failures_of(const TopicCompaction& status, std::uint64_t node) {
  const auto found = status.failures.find(node);
  return found == status.failures.end() ? 0 : found->second;
}

std::string why_uncompacted(std::uint64_t min_lag_ms, bool is_in_transaction) {
  if (min_lag_ms == 0) return is_in_transaction ? ", because a transaction was open" : "";
  return fmt::format(", because min.compaction.lag.ms is {}{}", min_lag_ms,
                     is_in_transaction ? " and a transaction was open" : "");
}

const char* partition_state(const TopicCompaction& status, const CompactedPartition& partition) {
  if (status.compaction != "on") return status.compaction.c_str();
  if (!partition.error.empty()) return "failing";
  return partition.is_requested ? "requested" : "on";
}

}  // namespace

core::Result<void> check_compactable(const TopicCompaction& status, bool will_enable) {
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
                                                const TopicCompaction& now) {
  // Behind a load balancer, the status may come from a node that has not seen the request yet.
  if (now.applied_index < run.request_index) return now.partitions.size();
  if (now.compaction != "on") {
    return core::fail(core::Errc::conflict,
                      "the topic's cleanup.policy was changed before the compaction finished");
  }
  std::size_t unfinished = 0;
  for (std::size_t index = 0; index < now.partitions.size(); ++index) {
    const CompactedPartition& partition = now.partitions[index];
    if (!partition.is_requested) continue;
    unfinished += 1;
    // An error from before the request may have been fixed, so it needs another failure.
    const bool has_failed_again =
        failures_of(now, partition.owner) != failures_of(run.before, partition.owner);
    if (partition.error.empty() || !has_failed_again) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("partition {} failed on node {}, which keeps retrying: {}", index,
                                  partition.owner, partition.error));
  }
  return unfinished;
}

std::vector<std::string> uncompacted_notes(const TopicCompaction& before,
                                           const TopicCompaction& after) {
  std::vector<std::string> notes;
  const std::size_t count = std::min(before.partitions.size(), after.partitions.size());
  for (std::size_t index = 0; index < count; ++index) {
    const CompactedPartition& old = before.partitions[index];
    const CompactedPartition& now = after.partitions[index];
    if (now.fork_offset > now.start) {
      notes.push_back(fmt::format(
          "partition {}: offsets {} to {} were not compacted, because a fork shares them", index,
          now.start, now.fork_offset - 1));
    }
    if (now.compacted >= old.end) continue;
    const bool is_in_transaction = old.is_in_transaction || now.is_in_transaction;
    notes.push_back(fmt::format("partition {}: offsets {} to {} were not compacted{}", index,
                                now.compacted, old.end - 1,
                                why_uncompacted(after.min_lag_ms, is_in_transaction)));
  }
  return notes;
}

ReportJson compaction_json(const TopicCompaction& status) {
  ReportJson partitions = ReportJson::array();
  for (const CompactedPartition& one : status.partitions) {
    partitions.push_back({{"partition", partitions.size()},
                          {"owner", one.owner},
                          {"start_offset", one.start},
                          {"fork_offset", one.fork_offset},
                          {"compacted_offset", one.compacted},
                          {"end_offset", one.end},
                          {"stored_bytes", one.stored_bytes},
                          {"backlog_bytes", one.backlog_bytes},
                          {"requested", one.is_requested},
                          {"in_transaction", one.is_in_transaction},
                          {"error", one.error.empty() ? ReportJson() : ReportJson(one.error)}});
  }
  return {{"topic", status.topic},
          {"compaction", status.compaction},
          {"stored_bytes", stored_bytes_of(status)},
          {"backlog_bytes", total_of(status, &CompactedPartition::backlog_bytes)},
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

std::string compaction_text(const std::vector<TopicCompaction>& topics) {
  ReportJson rows = ReportJson::array();
  std::string problems;
  for (const TopicCompaction& status : topics) {
    for (std::size_t index = 0; index < status.partitions.size(); ++index) {
      const CompactedPartition& one = status.partitions[index];
      rows.push_back({{"topic", status.topic},
                      {"partition", index},
                      {"leader", one.owner},
                      {"compaction", partition_state(status, one)},
                      {"compacted_to", one.compacted},
                      {"end", one.end},
                      {"stored", core::size_text(one.stored_bytes)},
                      {"backlog", core::size_text(one.backlog_bytes)}});
      if (one.error.empty()) continue;
      problems += fmt::format("{}: partition {} failed: {}\n", status.topic, index, one.error);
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
