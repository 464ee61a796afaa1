#include "streams/model/groups/share.h"

#include <gtest/gtest.h>

#include "base/core/random.h"

namespace stream {
namespace {
namespace share_test {

const TopicId kA{1, 1};
const TopicId kB{1, 2};

GroupParts parts(const TopicId& topic, std::vector<std::int32_t> indexes) {
  GroupParts all;
  for (const std::int32_t index : indexes) all.insert({topic, index});
  return all;
}

using Shares = std::vector<GroupParts>;

TEST(ShareTest, EachGetsTheSameNumber) {
  const std::vector<Claimant> two{{.name = "x", .topics = {kA}}, {.name = "y", .topics = {kA}}};
  EXPECT_EQ(share_evenly(two, {{kA, 5}}), (Shares{parts(kA, {0, 2, 4}), parts(kA, {1, 3})}));
  EXPECT_EQ(share_in_ranges(two, {{kA, 5}}), (Shares{parts(kA, {0, 1, 2}), parts(kA, {3, 4})}));
  EXPECT_EQ(share_evenly({}, {{kA, 5}}), Shares());
}

TEST(ShareTest, WhoComesGetsNoMoreThanItTakesToBeEven) {
  const std::vector<Claimant> three{{.name = "x", .topics = {kA}, .has = parts(kA, {0, 1, 2})},
                                    {.name = "y", .topics = {kA}, .has = parts(kA, {3, 4, 5})},
                                    {.name = "z", .topics = {kA}}};
  EXPECT_EQ(share_evenly(three, {{kA, 6}}),
            (Shares{parts(kA, {0, 1}), parts(kA, {3, 4}), parts(kA, {2, 5})}));
}

TEST(ShareTest, WhatSomebodyLeftGoesToThoseWithTheLeast) {
  const std::vector<Claimant> two{{.name = "x", .topics = {kA}, .has = parts(kA, {0, 1})},
                                  {.name = "y", .topics = {kA}, .has = parts(kA, {4})}};
  EXPECT_EQ(share_evenly(two, {{kA, 6}}), (Shares{parts(kA, {0, 1, 3}), parts(kA, {2, 4, 5})}));
}

TEST(ShareTest, TopicsThatWentOrThatSomebodyWantsNoLongerAreTaken) {
  const std::vector<Claimant> one{{.name = "x", .topics = {kA, kB}, .has = parts(kA, {0, 7})},
                                  {.name = "y", .topics = {kB}, .has = parts(kA, {1})}};
  const Shares shares = share_evenly(one, {{kA, 2}});
  EXPECT_EQ(shares, (Shares{parts(kA, {0, 1}), {}}));
}

TEST(ShareTest, WhoWantsFewTopicsGetsItsShareOfThem) {
  GroupParts all = parts(kA, {0, 1, 2});
  all.merge(parts(kB, {0, 1, 2}));
  const std::vector<Claimant> two{{.name = "x", .topics = {kA, kB}, .has = all},
                                  {.name = "y", .topics = {kB}}};
  EXPECT_EQ(share_evenly(two, {{kA, 3}, {kB, 3}}),
            (Shares{parts(kA, {0, 1, 2}), parts(kB, {0, 1, 2})}));
}

TEST(ShareTest, RangesGiveTheSameNumbersOfAllTopicsToOneMember) {
  const std::vector<Claimant> two{{.name = "y", .topics = {kA, kB}},
                                  {.name = "x", .topics = {kA, kB}}};
  const Shares shares = share_in_ranges(two, {{kA, 2}, {kB, 2}});
  EXPECT_EQ(shares[0], (GroupParts{{kA, 1}, {kB, 1}}));
  EXPECT_EQ(shares[1], (GroupParts{{kA, 0}, {kB, 0}}));
}

/// Whatever people want: each partition that somebody wants has one owner, who wants it, and nobody
/// could have one less by giving it to another one who then had no more.
TEST(ShareTest, SharesOfAnyWishesAreWholeAndEvenAndStayAsTheyAre) {
  core::Random random(5);
  for (int run = 0; run < 300; ++run) {
    TopicSizes sizes;
    for (std::uint64_t topic = 0; topic < 1 + random.below(4); ++topic) {
      sizes[{1, topic}] = static_cast<std::int32_t>(random.below(8));
    }
    std::vector<Claimant> claimants(1 + random.below(6));
    for (std::size_t i = 0; i < claimants.size(); ++i) {
      claimants[i].name = std::to_string(i);
      for (std::uint64_t topic = 0; topic < 4; ++topic) {
        if (random.below(2) == 0) claimants[i].topics.insert({1, topic});
      }
      for (std::uint64_t n = random.below(6); n > 0; --n) {
        claimants[i].has.insert({{1, random.below(5)}, static_cast<std::int32_t>(random.below(9))});
      }
    }
    const Shares shares = share_evenly(claimants, sizes);
    std::map<GroupPart, std::size_t> owners;
    for (std::size_t i = 0; i < shares.size(); ++i) {
      for (const GroupPart& part : shares[i]) {
        EXPECT_TRUE(claimants[i].topics.contains(part.first));
        EXPECT_TRUE(owners.emplace(part, i).second);
      }
    }
    for (const auto& [topic, count] : sizes) {
      for (std::size_t i = 0; i < claimants.size(); ++i) {
        if (!claimants[i].topics.contains(topic)) continue;
        for (std::int32_t index = 0; index < count; ++index) {
          const auto owner = owners.find({topic, index});
          ASSERT_NE(owner, owners.end());
          EXPECT_LE(shares[owner->second].size(), shares[i].size() + 1);
        }
      }
    }
    for (std::size_t i = 0; i < claimants.size(); ++i) claimants[i].has = shares[i];
    EXPECT_EQ(share_evenly(claimants, sizes), shares);
  }
}

}  // namespace share_test
}  // namespace
}  // namespace stream
