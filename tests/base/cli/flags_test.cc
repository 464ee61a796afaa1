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
            "--api a: give it or --admin-endpoint, not both");
  EXPECT_EQ(either({}, {{"CLOUDULER_API", "a"}, {"CLOUDULER_ADMIN_ENDPOINT", "b"}}),
            "CLOUDULER_API=a: give it or CLOUDULER_ADMIN_ENDPOINT, not both");
}

}  // namespace
}  // namespace app
