#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/admin/compaction.h"

namespace app {

// The decisions and the output of `topic compact`. docs/reference/admin-api.md describes the
// fields.

/// A topic's status, amended with the details from the owners of its partitions.
struct CompactionStatus : admin::TopicCompaction {
  std::map<std::uint64_t, std::string> errors{};      // Of the partitions whose last run failed.
  std::map<std::uint64_t, std::uint64_t> failures{};  // Failed runs of each owner, on any topic.
  std::vector<std::string> warnings{};
};

/// One topic's part of the command.
struct CompactionRun {
  CompactionStatus before;
  std::string result = "skipped";  // Or requested, compacted or failed.
  std::uint64_t request_index = 0;
  std::optional<CompactionStatus> after{};  // Set if the topic was compacted.
  std::string error{};                      // Why it was skipped, or why it failed.
};

/// Fails with the remedy if the topic cannot be compacted.
core::Result<void> check_compactable(const CompactionStatus& status, bool will_enable);

/// The number of partitions that have not finished the run's request. Fails if an owner has tried
/// and failed since the request, or if the topic is no longer compacted.
core::Result<std::size_t> unfinished_partitions(const CompactionRun& run,
                                                const CompactionStatus& now);

/// Explains which of the records that existed `before` were left alone, and why.
std::vector<std::string> uncompacted_notes(const CompactionStatus& before,
                                           const CompactionStatus& after);

nlohmann::ordered_json compaction_json(const CompactionStatus& status);
nlohmann::ordered_json compaction_json(const CompactionRun& run);

/// A table with one line per partition, followed by the errors and warnings.
std::string compaction_text(const std::vector<CompactionStatus>& topics);
/// Empty for a failed run, whose error goes to stderr.
std::string compaction_text(const CompactionRun& run);

}  // namespace app
