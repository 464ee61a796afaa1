#include "streams/protocol/kafka/log_dirs.h"

namespace kafka {

core::Result<LogDirsRequest> read_log_dirs(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  LogDirsRequest request;
  request.topics = read_some_partitions(in);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_log_dirs(Writer& out, std::int16_t version, const LogDirs& answer) {
  constexpr std::int64_t kUnknown = -1;
  const auto none = static_cast<std::int16_t>(ErrorCode::none);
  out.i32(0);
  if (version >= 3) out.i16(none);
  out.array(1);
  out.i16(none);
  out.string(answer.directory);
  out.array(answer.topics.size());
  for (const LogDirs::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const LogDirs::Partition& one : topic.partitions) {
      out.i32(one.index);
      out.i64(one.bytes);
      out.i64(0);          // It is never behind...
      out.boolean(false);  // ...and never on its way to another directory.
      out.end_struct();
    }
    out.end_struct();
  }
  if (version >= 4) {
    out.i64(kUnknown);  // Of the whole volume, and what is free there.
    out.i64(kUnknown);
  }
  out.end_struct();
  out.end_struct();
}

}  // namespace kafka
