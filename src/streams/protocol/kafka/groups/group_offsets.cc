#include "streams/protocol/kafka/groups/group_offsets.h"

namespace kafka {
namespace {

void write_topics(Writer& out, std::int16_t version,
                  const std::vector<OffsetFetchAnswer::Topic>& topics) {
  out.array(topics.size());
  for (const OffsetFetchAnswer::Topic& topic : topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& partition : topic.partitions) {
      out.i32(partition.index);
      out.i64(partition.offset);
      if (version >= 5) out.i32(partition.leader_epoch);
      out.nullable_string(partition.metadata);
      out.i16(static_cast<std::int16_t>(partition.error));
      out.end_struct();
    }
    out.end_struct();
  }
}

}  // namespace

std::vector<OffsetCommitRequest::Topic> read_positions(Reader& in, bool has_epochs) {
  std::vector<OffsetCommitRequest::Topic> all;
  const std::size_t topics = in.array("topics");
  for (std::size_t i = 0; i < topics && in.ok(); ++i) {
    OffsetCommitRequest::Topic topic;
    topic.name = std::string(in.string("topic name"));
    const std::size_t partitions = in.array("partitions");
    for (std::size_t j = 0; j < partitions && in.ok(); ++j) {
      OffsetCommitRequest::Partition partition;
      partition.index = in.i32("partition");
      partition.offset = in.i64("committed offset");
      if (has_epochs) partition.leader_epoch = in.i32("committed leader epoch");
      partition.metadata = std::string(in.nullable_string("committed metadata").value_or(""));
      in.end_struct();
      topic.partitions.push_back(std::move(partition));
    }
    in.end_struct();
    all.push_back(std::move(topic));
  }
  return all;
}

void write_outcomes(Writer& out, const std::vector<OffsetCommitAnswer::Topic>& topics) {
  out.array(topics.size());
  for (const OffsetCommitAnswer::Topic& topic : topics) {
    out.string(topic.name);
    out.array(topic.partitions.size());
    for (const auto& [index, error] : topic.partitions) {
      out.i32(index);
      out.i16(static_cast<std::int16_t>(error));
      out.end_struct();
    }
    out.end_struct();
  }
}

core::Result<OffsetCommitRequest> read_offset_commit(std::string_view body,
                                                     const RequestHeader& header) {
  Reader in = request_reader(body, header);
  OffsetCommitRequest request;
  request.group = std::string(in.string("group id"));
  request.generation = in.i32("generation id");
  request.member = std::string(in.string("member id"));
  if (header.version >= 7) {
    if (const auto instance = in.nullable_string("group instance id")) {
      request.instance = std::string(*instance);
    }
  }
  if (header.version <= 4) (void)in.i64("retention time");
  request.topics = read_positions(in, header.version >= 6);
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_offset_commit(Writer& out, std::int16_t version, const OffsetCommitAnswer& answer) {
  if (version >= 3) out.i32(0);
  write_outcomes(out, answer.topics);
  out.end_struct();
}

core::Result<OffsetDeleteRequest> read_offset_delete(std::string_view body,
                                                     const RequestHeader& header) {
  Reader in = request_reader(body, header);
  OffsetDeleteRequest request;
  request.group = std::string(in.string("group id"));
  request.topics = read_all_partitions(in);
  TRY_VOID(in.finish());
  return request;
}

void write_offset_delete(Writer& out, const OffsetDeleteAnswer& answer) {
  out.i16(static_cast<std::int16_t>(answer.error));
  out.i32(0);
  write_outcomes(out, answer.topics);
}

core::Result<OffsetFetchRequest> read_offset_fetch(std::string_view body,
                                                   const RequestHeader& header) {
  Reader in = request_reader(body, header);
  OffsetFetchRequest request;
  if (header.version < 8) {
    OffsetFetchRequest::Group group;
    group.id = std::string(in.string("group id"));
    group.topics = read_some_partitions(in);
    request.groups.push_back(std::move(group));
  } else {
    const std::size_t groups = in.array("groups");
    for (std::size_t i = 0; i < groups && in.ok(); ++i) {
      OffsetFetchRequest::Group group;
      group.id = std::string(in.string("group id"));
      if (header.version >= 9) {
        group.member = std::string(in.nullable_string("member id").value_or(""));
        group.epoch = in.i32("member epoch");
      }
      group.topics = read_some_partitions(in);
      in.end_struct();
      request.groups.push_back(std::move(group));
    }
  }
  if (header.version >= 7) request.wants_stable = in.boolean("require stable");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_offset_fetch(Writer& out, std::int16_t version, const OffsetFetchAnswer& answer) {
  if (version >= 3) out.i32(0);
  if (version >= 8) {
    out.array(answer.groups.size());
    for (const OffsetFetchAnswer::Group& group : answer.groups) {
      out.string(group.id);
      write_topics(out, version, group.topics);
      out.i16(static_cast<std::int16_t>(group.error));
      out.end_struct();
    }
  } else {
    const OffsetFetchAnswer::Group& group = answer.groups.front();
    write_topics(out, version, group.topics);
    if (version >= 2) out.i16(static_cast<std::int16_t>(group.error));
  }
  out.end_struct();
}

}  // namespace kafka
