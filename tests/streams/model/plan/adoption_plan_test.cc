#include "streams/model/plan/adoption_plan.h"

#include <gtest/gtest.h>

#include "streams/model/features.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/ownership.h"

namespace stream {
namespace {
namespace adoption_plan_test {

using core::Epoch;
using core::Life;
using core::NodeId;
using core::StreamId;

constexpr Life kBefore{.node = NodeId{1}, .epoch = Epoch{3}};
constexpr Life kSelf{.node = NodeId{1}, .epoch = Epoch{4}};
constexpr Life kOther{.node = NodeId{2}, .epoch = Epoch{1}};
const std::vector<Command> kWhole{AdoptLife{.from = kBefore, .to = kSelf}};

/// Those with odd ids are of the earlier life.
View view_with(std::uint64_t streams, std::uint32_t level = feature::kBatchedAdoption.level) {
  View view;
  view.nodes.cluster = {.identity = {1, 2}, .label = "", .format_level = level};
  for (const Life life : {kSelf, kOther}) view.nodes.rows[life.node].epoch = life.epoch;
  for (std::uint64_t id = 1; id <= streams; ++id) {
    StreamRow row{.name = std::to_string(id), .owner = id % 2 == 1 ? kBefore : kOther};
    count_owned(view, StreamId{id}, row);
    view.streams.put(StreamId{id}, std::move(row));
  }
  return view;
}

View after(View view, const std::vector<Command>& plan) {
  for (const Command& command : plan) EXPECT_TRUE(apply(view, command).holds());
  return view;
}

TEST(AdoptionPlanTest, ANodeThatIsAloneSaysItOnce) {
  EXPECT_EQ(plan_adoption(view_with(5), kSelf, false), kWhole);
}

// P10
TEST(AdoptionPlanTest, NoPiecesAreWrittenWhileAnOlderBuildMayHaveToReadThem) {
  EXPECT_EQ(plan_adoption(view_with(5, feature::kBatchedAdoption.level - 1), kSelf, true), kWhole);
}

TEST(AdoptionPlanTest, WhatOtherNodesOwnedIsNotAdopted) {
  EXPECT_TRUE(plan_adoption(view_with(5), kOther, true).empty());
}

TEST(AdoptionPlanTest, OthersAreToldInPieces) {
  std::vector<std::size_t> sizes;
  for (const Command& command : plan_adoption(view_with(2'100), kSelf, true)) {
    sizes.push_back(std::get<AdoptLife>(command).streams.size());
  }
  EXPECT_EQ(sizes, (std::vector<std::size_t>{512, 512, 26, 0}));
}

TEST(AdoptionPlanTest, ThePiecesLeaveNothingToTheWhole) {
  const View view = view_with(2'100);
  std::vector<Command> plan = plan_adoption(view, kSelf, true);
  plan.pop_back();
  EXPECT_TRUE(after(view, plan) == after(view, kWhole));
}

TEST(AdoptionPlanTest, WhatThePlannerDidNotKnowIsAdoptedToo) {
  const auto plan = plan_adoption(view_with(5), kSelf, true);
  EXPECT_TRUE(after(view_with(9), plan) == after(view_with(9), kWhole));
}

}  // namespace adoption_plan_test
}  // namespace
}  // namespace stream
