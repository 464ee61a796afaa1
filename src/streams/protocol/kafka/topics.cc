#include "streams/protocol/kafka/topics.h"

namespace kafka {
namespace {

std::optional<std::string_view> text_of(const std::string& message) {
  if (message.empty()) return std::nullopt;
  return message;
}

CreateTopicsRequest::Topic read_topic(Reader& in) {
  CreateTopicsRequest::Topic topic;
  topic.name = std::string(in.string("topic name"));
  topic.partitions = in.i32("number of partitions");
  topic.replication = in.i16("replication factor");
  const std::size_t assignments = in.array("assignments");
  topic.has_assignments = assignments > 0;
  for (std::size_t i = 0; i < assignments && in.ok(); ++i) {
    (void)in.i32("assigned partition");
    const std::size_t brokers = in.array("assigned brokers");
    for (std::size_t j = 0; j < brokers && in.ok(); ++j) (void)in.i32("assigned broker");
    in.end_struct();
  }
  const std::size_t configs = in.array("configs");
  for (std::size_t i = 0; i < configs && in.ok(); ++i) {
    std::string name(in.string("config name"));
    const auto value = in.nullable_string("config value");
    topic.configs.emplace_back(std::move(name),
                               value ? std::optional(std::string(*value)) : std::nullopt);
    in.end_struct();
  }
  in.end_struct();
  return topic;
}

}  // namespace

core::Result<CreateTopicsRequest> read_create_topics(std::string_view body,
                                                     const RequestHeader& header) {
  Reader in = request_reader(body, header);
  CreateTopicsRequest request;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) request.topics.push_back(read_topic(in));
  (void)in.i32("timeout");
  request.validate_only = in.boolean("validate only");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_create_topics(Writer& out, std::int16_t version,
                         const std::vector<TopicOutcome>& outcomes) {
  out.i32(0);
  out.array(outcomes.size());
  for (const TopicOutcome& topic : outcomes) {
    out.string(topic.name);
    if (version >= 7) out.uuid(topic.id);
    out.i16(static_cast<std::int16_t>(topic.error));
    out.nullable_string(text_of(topic.message));
    if (version >= 5) {
      out.i32(topic.partitions);
      out.i16(topic.error == ErrorCode::none ? 1 : -1);
      out.array(topic.configs.size());
      for (const ConfigEntry& config : topic.configs) {
        write_config(out, config);
        out.end_struct();
      }
    }
    out.end_struct();
  }
  out.end_struct();
}

core::Result<DeleteTopicsRequest> read_delete_topics(std::string_view body,
                                                     const RequestHeader& header) {
  Reader in = request_reader(body, header);
  DeleteTopicsRequest request;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    DeleteTopicsRequest::Topic topic;
    if (header.version < 6) {
      topic.name = std::string(in.string("topic name"));
    } else {
      if (const auto name = in.nullable_string("topic name")) topic.name = std::string(*name);
      topic.id = in.uuid("topic id");
      in.end_struct();
    }
    request.topics.push_back(std::move(topic));
  }
  (void)in.i32("timeout");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_delete_topics(Writer& out, std::int16_t version,
                         const std::vector<TopicOutcome>& outcomes) {
  out.i32(0);
  out.array(outcomes.size());
  for (const TopicOutcome& topic : outcomes) {
    if (version >= 6) {
      out.nullable_string(text_of(topic.name));
      out.uuid(topic.id);
    } else {
      out.string(topic.name);
    }
    out.i16(static_cast<std::int16_t>(topic.error));
    if (version >= 5) out.nullable_string(text_of(topic.message));
    out.end_struct();
  }
  out.end_struct();
}

core::Result<CreatePartitionsRequest> read_create_partitions(std::string_view body,
                                                             const RequestHeader& header) {
  Reader in = request_reader(body, header);
  CreatePartitionsRequest request;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    CreatePartitionsRequest::Topic topic;
    topic.name = std::string(in.string("topic name"));
    topic.count = in.i32("count");
    const auto assignments = in.nullable_array("assignments");
    topic.has_assignments = assignments.value_or(0) > 0;
    for (std::size_t j = 0; j < assignments.value_or(0) && in.ok(); ++j) {
      const std::size_t brokers = in.array("assigned brokers");
      for (std::size_t k = 0; k < brokers && in.ok(); ++k) (void)in.i32("assigned broker");
      in.end_struct();
    }
    in.end_struct();
    request.topics.push_back(std::move(topic));
  }
  (void)in.i32("timeout");
  request.validate_only = in.boolean("validate only");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_create_partitions(Writer& out, const std::vector<TopicOutcome>& outcomes) {
  out.i32(0);
  out.array(outcomes.size());
  for (const TopicOutcome& topic : outcomes) {
    out.string(topic.name);
    out.i16(static_cast<std::int16_t>(topic.error));
    out.nullable_string(text_of(topic.message));
    out.end_struct();
  }
  out.end_struct();
}

core::Result<DeleteRecordsRequest> read_delete_records(std::string_view body,
                                                       const RequestHeader& header) {
  Reader in = request_reader(body, header);
  DeleteRecordsRequest request;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    DeleteRecordsRequest::Topic topic;
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      DeleteRecordsRequest::Partition partition;
      partition.index = in.i32("partition");
      partition.offset = in.i64("offset");
      in.end_struct();
      topic.partitions.push_back(partition);
    }
    in.end_struct();
    request.topics.push_back(std::move(topic));
  }
  (void)in.i32("timeout");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_delete_records(Writer& out, const DeleteRecordsAnswer& answer) {
  out.i32(0);
  out.array(answer.topics.size());
  for (const DeleteRecordsAnswer::Topic& topic : answer.topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i32(partition.index);
      out.i64(partition.low_watermark);
      out.i16(static_cast<std::int16_t>(partition.error));
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
