#include "streams/model/topic_settings.h"

#include <gtest/gtest.h>

#include <vector>

#include "streams/model/cleaner/cleaner_state.h"
#include "streams/model/features.h"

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
  EXPECT_EQ(checked("cleanup.policy", "Compact"),
            "refused: cleanup.policy=Compact: must be empty, or one or more of compact,delete");
  EXPECT_EQ(checked("x", "1"), "refused: unknown or unsupported topic configuration 'x'");
}

struct ParsedValue {
  std::string_view name;
  std::string_view given;
  const char* reported;  // Null: refused.
};

constexpr std::string_view kRatio = "min.cleanable.dirty.ratio";
constexpr std::string_view kReplicas = "leader.replication.throttled.replicas";

// The results are those of Kafka 4.4.
TEST(TopicSettingsTest, ParsesValuesAsKafkaDoes) {
  const std::vector<ParsedValue> cases{{"retention.ms", "+5", "5"},
                                       {"retention.ms", "007", "7"},
                                       {"retention.ms", " 5\t\x01", "5"},
                                       {"retention.ms", "-0", "0"},
                                       {"retention.ms", "1e3", nullptr},
                                       {"retention.ms", "", nullptr},
                                       {"retention.ms", "5L", nullptr},
                                       {"retention.bytes", "-5", "-5"},
                                       {"preallocate", " False ", "false"},
                                       {"preallocate", "TRUE", "true"},
                                       {"preallocate", "1", nullptr},
                                       {kRatio, "1", "1.0"},
                                       {kRatio, ".5", "0.5"},
                                       {kRatio, "1.", "1.0"},
                                       {kRatio, "5e-1", "0.5"},
                                       {kRatio, "0.5d", "0.5"},
                                       {kRatio, "0.5F", "0.5"},
                                       {kRatio, "+0.25", "0.25"},
                                       {kRatio, "0x1p-1", "0.5"},
                                       {kRatio, "0x1", nullptr},
                                       {kRatio, "NaN", "NaN"},
                                       {kRatio, "-0.0", "-0.0"},
                                       {kRatio, "0.001", "0.001"},
                                       {kRatio, "0.0001", "1.0E-4"},
                                       {kRatio, "1e-400", "0.0"},
                                       {"cleanup.policy", " ", ""},
                                       {"cleanup.policy", "compact,compact", "compact"},
                                       {"cleanup.policy", ",", nullptr},
                                       {"compression.type", " zstd ", "zstd"},
                                       {"compression.type", "ZSTD", nullptr},
                                       {"compression.type", "none", nullptr},
                                       {"compression.type", "", nullptr},
                                       {"compression.gzip.level", "0", nullptr},
                                       {"compression.gzip.level", "10", nullptr},
                                       {"compression.lz4.level", "17", "17"},
                                       {"compression.lz4.level", "18", nullptr},
                                       {"compression.zstd.level", "-131072", "-131072"},
                                       {"compression.zstd.level", "23", nullptr},
                                       {kReplicas, "*", "*"},
                                       {kReplicas, "0:1, 1:2", "0:1,1:2"},
                                       {kReplicas, "0:1,,1:1", "0:1,,1:1"},
                                       {kReplicas, "*,0:1", nullptr},
                                       {kReplicas, "x", nullptr},
                                       {"remote.copy.lag.ms", "-1", "-1"},
                                       {"remote.copy.lag.bytes", "-2", nullptr},
                                       {"internal.segment.bytes", "-5", "-5"},
                                       {"message.format.version", "3.0", nullptr}};
  for (const ParsedValue& one : cases) {
    EXPECT_EQ(checked_setting(one.name, one.given).value_or("refused"),
              one.reported == nullptr ? "refused" : one.reported)
        << one.name << "=" << one.given;
  }
}

