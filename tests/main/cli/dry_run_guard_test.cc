#include "main/dry_run_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "main/command_line.h"

namespace app::dry_run_guard_test {

Environment dry_run_is(const char* value) {
  return [value](const std::string& name) {
    return name == "CLOUDULER_DRY_RUN" ? std::optional<std::string>(value) : std::nullopt;
  };
}

TEST(DryRunGuardTest, EachCommandPreviewsRefusesOrIsExempt) {
  std::size_t exempt = 0;
  for (const CommandSpec& command : all_commands()) {
    SCOPED_TRACE(command.path);
    EXPECT_TRUE(check_dry_run_variable(command, dry_run_is("false")));
    const auto checked = check_dry_run_variable(command, dry_run_is("true"));
    if (std::ranges::count(command.flags, "dry-run", &FlagSpec::name) > 0) {
      EXPECT_TRUE(checked);
      EXPECT_EQ(Flags(command.flags, {}, dry_run_is("true")).on("dry-run"), true);
    } else if (std::ranges::count(commands_exempt_from_dry_run(), command.path) > 0) {
      exempt += 1;
    } else {
      ASSERT_FALSE(checked);
      EXPECT_THAT(checked.error().context, testing::StartsWith("CLOUDULER_DRY_RUN=true: "));
      EXPECT_FALSE(check_dry_run_variable(command, dry_run_is("perhaps")));
    }
  }
  EXPECT_EQ(exempt, commands_exempt_from_dry_run().size()) << "the list names another command";
}

}  // namespace app::dry_run_guard_test
