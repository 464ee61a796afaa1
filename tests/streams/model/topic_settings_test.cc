#include "streams/model/topic_settings.h"

#include <gtest/gtest.h>

namespace stream {
namespace {

std::string checked(std::string_view name, std::string_view value) {
  const auto good = checked_setting(name, value);
  return good ? *good : "refused: " + good.error().context;
}

TopicRules rules(const TopicSettings& settings) {
  return rules_of(&settings);
}

TEST(TopicSettingsTest, ValuesAreHeldAgainstTheirRule) {
  EXPECT_EQ(checked("retention.ms", " 1000 "), "1000");
  EXPECT_EQ(checked("retention.ms", "-1"), "-1");
  EXPECT_EQ(checked("retention.ms", "1d"),
            "refused: retention.ms=1d: must be a whole number from -1 to 9223372036854775807");
  EXPECT_EQ(checked("segment.bytes", "13"),
            "refused: segment.bytes=13: must be a whole number from 14 to 2147483647");
  EXPECT_EQ(checked("min.cleanable.dirty.ratio", "0.25"), "0.25");
  EXPECT_EQ(checked("min.cleanable.dirty.ratio", "1.5"),
            "refused: min.cleanable.dirty.ratio=1.5: must be a number from 0 to 1");
  EXPECT_EQ(checked("preallocate", "yes"), "refused: preallocate=yes: must be one of false,true");
  EXPECT_EQ(checked("cleanup.policy", "compact, delete"), "compact,delete");
  EXPECT_EQ(checked("cleanup.policy", ""),
            "refused: cleanup.policy=: must be one or more of compact,delete");
  EXPECT_EQ(checked("x", "1"), "refused: unknown or unsupported topic configuration 'x'");
}

TEST(TopicSettingsTest, WhatWouldHaveNoEffectCanOnlyBeWhatItIs) {
  EXPECT_EQ(checked("compression.type", "producer"), "producer");
  EXPECT_EQ(checked("compression.type", "zstd"),
            "refused: compression.type=zstd: only producer is supported, because batches are "
            "stored with the producer's compression");
}

TEST(TopicSettingsTest, EveryDefaultIsAllowed) {
  std::string_view before;
  for (const KnownSetting& known : known_settings()) {
    EXPECT_LT(before, known.name);
    before = known.name;
    if (known.fallback.empty()) continue;  // It is the server's.
    EXPECT_EQ(checked(known.name, known.fallback), known.fallback) << known.name;
  }
}

TEST(TopicSettingsTest, ListsGrowAndShrinkFromWhatTheyAre) {
  TopicSettings settings;
  ASSERT_TRUE(change_setting(settings, "cleanup.policy", SettingChange::append, "compact"));
  EXPECT_EQ(settings["cleanup.policy"], "delete,compact");
  ASSERT_TRUE(change_setting(settings, "cleanup.policy", SettingChange::subtract, "delete"));
  EXPECT_EQ(settings["cleanup.policy"], "compact");
  EXPECT_FALSE(change_setting(settings, "cleanup.policy", SettingChange::subtract, "compact"));
  EXPECT_FALSE(change_setting(settings, "retention.ms", SettingChange::append, "1"));
  EXPECT_TRUE(change_setting(settings, "x", SettingChange::unset, "")) << "nobody has it";
  ASSERT_TRUE(change_setting(settings, "cleanup.policy", SettingChange::unset, ""));
  EXPECT_TRUE(settings.empty());
}

TEST(TopicSettingsTest, RulesAreWhatTheSettingsSay) {
  EXPECT_EQ(rules_of(nullptr), TopicRules{});
  EXPECT_EQ(rules({{"retention.ms", "-1"}, {"segment.ms", "5"}}), TopicRules{});
  EXPECT_EQ(rules({{"max.message.bytes", "100"},
                   {"message.timestamp.type", "LogAppendTime"},
                   {"retention.bytes", "5"},
                   {"retention.ms", "7"}}),
            (TopicRules{.keep_ms = 7, .keep_bytes = 5, .max_batch = 100, .stamps = true}));
}

TEST(TopicSettingsTest, ATopicThatIsOnlyCompactedKeepsEverything) {
  EXPECT_EQ(rules({{"cleanup.policy", "compact"}, {"retention.ms", "7"}}),
            (TopicRules{.needs_keys = true}));
  EXPECT_EQ(rules({{"cleanup.policy", "compact,delete"}, {"retention.ms", "7"}}),
            (TopicRules{.keep_ms = 7, .needs_keys = true}));
}

}  // namespace
}  // namespace stream
