#include "streams/cli/recover/recovery_output.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "streams/cli/server/object_stores.h"

namespace app {
namespace {

using stream::DatabaseState;
using stream::RecoveryReport;
using Json = nlohmann::ordered_json;

constexpr std::array kEntrySourceNames{"snapshot", "archive", "wal", "database"};
constexpr std::array kEntrySourceTexts{"the snapshot", "the log archive", "a write-ahead log",
                                       "the database"};
constexpr std::array kDatabaseStateNames{"empty",    "current",       "outdated",
                                         "diverged", "other_cluster", "unreadable"};

constexpr std::array kAlwaysAtRisk{
    "requests that were not acknowledged, even if readers have seen their effect",
    "expiries and transaction timeouts of the last second, which will happen again",
    "operator changes of the last second, such as slots, transfers, drains and balancing",
    "deletions, trims, topic settings and token revocations made while the stores were full or "
    "unavailable"};

std::string database_text(const RecoveryReport& report) {
  const std::uint64_t end = raw(report.database_end);
  switch (report.database) {
    case DatabaseState::empty: return "empty";
    case DatabaseState::current: return fmt::format("current, at entry {}", end);
    case DatabaseState::outdated: return fmt::format("outdated, ends at entry {}", end);
    case DatabaseState::diverged: return fmt::format("diverged, ends at entry {}", end);
    case DatabaseState::other_cluster:
      return "contains another cluster without streams, which will be replaced";
    case DatabaseState::unreadable: break;
  }
  return "unreadable";
}

std::vector<std::string> all_warnings(const RecoveryReport& report) {
  std::set<std::string> databases;
  for (const stream::ReportedWal& wal : report.wals) {
    if (is_postgres(wal.url)) databases.insert(wal.url);
  }
  std::vector<std::string> warnings = report.warnings;
  for (const std::string& url : databases) {
    warnings.push_back(fmt::format(
        "the write-ahead logs in {} are outside the recovery guarantee: if that database was lost "
        "or rolled back, acknowledged records may be missing without a trace",
        url));
  }
  return warnings;
}

/// Stream names come from clients and must not control the terminal.
std::string without_controls(std::string line) {
  std::ranges::replace_if(
      line, [](unsigned char letter) { return letter < 0x20 || letter == 0x7f; }, '?');
  return line;
}

std::string wal_line(const stream::ReportedWal& wal) {
  const std::string state = wal.is_missing ? "missing"
                                           : fmt::format("{} flushes{}", wal.records,
                                                         wal.is_needed ? "" : ", not needed");
  return fmt::format("node {} epoch {} in {}: {}", raw(wal.life.node), raw(wal.life.epoch), wal.url,
                     state);
}

std::string finding_line(const char* name, const std::string& value) {
  return fmt::format("{:<12}{}\n", name, without_controls(value));
}

std::string findings_json_line(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Json clusters_json(const FoundClusters& clusters) {
  Json list = Json::array();
  for (const stream::StoredCluster& cluster : clusters) {
    list.push_back({{"cluster", core::text_of(cluster.identity)},
                    {"name", cluster.label ? Json(*cluster.label) : Json()},
                    {"databases", cluster.databases}});
  }
  return list;
}

Json unrecovered_records_json(const RecoveryReport& report) {
  Json list = Json::array();
  for (const stream::LostRange& range : report.missing_records) {
    list.push_back({{"stream", range.stream}, {"start", range.base}, {"end", range.end}});
  }
  return list;
}

}  // namespace

std::string failed_survey_output(const FoundClusters& clusters, bool is_json) {
  if (clusters.empty()) return {};
  if (is_json)
    return findings_json_line({{"recovered", false}, {"clusters", clusters_json(clusters)}});
  std::string text;
  for (const stream::StoredCluster& cluster : clusters) {
    text += finding_line("found", "cluster " + describe_cluster(cluster));
  }
  return text;
}

std::string recovery_text(const RecoveryReport& report, const FoundClusters& clusters) {
  std::string text;
  const auto add = [&text](const char* name, const std::string& value) {
    text += finding_line(name, value);
  };
  add("cluster", fmt::format("{} ({})", core::text_of(report.cluster), report.label));
  add("generation", report.is_needed ? fmt::format("{}, to be replaced by {}",
                                                   report.source_generation, report.generation)
                                     : std::to_string(report.source_generation));
  add("snapshot", report.snapshot == core::Index{}
                      ? "none; the log is rebuilt from its first entry"
                      : fmt::format("at entry {}", raw(report.snapshot)));
  add("last entry",
      fmt::format("{}, from {}", raw(report.last_entry),
                  kEntrySourceTexts.at(static_cast<std::size_t>(report.last_source))));
  add("streams", std::to_string(report.streams));
  add("database", database_text(report));
  for (const stream::ReportedWal& wal : report.wals) add("WAL", wal_line(wal));
  for (const stream::StoredCluster& other : clusters) {
    if (other.identity != report.cluster) add("also found", "cluster " + describe_cluster(other));
  }
  for (const std::string& name : report.missing_objects) add("missing", "data object " + name);
  for (const stream::LostRange& range : report.missing_records) add("unreadable", describe(range));
  for (const std::string& warning : all_warnings(report)) add("warning", warning);
  for (const std::string& loss : report.losses) add(report.is_needed ? "LOSS" : "warning", loss);
  if (!report.is_needed) return text;
  text += report.losses.empty()
              ? "The stores show no loss of acknowledged records. These may be lost:\n"
              : "Besides the losses above, these may be lost:\n";
  for (const char* risk : kAlwaysAtRisk) text += fmt::format("  - {}\n", risk);
  return text;
}

std::string recovery_json(const RecoveryReport& report, const FoundClusters& clusters,
                          bool is_recovered) {
  Json wals = Json::array();
  for (const stream::ReportedWal& wal : report.wals) {
    wals.push_back({{"node", raw(wal.life.node)},
                    {"epoch", raw(wal.life.epoch)},
                    {"url", wal.url},
                    {"flushes", wal.records},
                    {"needed", wal.is_needed},
                    {"missing", wal.is_missing}});
  }
  const Json json{
      {"needed", report.is_needed},
      {"recovered", is_recovered},
      {"cluster", core::text_of(report.cluster)},
      {"name", report.label},
      {"source_generation", report.source_generation},
      {"generation", report.is_needed ? report.generation : report.source_generation},
      {"snapshot", raw(report.snapshot)},
      {"last_entry", raw(report.last_entry)},
      {"last_entry_source", kEntrySourceNames.at(static_cast<std::size_t>(report.last_source))},
      {"streams", report.streams},
      {"database", kDatabaseStateNames.at(static_cast<std::size_t>(report.database))},
      {"database_last_entry", raw(report.database_end)},
      {"wals", wals},
      {"warnings", all_warnings(report)},
      {"losses", report.losses},
      {"may_be_lost", std::vector<std::string>(kAlwaysAtRisk.begin(), kAlwaysAtRisk.end())},
      {"clusters", clusters_json(clusters)},
      {"missing_objects", report.missing_objects},
      {"missing_records", unrecovered_records_json(report)}};
  return findings_json_line(json);
}

}  // namespace app
