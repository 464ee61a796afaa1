#include "streams/http/cleaner/cleaner_metrics.h"

#include <cstdint>

namespace drivers {

void add_cleaner_samples(std::vector<Sample>& samples, const Engine& engine) {
  const auto add = [&samples](Sample::Kind kind, const char* name, const char* help,
                              std::uint64_t value) {
    samples.push_back(sample_of(name, help, kind, static_cast<double>(value)));
  };
  using enum Sample::Kind;
  const CleanerStats& stats = engine.status().cleaner_stats();
  add(counter, "clouduler_key_compaction_passes_total",
      "Completed key compaction passes over a partition", stats.passes);
  add(counter, "clouduler_key_compaction_failures_total",
      "Failed key compaction runs, which are retried", stats.failures);
  add(counter, "clouduler_key_compaction_read_bytes_total", "Bytes that key compaction has read",
      stats.read_bytes);
  add(counter, "clouduler_key_compaction_removed_records_total",
      "Records that key compaction has removed", stats.removed_records);
  add(counter, "clouduler_key_compaction_reclaimed_bytes_total",
      "Bytes by which key compaction has shrunk partitions", stats.reclaimed_bytes);
  add(gauge, "clouduler_key_compaction_backlog_bytes",
      "Uploaded bytes in this node's compacted partitions that are not compacted yet",
      stats.dirty_bytes);
  add(gauge, "clouduler_key_compaction_failing_partitions",
      "Partitions of this node whose last key compaction run failed",
      engine.status().cleaner_errors().size());
  add(gauge, "clouduler_key_compaction_not_enabled_partitions",
      "Partitions of this node that are compacted only after topic compact --enable",
      stats.not_enabled_partitions);
  add(gauge, "clouduler_key_compaction_objects_to_erase",
      "Data objects that may still hold removed records; 0 except on the lease holder",
      stats.objects_to_erase);
}

}  // namespace drivers
