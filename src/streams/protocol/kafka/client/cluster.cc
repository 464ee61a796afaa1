#include "streams/protocol/kafka/client/cluster.h"

#include "streams/protocol/kafka/client/question.h"

namespace kafka {
namespace {

MetadataAnswer::Partition read_described_partition(Reader& in) {
  MetadataAnswer::Partition partition;
  partition.error = read_error(in);
  partition.index = in.i32("partition");
  partition.leader = in.i32("leader");
  partition.leader_epoch = in.i32("leader epoch");
  for (const char* list : {"replicas", "replicas in sync", "replicas offline"}) {
    const std::size_t count = in.array(list);
    for (std::size_t i = 0; i < count && in.ok(); ++i) (void)in.i32(list);
  }
  in.end_struct();
  return partition;
}

MetadataAnswer::Topic read_described_topic(Reader& in) {
  MetadataAnswer::Topic topic;
  topic.error = read_error(in);
  if (const auto name = in.nullable_string("topic name")) topic.name = std::string(*name);
  topic.id = in.uuid("topic id");
  topic.is_internal = in.boolean("is internal");
  const std::size_t partitions = in.array("partitions");
  for (std::size_t i = 0; i < partitions && in.ok(); ++i) {
    topic.partitions.push_back(read_described_partition(in));
  }
  (void)in.i32("authorized operations");
  in.end_struct();
  return topic;
}

}  // namespace

Question ask_metadata(const MetadataRequest& request) {
  Writer out(true);
  if (request.topics) {
    out.array(request.topics->size());
    for (const MetadataRequest::Topic& topic : *request.topics) {
      out.uuid(topic.id);
      out.nullable_string(topic.name);
      out.end_struct();
    }
  } else {
    out.null_array();
  }
  out.boolean(request.may_create);
  out.boolean(false);
  out.end_struct();
  return {ApiKey::metadata, 12, out.take()};
}

core::Result<MetadataAnswer> hear_metadata(std::string_view body) {
  Reader in(body, true);
  MetadataAnswer answer;
  (void)in.i32("throttle time");
  const std::size_t brokers = in.array("brokers");
  for (std::size_t i = 0; i < brokers && in.ok(); ++i) {
    Broker& broker = answer.brokers.emplace_back();
    broker.id = in.i32("node id");
    broker.host = std::string(in.string("host"));
    broker.port = in.i32("port");
    (void)in.nullable_string("rack");
    in.end_struct();
  }
  answer.cluster_id = text_or_nothing(in.nullable_string("cluster id"));
  answer.controller = in.i32("controller id");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i)
    answer.topics.push_back(read_described_topic(in));
  in.end_struct();
  TRY_VOID(in.finish());
  return answer;
}

Question ask_create_topics(const CreateTopicsRequest& request) {
  Writer out(true);
  out.array(request.topics.size());
  for (const CreateTopicsRequest::Topic& topic : request.topics) {
    out.string(topic.name);
    out.i32(topic.partitions);
    out.i16(topic.replication);
    out.array(0);  // Assignments.
    out.array(topic.configs.size());
    for (const auto& [name, value] : topic.configs) {
      out.string(name);
      out.nullable_string(value);
      out.end_struct();
    }
    out.end_struct();
  }
  out.i32(kTimeoutMs);
  out.boolean(request.validate_only);
  out.end_struct();
  return {ApiKey::create_topics, 7, out.take()};
}

core::Result<std::vector<TopicOutcome>> hear_create_topics(std::string_view body) {
  Reader in(body, true);
  std::vector<TopicOutcome> outcomes;
  (void)in.i32("throttle time");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    TopicOutcome& topic = outcomes.emplace_back();
    topic.name = std::string(in.string("topic name"));
    topic.id = in.uuid("topic id");
    topic.error = read_error(in);
    topic.message = text_or_nothing(in.nullable_string("error message"));
    topic.partitions = in.i32("number of partitions");
    (void)in.i16("replication factor");
    const std::size_t configs = in.nullable_array("configurations").value_or(0);
    for (std::size_t j = 0; j < configs && in.ok(); ++j) {
      (void)in.string("configuration name");
      (void)in.nullable_string("configuration value");
      (void)in.boolean("read only");
      (void)in.i8("configuration source");
      (void)in.boolean("is sensitive");
      in.end_struct();
    }
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return outcomes;
}

Question ask_delete_topics(const std::vector<std::string>& names) {
  Writer out(true);
  out.array(names.size());
  for (const std::string& name : names) {
    out.nullable_string(name);
    out.uuid({});
    out.end_struct();
  }
  out.i32(kTimeoutMs);
  out.end_struct();
  return {ApiKey::delete_topics, 6, out.take()};
}

core::Result<std::vector<TopicOutcome>> hear_delete_topics(std::string_view body) {
  Reader in(body, true);
  std::vector<TopicOutcome> outcomes;
  (void)in.i32("throttle time");
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    TopicOutcome& topic = outcomes.emplace_back();
    topic.name = text_or_nothing(in.nullable_string("topic name"));
    topic.id = in.uuid("topic id");
    topic.error = read_error(in);
    topic.message = text_or_nothing(in.nullable_string("error message"));
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return outcomes;
}

}  // namespace kafka
