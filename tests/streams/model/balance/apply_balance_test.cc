#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "streams/model/features.h"
#include "streams/model/plan/route.h"
#include "streams/model/state/check_view.h"
#include "tests/streams/model/balance/balance_world.h"

namespace stream {
namespace {
namespace apply_balance_test {

using cmdlog::Verdict;
using core::NodeId;
using core::StreamId;
using testing::ElementsAre;
using testing::HasSubstr;

class ApplyBalanceTest : public testing::Test, public BalanceWorld {
 protected:
  ApplyBalanceTest() : BalanceWorld(3) {}
  void TearDown() override { EXPECT_EQ(broken_invariant(view), ""); }

  Verdict refused(const Command& command) {
    const View before = view;
    const Verdict verdict = run(command).verdict;
    EXPECT_EQ(view, before) << "a refused command changed the state";
    return verdict;
  }
};

TEST(BalanceFormatTest, NoCommandAppliesBelowLevel8) {
  BalanceWorld old(2, feature::kBalancing.level - 1);
  const StreamId id = old.create(1, 1)[0];
  const core::Life life = old.life(1);
  const View before = old.view;
  const std::vector<Command> commands{SetBalancing{life, true},
                                      SetNodeMode{life, NodeId{2}, NodeMode::draining},
                                      ReportTimeouts{life, {1, 2, 3}},
                                      ReportTraffic{life, {.bytes_per_s = 5}},
                                      MoveStreams{life, {{id, NodeId{1}, NodeId{2}}}},
                                      PinStream{life, id, NodeId{1}}};
  for (const Command& command : commands) EXPECT_EQ(old.run(command).verdict, Verdict::invalid);
  EXPECT_EQ(old.view, before);
}

TEST_F(ApplyBalanceTest, AutomaticBalancingIsOffUntilItIsSwitchedOn) {
  EXPECT_EQ(refused(SetBalancing{life(1), false}), Verdict::redundant);
  EXPECT_EQ(run(SetBalancing{life(1), true}).verdict, Verdict::applied);
  EXPECT_TRUE(view.balance.is_automatic);
}

TEST_F(ApplyBalanceTest, TheLastActiveNodeCannotBeDrained) {
  fence(3);
  EXPECT_EQ(set_mode(2, NodeMode::draining), Verdict::applied);
  EXPECT_EQ(refused(SetNodeMode{life(1), NodeId{1}, NodeMode::draining}), Verdict::changed_since);
  EXPECT_EQ(set_mode(2, NodeMode::active), Verdict::applied);
  EXPECT_EQ(set_mode(1, NodeMode::draining), Verdict::applied);
  EXPECT_EQ(refused(SetNodeMode{life(1), NodeId{9}, NodeMode::draining}), Verdict::not_found);
  EXPECT_EQ(refused(SetNodeMode{life(1), NodeId{2}, NodeMode{7}}), Verdict::invalid);
}

TEST_F(ApplyBalanceTest, ADrainingNodeGetsStreamsOnlyIfNoOtherNodeCanTakeThem) {
  create(1, 5);
  const std::vector<StreamId> orphans = create(3, 2);
  set_mode(2, NodeMode::draining);
  start(2);  // The drain outlasts a restart.
  EXPECT_EQ(route_creation(view, life(2), nullptr).kind, RouteKind::elsewhere);
  EXPECT_EQ(route_creation(view, life(2), nullptr, true).kind, RouteKind::elsewhere);
  run(CreateStream{.life = life(2), .name = "placed", .placed = true});
  EXPECT_EQ(view.find("placed")->owner, life(3));
  fence(3);
  EXPECT_EQ(run(PlaceStreams{life(1), life(3), orphans}).value, 2u);
  EXPECT_EQ(streams(2), 0u);

  fence(1);
  EXPECT_EQ(route_creation(view, life(2), nullptr).kind, RouteKind::here);
  EXPECT_EQ(run(PlaceStreams{life(2), life(1), orphans}).value, 2u);
  EXPECT_EQ(streams(2), 2u);
  EXPECT_THAT(texts_of(balance_problems(view)),
              ElementsAre(HasSubstr("drain of node 2 is paused")));
}

TEST_F(ApplyBalanceTest, OnlyAFencedRecoveredAndEmptyNodeIsRemoved) {
  const Command remove = SetNodeMode{life(1), NodeId{3}, NodeMode::removed};
  EXPECT_EQ(refused(remove), Verdict::changed_since);
  const StreamId id = create(3, 1)[0];
  pin(id, 3);
  fence(3);
  recover(3);
  EXPECT_EQ(refused(remove), Verdict::changed_since);
  run(PlaceStreams{life(1), life(3), {id}});
  EXPECT_EQ(view.find(id)->pinned_to, NodeId{3});
  EXPECT_EQ(run(remove).verdict, Verdict::applied);
  EXPECT_FALSE(is_member(view, NodeId{3}));
  EXPECT_FALSE(view.find(id)->pinned_to);
  EXPECT_EQ(refused(remove), Verdict::redundant);
  EXPECT_EQ(refused(SetNodeMode{life(1), NodeId{3}, NodeMode::active}), Verdict::not_found);

  const core::Epoch last = life(3).epoch;
  start(3);
  EXPECT_TRUE(takes_streams(view, NodeId{3}));
  EXPECT_GT(life(3).epoch, last);
  fence(3);
  EXPECT_EQ(refused(remove), Verdict::changed_since) << "its new WAL is not recovered";
}

TEST_F(ApplyBalanceTest, MovesThatNoLongerFitAreSkipped) {
  const std::vector<StreamId> ids = create(1, 6);
  set_mode(3, NodeMode::draining);
  pin(ids[0], 1);
  run(TransferStream{life(1), ids[1], NodeId{2}});
  const NodeId one{1};
  const NodeId two{2};
  EXPECT_EQ(start_moves({{ids[0], one, two},
                         {ids[1], one, two},
                         {ids[2], one, NodeId{3}},
                         {ids[3], two, one},
                         {ids[4], one, one},
                         {StreamId{99}, one, two},
                         {ids[5], one, two},
                         {ids[5], one, two}}),
            1u);
  EXPECT_EQ(view.transfers.size(), 2u);
  EXPECT_TRUE(view.transfers.contains(ids[5]));
}

TEST_F(ApplyBalanceTest, OfTwoStepsPlannedOnTheSameViewOnlyTheFirstApplies) {
  const std::vector<StreamId> ids = create(1, 2);
  EXPECT_EQ(run(MoveStreams{life(1), {{ids[0], NodeId{1}, NodeId{2}}}, 0}).value, 1u);
  EXPECT_EQ(refused(MoveStreams{life(2), {{ids[1], NodeId{1}, NodeId{2}}}, 0}),
            Verdict::changed_since);
}

TEST_F(ApplyBalanceTest, AMovedStreamTakesItsReportedTrafficAlong) {
  const std::vector<StreamId> ids = create(1, 2, 700);
  report();
  start_moves({{ids[0], NodeId{1}, NodeId{2}, 700}});
  EXPECT_EQ(view.balance.nodes.at(NodeId{1}).traffic, (NodeTraffic{700, {{ids[1], 700}}}));
  EXPECT_EQ(view.balance.nodes.at(NodeId{2}).traffic, (NodeTraffic{700, {{ids[0], 700}}}));
}

TEST_F(ApplyBalanceTest, CommandsBeyondTheLimitsAreInvalid) {
  const std::vector<NodeTraffic> reports{
      {.bytes_per_s = kMaxBytesPerSecond + 1},
      {.busiest = {{StreamId{1}, kMaxBytesPerSecond + 1}}},
      {.busiest = std::vector<StreamTraffic>(kMaxBusiestStreams + 1)},
      {.corrupt = std::vector<StreamId>(kMaxCorruptStreams + 1)}};
  for (const NodeTraffic& traffic : reports) {
    EXPECT_EQ(refused(ReportTraffic{life(1), traffic}), Verdict::invalid);
  }
  EXPECT_EQ(refused(MoveStreams{life(1), std::vector<StreamMove>(kMaxStreamMoves + 1)}),
            Verdict::invalid);
  EXPECT_EQ(refused(ReportTraffic{life(1), {}}), Verdict::redundant);
}

TEST_F(ApplyBalanceTest, AStreamIsPinnedOnlyToTheNodeThatItIsOnOrMovingTo) {
  const StreamId id = create(2, 1)[0];
  EXPECT_EQ(refused(PinStream{life(1), id, NodeId{3}}), Verdict::changed_since);
  run(TransferStream{life(1), id, NodeId{3}});
  EXPECT_EQ(pin(id, 3), Verdict::applied);
  EXPECT_EQ(refused(PinStream{life(1), id, NodeId{3}}), Verdict::redundant);
  EXPECT_EQ(run(PinStream{life(1), id}).verdict, Verdict::applied);
  EXPECT_FALSE(view.find(id)->pinned_to);
  EXPECT_EQ(refused(PinStream{life(1), StreamId{99}}), Verdict::not_found);
  fence(2);
  EXPECT_EQ(refused(PinStream{life(1), id, NodeId{3}}), Verdict::changed_since);
}

TEST_F(ApplyBalanceTest, DifferentTimeoutsOfLiveNodesAreReported) {
  run(ReportTimeouts{life(1), {5'000, 30'000, 10'000}});
  run(ReportTimeouts{life(2), {5'000, 30'000, 10'000}});
  EXPECT_EQ(timeouts_warning(view), "");
  run(ReportTimeouts{life(3), {5'000, 20'000, 10'000}});
  EXPECT_THAT(timeouts_warning(view),
              HasSubstr("timeouts: --node-timeout-sec is 20s on node 3 and 30s on nodes 1, 2. "));
  fence(3);
  EXPECT_EQ(timeouts_warning(view), "");
}

}  // namespace apply_balance_test
}  // namespace
}  // namespace stream
