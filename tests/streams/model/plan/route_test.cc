#include "streams/model/plan/route.h"

#include <gtest/gtest.h>

#include "streams/model/state/ownership.h"

namespace stream {
namespace {
namespace route_test {

using core::Epoch;
using core::Life;
using core::NodeId;
using core::StreamId;

constexpr Life kOne{.node = NodeId{1}, .epoch = Epoch{4}};
constexpr Life kTwo{.node = NodeId{2}, .epoch = Epoch{1}};
constexpr Life kThree{.node = NodeId{3}, .epoch = Epoch{1}};
constexpr StreamId kStream{1};

/// Three nodes, and a stream of the second.
View view_with(std::optional<NodeId> transfer = std::nullopt) {
  View view;
  for (const Life life : {kOne, kTwo, kThree}) {
    view.nodes.rows[life.node] = {.epoch = life.epoch,
                                  .address = "http://n" + std::to_string(raw(life.node))};
  }
  StreamRow row{.name = "a", .owner = kTwo, .transfer = transfer};
  count_owned(view, kStream, row);
  view.names.put("a", kStream);
  view.streams.put(kStream, std::move(row));
  return view;
}

Route route(const View& view, Life self) {
  return route_to(view, self, *view.find(kStream));
}

const Route kHere{RouteKind::here};
const Route kSoon{RouteKind::soon};
const Route kNobody{RouteKind::nobody};
const Route kAtTwo{RouteKind::elsewhere, "http://n2"};
const Route kAtThree{RouteKind::elsewhere, "http://n3"};

TEST(RouteTest, AStreamIsAnsweredByItsOwner) {
  EXPECT_EQ(route(view_with(), kTwo), kHere);
  EXPECT_EQ(route(view_with(), kOne), kAtTwo);
}

// S14, S24
TEST(RouteTest, NobodyIsSentToAFencedNode) {
  View view = view_with();
  view.nodes.rows[kTwo.node].fenced = true;
  EXPECT_EQ(route(view, kOne), kNobody);
}

TEST(RouteTest, WhatAnEarlierLifeOwnsIsNobodysUntilTheNextOneAdoptsIt) {
  View view = view_with();
  view.nodes.rows[kTwo.node].epoch = Epoch{2};
  EXPECT_EQ(route(view, kOne), kNobody);
  EXPECT_EQ(route(view, Life{kTwo.node, Epoch{2}}), kNobody);
}

TEST(RouteTest, WhileATransferIsPendingItsTargetAnswers) {
  const View view = view_with(kThree.node);
  EXPECT_EQ(route(view, kOne), kAtThree);
  EXPECT_EQ(route(view, kTwo), kAtThree) << "the owner has stopped";
  EXPECT_EQ(route(view, kThree), kSoon);
}

TEST(RouteTest, ATransferToANodeThatIsOverLeavesTheStreamWithItsOwner) {
  View view = view_with(kThree.node);
  view.nodes.rows[kThree.node].fenced = true;
  EXPECT_EQ(route(view, kTwo), kHere);
  EXPECT_EQ(route(view, kOne), kAtTwo);
}

// P21
TEST(RouteTest, ANewStreamGoesToTheLeastLoadedNodeAndAForkToItsParentsOwner) {
  View view = view_with();
  EXPECT_EQ(route_creation(view, kOne, nullptr), kHere);
  EXPECT_EQ(route_creation(view, kTwo, nullptr), kHere);
  view.owned[kTwo].streams = 2;
  EXPECT_EQ(route_creation(view, kTwo, nullptr).address, "http://n1");
  EXPECT_EQ(route_creation(view, kOne, view.find(kStream)), kAtTwo);
  for (auto& [id, node] : view.nodes.rows) node.fenced = true;
  EXPECT_EQ(route_creation(view, kOne, nullptr), kNobody);
}

TEST(RouteTest, ACreationThatAnotherNodePlacedHereStaysUnlessThisNodeIsFenced) {
  View view = view_with();
  view.owned[kTwo].streams = 50;
  EXPECT_EQ(route_creation(view, kTwo, nullptr, true), kHere);
  view.nodes.rows[kTwo.node].fenced = true;
  EXPECT_EQ(route_creation(view, kTwo, nullptr, true).address, "http://n1");
}

}  // namespace route_test
}  // namespace
}  // namespace stream
