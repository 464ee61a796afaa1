#include "streams/protocol/kafka/fetch.h"

#include <utility>

namespace kafka {
namespace {

FetchRequest::Partition read_partition(Reader& in, std::int16_t version) {
  FetchRequest::Partition partition;
  partition.index = in.i32("partition");
  if (version >= 9) partition.current_epoch = in.i32("current leader epoch");
  partition.offset = in.i64("fetch offset");
  if (version >= 12) (void)in.i32("last fetched epoch");
  if (version >= 5) (void)in.i64("log start offset");
  partition.max_bytes = in.i32("partition max bytes");
  in.end_struct();
  return partition;
}

FetchRequest::Topic read_topic_name(Reader& in, std::int16_t version) {
  FetchRequest::Topic topic;
  if (version >= 13) {
    topic.id = in.uuid("topic id");
  } else {
    topic.name = std::string(in.string("topic name"));
  }
  return topic;
}

void read_forgotten(Reader& in, std::int16_t version, FetchRequest& request) {
  const std::size_t topics = in.array("forgotten topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    FetchRequest::Topic& topic = request.forgotten.emplace_back(read_topic_name(in, version));
    const std::size_t partitions = in.array("forgotten partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      topic.partitions.push_back({.index = in.i32("forgotten partition")});
    }
    in.end_struct();
  }
}

// Copying fewer bytes costs less than a part of their own.
constexpr std::size_t kMinSharedRecords = 512;

/// Collects text that is written, and records that are shared, in order.
class Parts {
 public:
  explicit Parts(bool flexible) : writer(flexible) {}
  void share(std::vector<core::Bytes> bytes) {
    for (core::Bytes& one : bytes) {
      if (one.size() < kMinSharedRecords) {
        writer.raw(one.view());
        continue;
      }
      cut();
      parts_.push_back(std::move(one));
    }
  }
  std::vector<core::Bytes> finish() {
    cut();
    return std::move(parts_);
  }
  Writer writer;

 private:
  void cut() {
    if (writer.size() == 0) return;
    const bool flexible = writer.flexible();
    parts_.emplace_back(writer.take());
    writer = Writer(flexible);
  }
  std::vector<core::Bytes> parts_;
};

void write_aborted(Writer& out, const std::optional<std::vector<AbortedTransaction>>& aborted) {
  if (!aborted) {
    out.null_array();
    return;
  }
  out.array(aborted->size());
  for (const AbortedTransaction& one : *aborted) {
    out.i64(one.producer);
    out.i64(one.first);
    out.end_struct();
  }
}

void write_fetched_partition(Parts& parts, std::int16_t version, FetchAnswer::Partition partition) {
  Writer& out = parts.writer;
  out.i32(partition.index);
  out.i16(static_cast<std::int16_t>(partition.error));
  out.i64(partition.high_watermark);
  out.i64(partition.decided_end < 0 ? partition.high_watermark : partition.decided_end);
  if (version >= 5) out.i64(partition.log_start);
  write_aborted(out, partition.aborted);
  if (version >= 11) out.i32(-1);
  std::size_t size = 0;
  for (const core::Bytes& bytes : partition.records) size += bytes.size();
  out.bytes_length(size);
  parts.share(std::move(partition.records));
  if (version >= 12 && partition.leader) {
    out.tags(1);
    out.tag(1, current_leader(*partition.leader));
  } else {
    out.end_struct();
  }
}

}  // namespace

core::Result<FetchRequest> read_fetch(std::string_view body, const RequestHeader& header) {
  const std::int16_t version = header.version;
  Reader in = request_reader(body, header);
  FetchRequest request;
  if (version <= 14) (void)in.i32("replica id");
  request.max_wait_ms = in.i32("max wait");
  request.min_bytes = in.i32("min bytes");
  request.max_bytes = in.i32("max bytes");
  request.is_committed = in.i8("isolation level") == 1;
  if (version >= 7) {
    request.session_id = in.i32("session id");
    request.session_epoch = in.i32("session epoch");
  }
  request.has_topic_ids = version >= 13;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    FetchRequest::Topic topic = read_topic_name(in, version);
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      topic.partitions.push_back(read_partition(in, version));
    }
    in.end_struct();
    request.topics.push_back(std::move(topic));
  }
  if (version >= 7) read_forgotten(in, version, request);
  if (version >= 11) (void)in.string("rack id");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

std::vector<core::Bytes> write_fetch(const RequestHeader& header, FetchAnswer answer) {
  const std::int16_t version = header.version;
  Parts parts(header.flexible);
  Writer& out = parts.writer;
  write_header(out, header);
  out.i32(0);
  if (version >= 7) {
    out.i16(static_cast<std::int16_t>(answer.error));
    out.i32(answer.session_id);
  }
  out.array(answer.topics.size());
  for (FetchAnswer::Topic& topic : answer.topics) {
    if (version >= 13) {
      out.uuid(topic.id);
    } else {
      out.string(topic.name);
    }
    out.array(topic.partitions.size());
    for (auto& partition : topic.partitions)
      write_fetched_partition(parts, version, std::move(partition));
    out.end_struct();
  }
  if (version >= 16 && !answer.leaders.empty()) {
    out.tags(1);
    out.tag(0, node_endpoints(answer.leaders));
  } else {
    out.end_struct();
  }
  return parts.finish();
}

}  // namespace kafka
