#include "tests/streams/model/state/apply_world.h"

namespace stream {
namespace {

const TopicSettings kHour{{"retention.ms", "3600000"}};
const TopicSettings kDay{{"retention.ms", "86400000"}};

ConfigureTopic change(StreamId id, TopicSettings seen, TopicSettings wanted) {
  return {.life = kOther, .stream = id, .seen = std::move(seen), .wanted = std::move(wanted)};
}

TEST_F(ApplyTest, ATopicIsThereWithItsSettingsAndTakesThemAlong) {
  const StreamId id = create("t/0", {.life = kLife, .name = "", .topic = kHour});
  EXPECT_EQ(*row(id).topic, kHour);
  EXPECT_TRUE(state.topics.contains(id));
  remove(id);
  EXPECT_TRUE(state.topics.empty());
  EXPECT_FALSE(row(create("t/0")).topic);
}

TEST_F(ApplyTest, WhatForksKeepOfATopicHasNoSettings) {
  const StreamId id = create("t/0", {.life = kLife, .name = "", .topic = kHour});
  open(id);
  write(id, 5);
  EXPECT_TRUE(run(DateStreams{.life = kLife, .streams = {id}, .at_ms = 9}).holds());
  fork("fork", id, 5);
  remove(id);
  ASSERT_TRUE(row(id).deleted);
  EXPECT_FALSE(row(id).topic);
  EXPECT_FALSE(row(id).ages);
}

TEST_F(ApplyTest, SettingsChangeOnlyFromWhatTheProposerSaw) {
  const StreamId id = create("t/0");
  EXPECT_EQ(run(change(id, {}, kHour)).verdict, Verdict::applied) << "its owner is another node";
  EXPECT_EQ(refused(change(id, {}, kHour)), Verdict::redundant);
  EXPECT_EQ(refused(change(id, {}, kDay)), Verdict::changed_since);
  EXPECT_EQ(run(change(id, kHour, {})).verdict, Verdict::applied);
  EXPECT_FALSE(row(id).topic);
  EXPECT_EQ(refused(change(StreamId{99}, {}, kHour)), Verdict::not_found);
}

TEST_F(ApplyTest, SettingsHaveASize) {
  const StreamId id = create("t/0");
  TopicSettings many;
  for (std::size_t i = 0; i <= kMaxTopicSettings; ++i) many[std::to_string(i)] = "x";
  const TopicSettings large{{"x", std::string(kMaxSettingBytes + 1, 'x')}};
  for (const TopicSettings& bad : {many, large}) {
    EXPECT_EQ(refused(change(id, {}, bad)), Verdict::invalid);
    EXPECT_EQ(refused(CreateStream{.life = kLife, .name = "b/0", .topic = bad}), Verdict::invalid);
  }
}

TEST_F(ApplyTest, AgesAreThoseOfWhatIsInDataObjects) {
  const StreamId id = create_open("t/0");
  const auto date = [&](core::WallMs at_ms, Life life = kLife) {
    return DateStreams{.life = life, .streams = {id, StreamId{99}}, .at_ms = at_ms};
  };
  EXPECT_EQ(refused(date(10)), Verdict::redundant) << "there is nothing";
  write(id, 5);
  EXPECT_EQ(refused(date(10, kOther)), Verdict::redundant) << "it is not that node's";
  EXPECT_EQ(run(date(10)).verdict, Verdict::applied);
  EXPECT_EQ(refused(date(20)), Verdict::redundant) << "nothing new";
  write(id, 8);
  EXPECT_EQ(refused(date(10)), Verdict::redundant) << "no later than the last time";
  EXPECT_EQ(run(date(20)).verdict, Verdict::applied);
  EXPECT_EQ(*row(id).ages, (std::vector<StreamAge>{{10, 5}, {20, 8}}));
  trim(id, 6);
  write(id, 9);
  EXPECT_EQ(run(date(30)).verdict, Verdict::applied);
  EXPECT_EQ(*row(id).ages, (std::vector<StreamAge>{{20, 8}, {30, 9}}));
}

TEST_F(ApplyTest, OfTooManyAgesEveryOtherOneGoesAndTheNewestStays) {
  const StreamId id = create_open("t/0");
  core::Offset end = 0;
  for (core::WallMs at_ms = 1; at_ms <= 1'000; ++at_ms) {
    write(id, ++end);
    EXPECT_TRUE(run(DateStreams{.life = kLife, .streams = {id}, .at_ms = at_ms}).holds());
    ASSERT_LE(row(id).ages->size(), 64u);
    ASSERT_EQ(row(id).ages->back(), (StreamAge{at_ms, end}));
  }
}

}  // namespace
}  // namespace stream
