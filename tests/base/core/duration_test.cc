#include "base/core/encoding/duration.h"

#include <gtest/gtest.h>

namespace core {
namespace {

TEST(DurationTest, AMeasuredDurationIsRoundedForPeople) {
  EXPECT_EQ(rounded_duration_text(0), "0 ms");
  EXPECT_EQ(rounded_duration_text(999), "999 ms");
  EXPECT_EQ(rounded_duration_text(1'499), "1 s");
  EXPECT_EQ(rounded_duration_text(3'969), "4 s");
  EXPECT_EQ(rounded_duration_text(59'500), "1 min");
  EXPECT_EQ(rounded_duration_text(90'200), "1 min 30 s");
  EXPECT_EQ(rounded_duration_text(3'599'600), "1 h");
  EXPECT_EQ(rounded_duration_text(5'429'000), "1 h 30 min");
  EXPECT_EQ(rounded_duration_text(86'399'000), "1 d");
  EXPECT_EQ(rounded_duration_text(190'000'000), "2 d 5 h");
}

TEST(DurationTest, ADurationIsReadAsPeopleWriteIt) {
  EXPECT_EQ(parse_duration_ms("250ms"), 250u);
  EXPECT_EQ(parse_duration_ms("30s"), 30'000u);
  EXPECT_EQ(parse_duration_ms("10m"), 600'000u);
  EXPECT_EQ(parse_duration_ms("1h30m"), 5'400'000u);
  EXPECT_EQ(parse_duration_ms("1m30s"), 90'000u);
  EXPECT_EQ(parse_duration_ms("1.1s"), 1'100u);
  EXPECT_EQ(parse_duration_ms("0.001s"), 1u);
  EXPECT_EQ(parse_duration_ms("1d"), 86'400'000u);
  EXPECT_EQ(parse_duration_ms("1w1ms"), 604'800'001u);
  EXPECT_EQ(parse_duration_ms("0"), 0u);
  EXPECT_EQ(parse_duration_ms("0s"), 0u);
}

TEST(DurationTest, WhatIsShorterThanAMillisecondIsNotNothing) {
  EXPECT_EQ(parse_duration_ms("1us"), 1u);
  EXPECT_EQ(parse_duration_ms("1500us"), 2u);
}

TEST(DurationTest, WhatIsNoDurationIsRefusedWithTheRule) {
  for (const char* text : {"", "5", "s", "-5s", "5 s", "1.2.3s", "5x", ".s", "1h2", "5S"}) {
    const auto parsed = parse_duration_ms(text);
    ASSERT_FALSE(parsed.has_value()) << text;
    EXPECT_EQ(parsed.error().code, Errc::invalid);
    EXPECT_NE(parsed.error().context.find("250ms"), std::string::npos) << text;
  }
  EXPECT_FALSE(parse_duration_ms("99999999999999999999h").has_value());
}

TEST(DurationTest, WhatIsWrittenIsReadBack) {
  EXPECT_EQ(duration_text(0), "0s");
  EXPECT_EQ(duration_text(250), "250ms");
  EXPECT_EQ(duration_text(90'000), "1m30s");
  EXPECT_EQ(duration_text(3'600'000), "1h");
  for (const std::uint64_t ms : {1u, 999u, 1'001u, 59'999u, 3'661'001u, 123'456'789u}) {
    EXPECT_EQ(parse_duration_ms(duration_text(ms)), ms);
  }
}

}  // namespace
}  // namespace core
