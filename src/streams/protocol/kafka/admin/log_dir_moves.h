#pragma once

#include <string_view>
#include <vector>

#include "streams/protocol/kafka/admin/reassignments.h"

namespace kafka {

// AlterReplicaLogDirs, which kafka-reassign-partitions sends for the files that it has printed.

/// The name of the only log directory that a node reports.
inline constexpr std::string_view kLogDirectory = "storage";

/// Partitions of one topic, and whether the client requests kLogDirectory for them.
struct LogDirMove : TopicPartitions {
  bool is_known_directory = false;
};

core::Result<std::vector<LogDirMove>> read_log_dir_moves(std::string_view body,
                                                         const RequestHeader& header);
void write_log_dir_moves(Writer& out, const PartitionResults& results);

}  // namespace kafka
