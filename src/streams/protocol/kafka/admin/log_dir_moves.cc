#include "streams/protocol/kafka/admin/log_dir_moves.h"

#include <utility>

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {

core::Result<std::vector<LogDirMove>> read_log_dir_moves(std::string_view body,
                                                         const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  std::vector<LogDirMove> moves;
  const std::size_t directories = in.array("directories");
  for (std::size_t i = 0; i < directories && in.ok(); ++i) {
    const bool is_known = in.string("path") == kLogDirectory;
    for (TopicPartitions& topic : read_all_partitions(in)) {
      moves.push_back({std::move(topic), is_known});
    }
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return moves;
}

void write_log_dir_moves(Writer& out, const PartitionResults& results) {
  out.i32(0);
  out.array(results.topics.size());
  for (const PartitionResults::Topic& topic : results.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const PartitionResults::Partition& partition : topic.partitions) {
      out.i32(partition.index);
      write_error_code(out, partition.error);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