TEST(TopicSettingsTest, RefusesNumbersThatOnlyCAccepts) {
  for (const char* text : {"nan", "inf", "d", ".", "-", "+-0", "0.5dd", "1e", "+ 1"}) {
    EXPECT_FALSE(checked_setting(kRatio, text)) << text;
  }
  for (const char* text : {"+", "+-1", "++1", "0x10", "9223372036854775808"}) {
    EXPECT_FALSE(checked_setting("retention.bytes", text)) << text;
  }
}

TEST(TopicSettingsTest, AcceptsWhatThePreviousReleaseAcceptedAndKafkaDoesNot) {
  EXPECT_EQ(checked("segment.bytes", "14"), "14");
  EXPECT_EQ(checked("cleanup.policy", "compact,"), "compact");
}

TEST(TopicSettingsTest, LimitsTheLengthOfAValue) {
  std::string replicas = "10:1";
  while (replicas.size() < kMaxSettingBytes) replicas += ",0:1";
  TopicSettings settings;
  ASSERT_TRUE(change_setting(settings, kReplicas, SettingChange::set, replicas));
  EXPECT_EQ(checked(kReplicas, replicas + "1"),
            "refused: leader.replication.throttled.replicas: the value has 1025 bytes, but must "
            "have at most 1024");
}

TEST(TopicSettingsTest, TheMinimumCompactionLagMustNotExceedTheMaximum) {
  TopicSettings settings{{"min.compaction.lag.ms", "10"}};
  EXPECT_TRUE(check_settings(settings, feature::kKeyCompaction.level));
  settings["max.compaction.lag.ms"] = "10";
  EXPECT_TRUE(check_settings(settings, feature::kKeyCompaction.level));
  settings["max.compaction.lag.ms"] = "9";
  EXPECT_EQ(check_settings(settings, feature::kKeyCompaction.level).error().context,
            "min.compaction.lag.ms=10: must not exceed max.compaction.lag.ms=9");
}

TEST(TopicSettingsTest, SettingsThatOlderNodesWouldIgnoreNeedTheFormatLevel) {
  const TopicSettings effective{{"compression.type", "gzip"},
                                {"max.compaction.lag.ms", "5"},
                                {"max.decompressed.message.bytes", "5"},
                                {"message.timestamp.after.max.ms", "5"},
                                {"message.timestamp.before.max.ms", "5"}};
  EXPECT_TRUE(check_settings(effective, feature::kKeyCompaction.level));
  for (const auto& [name, value] : effective) {
    TopicSettings one;
    one[name] = value;
    const auto refused = check_settings(one, feature::kKeyCompaction.level - 1);
    ASSERT_FALSE(refused) << name;
    EXPECT_EQ(refused.error().code, core::Errc::conflict);
    one[name] = find_setting(name)->fallback;
    EXPECT_TRUE(check_settings(one, feature::kKeyCompaction.level - 1)) << name;
  }
}

TEST(TopicSettingsTest, TheCompressionLevelIsThatOfTheChosenCodec) {
  const auto compression = [](const char* type) {
    return rules({{"compression.type", type}, {"compression.zstd.level", "-5"}}).compression;
  };
  EXPECT_EQ(compression("producer"), std::nullopt);
  EXPECT_EQ(compression("uncompressed"), Compression{kNoCodec});
  EXPECT_EQ(compression("gzip"), Compression{kGzipCodec});
  EXPECT_EQ(compression("zstd"), (Compression{kZstdCodec, -5}));
}

TEST(TopicSettingsTest, AnEmptyPolicyNeitherDeletesNorCompacts) {
  TopicSettings settings{{"cleanup.policy", ""}, {"retention.ms", "7"}};
  EXPECT_EQ(rules(settings), TopicRules{});
  EXPECT_FALSE(is_compact_only(&settings));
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
  ASSERT_TRUE(change_setting(settings, "cleanup.policy", SettingChange::append, "delete,compact"));
  EXPECT_EQ(settings["cleanup.policy"], "compact,delete");
  ASSERT_TRUE(
      change_setting(settings, "cleanup.policy", SettingChange::subtract, "delete,compact"));
  EXPECT_EQ(settings["cleanup.policy"], "");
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
