#include "base/cli/flags.h"

#include <gtest/gtest.h>

namespace app {
namespace {

using Given = std::map<std::string, std::string>;

/// Which of --api and --admin-endpoint counts, or why neither can.
std::string either(const Given& typed, const Given& variables) {
  const std::vector<FlagSpec> specs{{"api", "URL", "", ""},
                                    {"admin-endpoint", "URL", "http://usual", ""}};
  const Flags flags(specs, typed, [&](const std::string& name) -> std::optional<std::string> {
    const auto found = variables.find(name);
    return found == variables.end() ? std::nullopt : std::optional(found->second);
  });
  const auto given = flags.either("api", "admin-endpoint");
  return given ? *given : given.error().context;
}

TEST(FlagsTest, OfTwoThatExcludeEachOtherAFlagWinsOverAVariable) {
  EXPECT_EQ(either({}, {}), "");
  EXPECT_EQ(either({{"api", "a"}}, {}), "api");
  EXPECT_EQ(either({}, {{"CLOUDULER_API", "a"}}), "api");
  EXPECT_EQ(either({{"api", "a"}}, {{"CLOUDULER_ADMIN_ENDPOINT", "b"}}), "api");
  EXPECT_EQ(either({{"admin-endpoint", "b"}}, {{"CLOUDULER_API", "a"}}), "admin-endpoint");
}

TEST(FlagsTest, TwoThatExcludeEachOtherAreNamed) {
  EXPECT_EQ(either({{"api", "a"}, {"admin-endpoint", "b"}}, {}),
            "--api a: cannot be combined with --admin-endpoint");
  EXPECT_EQ(either({}, {{"CLOUDULER_API", "a"}, {"CLOUDULER_ADMIN_ENDPOINT", "b"}}),
            "CLOUDULER_API=a: cannot be combined with CLOUDULER_ADMIN_ENDPOINT");
}

/// The value of --timeout, or the error for it.
std::string timeout(const Given& typed, const Given& variables) {
  const Flags flags({timeout_flag("30", "")}, typed,
                    [&](const std::string& name) -> std::optional<std::string> {
                      const auto found = variables.find(name);
                      return found == variables.end() ? std::nullopt : std::optional(found->second);
                    });
  const auto seconds = flags.seconds("timeout", core::Time(0));
  return seconds ? flags.text("timeout") : seconds.error().context;
}

TEST(FlagsTest, PatienceStillSetsTheTimeout) {
  EXPECT_EQ(timeout({}, {}), "30");
  EXPECT_EQ(timeout({{"timeout", "1"}}, {}), "1");
  EXPECT_EQ(timeout({{"patience", "2"}}, {}), "2");
  EXPECT_EQ(timeout({}, {{"CLOUDULER_TIMEOUT", "3"}}), "3");
  EXPECT_EQ(timeout({}, {{"CLOUDULER_PATIENCE", "4"}, {"CLOUDULER_TIMEOUT", "3"}}), "4");
  EXPECT_EQ(timeout({{"timeout", "1"}}, {{"CLOUDULER_PATIENCE", "4"}}), "1");
}

core::Result<core::Time> duration_of(const std::string& text) {
  const Flags flags({timeout_flag("30", "")}, {{"timeout", text}}, process_variable);
  return flags.seconds("timeout", core::Time(0));
}

TEST(FlagsTest, ADurationIsSecondsUnlessItHasUnits) {
  using namespace std::chrono_literals;
  const std::map<std::string, core::Time> cases{{"0", 0s},
                                                {"5", 5s},
                                                {"0.5", 500ms},
                                                {"1.000001", 1s + 1us},
                                                {"1.0000019", 1s + 1us},
                                                {"31622400", 366 * 24h},
                                                {"1s", 1s},
                                                {"2m", 2min},
                                                {"250ms", 250ms},
                                                {"1h30m", 90min},
                                                {"1.5d", 36h},
                                                {"7us", 7us}};
  for (const auto& [text, time] : cases) EXPECT_EQ(duration_of(text).value_or(-1s), time) << text;
  for (int ms = 1000; ms < 2000; ++ms) {
    const std::string text = std::to_string(ms).insert(1, ".");
    EXPECT_EQ(duration_of(text).value_or(-1s), ms * 1ms) << text;
  }
  for (const char* bad : {"", ".", ".5", "5.", "-1", "+1", "1e3", " 1", "1 ", "99999999999",
                          "1.2.3", "0x1", "m", "2M", "2min", "1m30", "-1s", "367d", "31622401"}) {
    EXPECT_FALSE(duration_of(bad)) << bad;
  }
  EXPECT_EQ(timeout({}, {{"CLOUDULER_TIMEOUT", "2m"}}), "2m");
}

TEST(FlagsTest, AnErrorUsesTheNameThatWasTyped) {
  EXPECT_TRUE(timeout({{"patience", "soon"}}, {}).starts_with("--patience soon: "));
  EXPECT_TRUE(timeout({{"timeout", "soon"}}, {}).starts_with("--timeout soon: "));
}

}  // namespace
}  // namespace app
