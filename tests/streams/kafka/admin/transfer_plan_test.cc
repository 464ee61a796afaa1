#include "streams/kafka/admin/transfer_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/kafka/admin/quorum_report.h"
#include "streams/model/features.h"
#include "streams/model/state/check_view.h"
#include "tests/streams/model/balance/balance_world.h"

namespace drivers {
namespace {
namespace transfer_plan_test {

using core::NodeId;
using kafka::ElectionType;
using kafka::ErrorCode;
using Replicas = std::optional<std::vector<std::int32_t>>;

/// Three nodes. Node 2 owns both partitions of topic `t`, and the tests move partition 1.
class TransferPlanTest : public testing::Test, public stream::BalanceWorld {
 protected:
  explicit TransferPlanTest(std::uint32_t level = stream::feature::kLogArchive.level)
      : BalanceWorld(3, level) {
    for (auto& [id, node] : view.nodes.rows) node.kafka = "host:9092";
    run(stream::CreateStream{.life = life(2), .name = "t/0"});
    run(stream::CreateStream{.life = life(2), .name = "t/1"});
  }
  void TearDown() override { EXPECT_EQ(stream::broken_invariant(view), ""); }

  const stream::StreamRow& row() const { return *view.find("t/1"); }
  ErrorCode carry_out(const TransferPlan& plan) {
    EXPECT_EQ(plan.commands.empty(), plan.result.error != ErrorCode::none);
    for (const stream::Command& command : plan.commands) EXPECT_TRUE(run(command).holds());
    return plan.result.error;
  }
  TransferPlan plan_move(const Replicas& replicas) const {
    return plan_reassignment(view, life(1), "t", {1, replicas});
  }
  ErrorCode reassign(std::vector<std::int32_t> ids) { return carry_out(plan_move(std::move(ids))); }
  ErrorCode cancel() { return carry_out(plan_move(std::nullopt)); }
  ErrorCode elect(ElectionType type = ElectionType::preferred) {
    return carry_out(plan_election(view, life(1), "t", 1, type));
  }
  void transfer_without_pin(std::uint32_t node) {
    run(stream::TransferStream{life(1), *view.names.find("t/1"), NodeId{node}});
  }
};

TEST_F(TransferPlanTest, AReassignmentTransfersAndPins) {
  EXPECT_EQ(reassign({3}), ErrorCode::none);
  EXPECT_EQ(reassignment_of(row()), (kafka::Reassignments::Partition{1, 2, 3}));
  finish_transfers();
  EXPECT_EQ(row().owner.node, NodeId{3});
  EXPECT_EQ(row().pinned_to, NodeId{3});
  EXPECT_FALSE(reassignment_of(row()));
}

TEST_F(TransferPlanTest, ANewReassignmentReplacesAPendingOne) {
  reassign({3});
  EXPECT_EQ(reassign({1}), ErrorCode::none);
  finish_transfers();
  EXPECT_EQ(row().owner.node, NodeId{1});
  EXPECT_EQ(row().pinned_to, NodeId{1});
}

TEST_F(TransferPlanTest, ACancellationRemovesTheTransferAndItsPin) {
  EXPECT_EQ(cancel(), ErrorCode::no_reassignment_in_progress);
  reassign({3});
  EXPECT_EQ(cancel(), ErrorCode::none);
  EXPECT_FALSE(row().transfer);
  EXPECT_FALSE(row().pinned_to);
  EXPECT_EQ(row().owner.node, NodeId{2});
}

TEST_F(TransferPlanTest, ACancellationKeepsAPinToAnotherNode) {
  reassign({2});
  transfer_without_pin(3);
  EXPECT_EQ(cancel(), ErrorCode::none);
  EXPECT_EQ(row().pinned_to, NodeId{2});
}

TEST_F(TransferPlanTest, ACancellationThatArrivesLateMovesThePartitionBack) {
  reassign({3});
  const TransferPlan late = plan_move(std::nullopt);
  finish_transfers();
  carry_out(late);
  finish_transfers();
  EXPECT_EQ(row().owner.node, NodeId{2});
}

TEST_F(TransferPlanTest, InvalidAssignmentsAreRefused) {
  for (const auto& ids : std::vector<std::vector<std::int32_t>>{{}, {9}, {-1}, {1, 1}, {1, 9}}) {
    EXPECT_EQ(reassign(ids), ErrorCode::invalid_replica_assignment);
  }
  EXPECT_EQ(reassign({1, 3}), ErrorCode::invalid_replication_factor);
  EXPECT_EQ(carry_out(plan_reassignment(view, life(1), "t", {2, std::nullopt})),
            ErrorCode::unknown_topic_or_partition);
}

TEST_F(TransferPlanTest, TheTargetMustBeAbleToServeThePartition) {
  const auto message = [this] { return plan_move(std::vector<std::int32_t>{3}).result.message; };
  view.nodes.rows.at(NodeId{3}).kafka.clear();
  EXPECT_THAT(message(), testing::HasSubstr("node 3 has no Kafka listener"));
  set_mode(3, stream::NodeMode::draining);
  EXPECT_THAT(message(), testing::HasSubstr("node 3 is draining"));
  fence(3);
  EXPECT_THAT(message(), testing::HasSubstr("node 3 is down"));
  EXPECT_EQ(reassign({3}), ErrorCode::invalid_replica_assignment);
}

TEST_F(TransferPlanTest, APartitionWhoseOwnerIsDownIsLeftToTheFailover) {
  reassign({3});
  const TransferPlan late = plan_move(std::vector<std::int32_t>{1});
  fence(2);
  EXPECT_EQ(reassign({1}), ErrorCode::leader_not_available);
  EXPECT_EQ(cancel(), ErrorCode::leader_not_available);
  EXPECT_EQ(elect(), ErrorCode::preferred_leader_not_available);
  EXPECT_EQ(elect(ElectionType::unclean), ErrorCode::eligible_leaders_not_available);

  kafka::PartitionResults::Partition result;
  report_rejected_transfer(run(late.commands.front()).verdict, result);
  EXPECT_EQ(result.error, ErrorCode::leader_not_available);
}

TEST_F(TransferPlanTest, APreferredElectionReturnsAPartitionToItsPin) {
  EXPECT_EQ(elect(), ErrorCode::election_not_needed) << "it has no pin";
  reassign({2});
  EXPECT_EQ(elect(), ErrorCode::election_not_needed) << "it is on its node";
  transfer_without_pin(3);
  finish_transfers();
  EXPECT_EQ(elect(ElectionType::unclean), ErrorCode::election_not_needed);
  set_mode(2, stream::NodeMode::draining);
  EXPECT_EQ(elect(), ErrorCode::preferred_leader_not_available);
  set_mode(2, stream::NodeMode::active);
  EXPECT_EQ(elect(), ErrorCode::none);
  finish_transfers();
  EXPECT_EQ(row().owner.node, NodeId{2});
}

TEST_F(TransferPlanTest, TheQuorumHasTheLiveNodesAndTheRespondingNodeLeads) {
  fence(3);
  view.applied = core::Index{50};
  view.nodes.rows.at(NodeId{1}).used = core::Index{40};
  const kafka::Quorum quorum = report_quorum(view, life(2), 777, {{{"__cluster_metadata", {0}}}});
  const kafka::Quorum::Partition& log = quorum.topics.at(0).partitions.at(0);
  EXPECT_EQ(log.leader, 2);
  EXPECT_EQ(log.high_watermark, 50);
  EXPECT_EQ(log.voters, (std::vector<kafka::Quorum::Voter>{{1, 40, -1}, {2, 50, 777}}));
  EXPECT_EQ(quorum.nodes.size(), 2U);
}

class TransferPlanBeforePinsTest : public TransferPlanTest {
 protected:
  TransferPlanBeforePinsTest() : TransferPlanTest(stream::feature::kLogArchive.level - 1) {}
};

TEST_F(TransferPlanBeforePinsTest, AReassignmentWritesNoPin) {
  EXPECT_EQ(plan_move(std::vector<std::int32_t>{3}).commands.size(), 1U);
  EXPECT_EQ(reassign({3}), ErrorCode::none);
  EXPECT_EQ(cancel(), ErrorCode::none);
}

}  // namespace transfer_plan_test
}  // namespace
}  // namespace drivers
