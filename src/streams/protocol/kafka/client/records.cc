#include "streams/protocol/kafka/client/records.h"

#include "streams/protocol/kafka/client/question.h"

namespace kafka {
namespace {

constexpr std::int16_t kAllAcks = -1;

/// What comes next is the partition's index.
core::Result<void> enter_partition(Reader& in) {
  const bool is_one_topic = in.array("topics") == 1;
  (void)in.string("topic name");
  if (is_one_topic && in.array("partitions") == 1 && in.ok()) return {};
  return core::fail(core::Errc::invalid,
                    "the broker's response does not match the requested partition");
}

void skip_record_errors(Reader& in) {
  const std::size_t errors = in.array("record errors");
  for (std::size_t i = 0; i < errors && in.ok(); ++i) {
    (void)in.i32("batch index");
    (void)in.nullable_string("batch index error message");
    in.end_struct();
  }
}

Fetched read_fetched(Reader& in) {
  Fetched fetched;
  fetched.partition = in.i32("partition");
  fetched.error = read_error(in);
  fetched.high_watermark = in.i64("high watermark");
  (void)in.i64("last stable offset");
  fetched.log_start = in.i64("log start offset");
  const std::size_t aborted = in.nullable_array("aborted transactions").value_or(0);
  for (std::size_t i = 0; i < aborted && in.ok(); ++i) {
    fetched.aborted.push_back({in.i64("producer id"), in.i64("first offset")});
    in.end_struct();
  }
  (void)in.i32("preferred read replica");
  fetched.records = in.nullable_bytes("records").value_or(std::string_view());
  in.end_struct();
  return fetched;
}

}  // namespace

Question ask_producer_id(const ProducerIdRequest& request) {
  Writer out(true);
  out.nullable_string(request.transactional_id);
  out.i32(request.timeout_ms);
  out.i64(request.id);
  out.i16(request.epoch);
  out.end_struct();
  return {ApiKey::init_producer_id, 4, out.take()};
}

core::Result<ProducerIdAnswer> hear_producer_id(std::string_view body) {
  Reader in(body, true);
  ProducerIdAnswer answer;
  (void)in.i32("throttle time");
  answer.error = read_error(in);
  answer.id = in.i64("producer id");
  answer.epoch = in.i16("producer epoch");
  in.end_struct();
  TRY_VOID(in.finish());
  return answer;
}

Question ask_produce(std::string_view topic, std::int32_t partition, std::string_view batch,
                     std::string_view transactional_id) {
  Writer out(true);
  out.nullable_string(transactional_id.empty() ? std::nullopt : std::optional(transactional_id));
  out.i16(kAllAcks);
  out.i32(kTimeoutMs);
  out.array(1);
  out.string(topic);
  out.array(1);
  out.i32(partition);
  out.bytes(batch);
  for (int structs = 0; structs < 3; ++structs) out.end_struct();
  return {ApiKey::produce, 9, out.take()};
}

core::Result<ProduceAnswer::Partition> hear_produce(std::string_view body) {
  Reader in(body, true);
  TRY_VOID(enter_partition(in));
  ProduceAnswer::Partition partition;
  partition.index = in.i32("partition");
  partition.error = read_error(in);
  partition.base_offset = in.i64("base offset");
  (void)in.i64("log append time");
  partition.log_start = in.i64("log start offset");
  skip_record_errors(in);
  partition.message = std::string(in.nullable_string("error message").value_or(""));
  TRY_VOID(in.finish());
  return partition;
}

Question ask_fetch(const FetchRequest& request) {
  Writer out(true);
  out.i32(-1);  // No replica.
  out.i32(request.max_wait_ms);
  out.i32(request.min_bytes);
  out.i32(request.max_bytes);
  out.i8(request.is_committed ? 1 : 0);
  out.i32(0);  // No session...
  out.i32(-1);
  out.array(request.topics.size());
  for (const FetchRequest::Topic& topic : request.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const FetchRequest::Partition& partition : topic.partitions) {
      out.i32(partition.index);
      out.i32(partition.current_epoch);
      out.i64(partition.offset);
      out.i32(-1);
      out.i64(-1);
      out.i32(partition.max_bytes);
      out.end_struct();
    }
    out.end_struct();
  }
  out.array(0);  // ...that would have forgotten topics.
  out.string("");
  out.end_struct();
  return {ApiKey::fetch, 12, out.take()};
}

core::Result<std::vector<Fetched>> hear_fetch(std::string_view body) {
  Reader in(body, true);
  (void)in.i32("throttle time");
  if (const ErrorCode error = read_error(in); error != ErrorCode::none) {
    return std::unexpected<core::Error>(refusal(error));
  }
  (void)in.i32("session id");
  std::vector<Fetched> all;
  if (in.array("topics") == 0) return all;
  (void)in.string("topic name");
  const std::size_t partitions = in.array("partitions");
  for (std::size_t i = 0; i < partitions && in.ok(); ++i) all.push_back(read_fetched(in));
  TRY_VOID(in.finish());
  return all;
}

Question ask_list_offsets(const ListOffsetsRequest& request) {
  Writer out(true);
  out.i32(-1);  // No replica.
  out.i8(0);    // Whatever is there, committed or not.
  out.array(request.topics.size());
  for (const ListOffsetsRequest::Topic& topic : request.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i32(partition.index);
      out.i32(partition.current_epoch);
      out.i64(partition.timestamp);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
  return {ApiKey::list_offsets, 7, out.take()};
}

core::Result<ListOffsetsAnswer> hear_list_offsets(std::string_view body) {
  Reader in(body, true);
  ListOffsetsAnswer answer;
  (void)in.i32("throttle time");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    auto& topic = answer.topics.emplace_back();
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      auto& partition = topic.partitions.emplace_back();
      partition.index = in.i32("partition");
      partition.error = read_error(in);
      partition.timestamp = in.i64("timestamp");
      partition.offset = in.i64("offset");
      partition.epoch = in.i32("leader epoch");
      in.end_struct();
    }
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return answer;
}

}  // namespace kafka
