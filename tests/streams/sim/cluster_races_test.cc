#include <gmock/gmock.h>

#include "streams/kafka/kafka_service.h"
#include "tests/streams/sim/stream_cluster_world.h"

// Requests that run concurrently with the same request, or with a takeover.

namespace sim {
namespace {

using kafka::ErrorCode;
using stream::CreateStatus;
using testing::UnorderedElementsAre;

class ClusterRacesTest : public StreamClusterWorld {
 protected:
  ClusterRacesTest() {
    for (const core::NodeId id : {kFirst, kSecond, kThird}) {
      node(id).options().kafka = "simulated:9092";
      start(id);
    }
  }

  /// Makes proposals slow, so that all of the requests look at the view before one is applied.
  void slow_down_log() {
    LogFaults slow;
    slow.least_latency = slow.most_latency = milliseconds(20);
    for (const core::NodeId id : {kFirst, kSecond, kThird}) node(id).set_log_faults(slow);
  }
  static kafka::MetadataRequest about(const std::string& topic) {
    kafka::MetadataRequest request;
    request.topics.emplace().emplace_back().name = topic;
    return request;
  }
};

TEST_F(ClusterRacesTest, OfConcurrentCreationsOnSeveralNodesOneCreatesTheStream) {
  slow_down_log();
  for (const bool has_content : {false, true}) {
    stream::CreateRequest request;
    request.name = has_content ? "filled" : "empty";
    request.config.content_type = "text/plain";
    const std::string_view value = "first";
    if (has_content) request.content = stream::frame_batch({&value, 1}, 0);
    std::vector<core::Result<stream::CreateReply>> replies;
    for (const core::NodeId id : {kFirst, kSecond, kThird}) {
      begin(id, node(id).engine()->create(request), replies);
    }
    ASSERT_TRUE(world.run_until([&] { return replies.size() == 3; }, seconds(10)));
    int created = 0;
    for (const auto& reply : replies) {
      if (reply) {
        created += reply->status == CreateStatus::created ? 1 : 0;
      } else {
        EXPECT_EQ(reply.error().code, core::Errc::elsewhere) << reply.error().context;
      }
    }
    EXPECT_EQ(created, 1) << request.name;
    const core::NodeId at = owner(kFirst, request.name);
    EXPECT_EQ(world.run(kClient, node(at).create(request)).value().status, CreateStatus::existed);
    EXPECT_EQ(client(at).text(request.name), has_content ? "first" : "");
  }
}

TEST_F(ClusterRacesTest, OfConcurrentDeletionsOneDeletesTheStream) {
  ASSERT_TRUE(client(kFirst).create("s"));
  slow_down_log();
  std::vector<core::Result<drivers::DeleteStatus>> replies;
  for (int i = 0; i < 2; ++i) begin(kFirst, node(kFirst).engine()->remove("s"), replies);
  ASSERT_TRUE(world.run_until([&] { return replies.size() == 2; }, seconds(10)));
  const std::vector<drivers::DeleteStatus> statuses{replies[0].value(), replies[1].value()};
  EXPECT_THAT(statuses,
              UnorderedElementsAre(drivers::DeleteStatus::done, drivers::DeleteStatus::not_found));
}

TEST_F(ClusterRacesTest, OfConcurrentRequestsOneCreatesAndOneDeletesATopic) {
  drivers::KafkaService service(*node(kFirst).engine(), {});
  slow_down_log();
  std::vector<std::vector<kafka::TopicOutcome>> outcomes;
  const auto errors = [&] {
    EXPECT_TRUE(world.run_until([&] { return outcomes.size() == 2; }, seconds(10)));
    std::vector<ErrorCode> codes;
    for (const auto& one : std::exchange(outcomes, {})) codes.push_back(one.at(0).error);
    return codes;
  };
  kafka::CreateTopicsRequest creation;
  creation.topics.emplace_back().name = "t";
  creation.topics.back().partitions = 3;
  for (int i = 0; i < 2; ++i) begin(kFirst, service.topics.create_topics(creation), outcomes);
  EXPECT_THAT(errors(), UnorderedElementsAre(ErrorCode::none, ErrorCode::topic_already_exists));
  kafka::DeleteTopicsRequest deletion;
  deletion.topics.emplace_back().name = "t";
  for (int i = 0; i < 2; ++i) begin(kFirst, service.topics.delete_topics(deletion), outcomes);
  EXPECT_THAT(errors(),
              UnorderedElementsAre(ErrorCode::none, ErrorCode::unknown_topic_or_partition));
}

TEST_F(ClusterRacesTest, DuringATakeoverAllNodesNameTheSameLiveNodeAsTheLeader) {
  ASSERT_TRUE(client(kThird).create("t"));
  ASSERT_TRUE(client(kThird).append("t", "one"));
  drivers::KafkaService service(*node(kSecond).engine(), {});
  const auto partition = [&] {
    return world.run(kSecond, service.cluster.metadata(about("t"))).topics.at(0).partitions.at(0);
  };
  const auto offset_error = [&] {
    kafka::ListOffsetsRequest request;
    request.topics.push_back({"t", {{0, -1, kafka::kLatest}}});
    return world.run(kSecond, service.offsets.list_offsets(request))
        .topics.at(0)
        .partitions.at(0)
        .error;
  };
  node(kThird).crash();
  store.faults().is_read_only = true;  // The takeover cannot seal the WAL.
  for (const core::NodeId id : {kFirst, kSecond}) {
    ASSERT_TRUE(world.run_until([&] { return view(id).nodes.find(kThird)->fenced; }, seconds(20)));
    drivers::KafkaService asked(*node(id).engine(), {});
    EXPECT_EQ(
        world.run(id, asked.cluster.metadata(about("t"))).topics.at(0).partitions.at(0).leader, 1)
        << "at node " << raw(id);
  }
  const auto during = partition();
  EXPECT_EQ(during.error, ErrorCode::none);
  EXPECT_EQ(during.leader_epoch, 2);
  EXPECT_EQ(offset_error(), ErrorCode::not_leader_or_follower);

  store.faults().is_read_only = false;
  ASSERT_TRUE(world.run_until([&] { return owner(kSecond, "t") != kThird; }, seconds(60)));
  EXPECT_EQ(partition().leader, static_cast<std::int32_t>(raw(owner(kSecond, "t"))));
  const int leader_changes = partition().leader == during.leader ? 0 : 1;
  EXPECT_EQ(partition().leader_epoch, during.leader_epoch + leader_changes);
}

TEST_F(ClusterRacesTest, MetadataDoesNotCreateKafkasInternalTopics) {
  drivers::KafkaService service(*node(kFirst).engine(), {});
  const auto error_of = [&](const std::string& topic) {
    return world.run(kFirst, service.cluster.metadata(about(topic))).topics.at(0).error;
  };
  for (const char* topic :
       {"__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"}) {
    EXPECT_EQ(error_of(topic), ErrorCode::unknown_topic_or_partition) << topic;
  }
  EXPECT_TRUE(view(kFirst).names.empty());
  EXPECT_EQ(error_of("__debezium-heartbeat.orders"), ErrorCode::none);
  ASSERT_TRUE(client(kFirst).create("__consumer_offsets/0"));
  EXPECT_EQ(error_of("__consumer_offsets"), ErrorCode::none) << "one that exists stays usable";
}

}  // namespace
}  // namespace sim
