#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_handler.h"
#include "tests/streams/sim/stream_node_world.h"

namespace sim {

/// Kafka's requests on a simulated node, without their bytes.
class KafkaTest : public StreamNodeWorld {
 public:
  KafkaTest() { open(); }

  /// As a process that has just started: nothing is remembered.
  void open() {
    service = std::make_unique<drivers::KafkaService>(*node.engine(), drivers::KafkaOptions{});
    drivers::GroupOptions how;
    how.limits.initial_delay = seconds(0);
    groups = std::make_unique<drivers::GroupCoordinator>(*node.engine(), how, core::Random(seed++));
  }
  void restart() {
    service.reset();
    groups.reset();
    crash_and_restart();
    open();
  }

  std::string batch(std::size_t records, std::int64_t producer = -1, std::int32_t first = -1) {
    const std::vector<std::string_view> values(records, "value");
    std::string bytes = stream::frame_batch(values, timers.wall_now()).bytes;
    if (producer < 0) return bytes;
    core::store_be(bytes.data() + 43, producer);
    core::store_be(bytes.data() + 51, std::int16_t{0});
    core::store_be(bytes.data() + 53, first);
    const std::uint32_t crc = core::crc32c(std::string_view(bytes).substr(21));
    core::store_be(bytes.data() + 17, crc);
    return bytes;
  }
  kafka::ProduceAnswer::Partition produce(const std::string& topic, const std::string& bytes) {
    std::vector<drivers::ProducedBatch> batches{
        drivers::check_produced(topic, 0, bytes, 9, 1u << 20)};
    const auto answer = world.run(kNode, service->writer.produce(std::move(batches)));
    return answer.topics.at(0).partitions.at(0);
  }
  kafka::FetchAnswer::Partition fetch(const std::string& topic, std::int64_t offset,
                                      std::int32_t wait_ms = 0) {
    kafka::FetchRequest request;
    request.max_wait_ms = wait_ms;
    request.min_bytes = 1;
    auto& wanted = request.topics.emplace_back();
    wanted.name = topic;
    wanted.partitions.push_back({.index = 0, .offset = offset, .max_bytes = 1 << 20});
    const auto answer = world.run(kNode, service->reader.fetch(std::move(request)));
    return answer.topics.at(0).partitions.at(0);
  }
  kafka::ErrorCode create(const std::string& topic) {
    kafka::CreateTopicsRequest request;
    request.topics.emplace_back().name = topic;
    return world.run(kNode, service->topics.create_topics(std::move(request))).at(0).error;
  }
  void remove(const std::string& topic) {
    kafka::DeleteTopicsRequest request;
    request.topics.emplace_back().name = topic;
    EXPECT_EQ(world.run(kNode, service->topics.delete_topics(std::move(request))).at(0).error,
              kafka::ErrorCode::none);
  }
  kafka::TopicOutcome create_with(const std::string& topic, std::vector<kafka::Setting> configs) {
    kafka::CreateTopicsRequest request;
    auto& wanted = request.topics.emplace_back();
    wanted.name = topic;
    wanted.configs = std::move(configs);
    return world.run(kNode, service->topics.create_topics(std::move(request))).at(0);
  }
  kafka::AlteredResource alter(const std::string& topic, const std::string& name,
                               const std::string& value) {
    kafka::AlterConfigsRequest request;
    request.resources.push_back(
        {2, topic, {{name, kafka::AlterConfigsRequest::Change::set, value}}});
    return world.run(kNode, service->configs.alter_configs(std::move(request))).at(0);
  }
  kafka::ConfigEntry described(const std::string& topic, const std::string& name) {
    kafka::DescribeConfigsRequest request;
    request.resources.push_back({2, topic, std::vector<std::string>{name}});
    request.wants_synonyms = true;
    const auto answer = world.run(kNode, service->configs.describe_configs(std::move(request)));
    return answer.resources.at(0).entries.at(0);
  }
  std::int64_t start_of(const std::string& topic) {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({topic, {{0, -1, kafka::kEarliest}}});
    const auto answer = world.run(kNode, service->offsets.list_offsets(std::move(request)));
    return answer.topics.at(0).partitions.at(0).offset;
  }
  static kafka::JoinGroupRequest to_join(const std::string& member) {
    kafka::JoinGroupRequest request;
    request.group = "g";
    request.session_ms = 10'000;
    request.rebalance_ms = 60'000;
    request.member = member;
    request.protocol_type = "consumer";
    request.protocols = {{"range", "topics"}};
    return request;
  }
  kafka::JoinGroupAnswer join(const std::string& member) {
    return world.run(kNode, groups->classic.join(to_join(member), 3, {"client"}));
  }
  /// Does not wait for the answer.
  template <class T>
  void begin(ports::Task<T> task, std::optional<T>& answer) {
    asio::co_spawn(world.executor(kNode), std::move(task),
                   [&answer](const std::exception_ptr&, T told) { answer = std::move(told); });
  }
  void find() {
    kafka::FindCoordinatorRequest request;
    request.keys = {"g"};
    (void)world.run(kNode, groups->shards.find(std::move(request)));
  }
  kafka::SyncGroupAnswer sync(const std::string& member, std::int32_t generation) {
    kafka::SyncGroupRequest request;
    request.group = "g";
    request.member = member;
    request.generation = generation;
    request.assignments = {{member, "all of it"}};
    return world.run(kNode, groups->classic.sync(std::move(request)));
  }
  kafka::ErrorCode beat(const std::string& member, std::int32_t generation) {
    return world.run(kNode, groups->classic.heartbeat({"g", generation, member, std::nullopt}));
  }
  kafka::ErrorCode commit(const std::string& member, std::int32_t generation, std::int64_t offset) {
    kafka::OffsetCommitRequest request;
    request.group = "g";
    request.member = member;
    request.generation = generation;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().offset = offset;
    const auto answer = world.run(kNode, groups->commits.commit(std::move(request)));
    return answer.topics.at(0).partitions.at(0).second;
  }
  /// A member of a group whose partitions the server shares out. Epoch 0: it joins.
  kafka::ConsumerHeartbeatAnswer consume(const std::string& member, std::int32_t epoch) {
    kafka::ConsumerHeartbeatRequest request;
    request.group = "g";
    request.member = member;
    request.epoch = epoch;
    if (epoch == 0) {
      request.rebalance_ms = 60'000;
      request.topics = {"t"};
    }
    return world.run(kNode, groups->consumers.beat(std::move(request), {"client"}));
  }
  kafka::OffsetDeleteAnswer forget(const std::string& topic) {
    kafka::OffsetDeleteRequest request{"g", {}};
    request.topics.push_back({topic, {0}});
    return world.run(kNode, groups->admin.forget_offsets(std::move(request)));
  }
  std::int64_t committed() {
    kafka::OffsetFetchRequest request;
    request.groups.push_back({"g", std::vector<kafka::OffsetFetchRequest::Topic>{{"t", {0}}}});
    const auto answer = world.run(kNode, groups->commits.offsets(std::move(request)));
    EXPECT_EQ(answer.groups.at(0).error, kafka::ErrorCode::none);
    return answer.groups.at(0).topics.at(0).partitions.at(0).offset;
  }

  std::uint64_t seed = 1;
  std::unique_ptr<drivers::KafkaService> service;
  std::unique_ptr<drivers::GroupCoordinator> groups;
};

}  // namespace sim
