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
    const Flags none(command.flags, {}, dry_run_is("false"));
    EXPECT_TRUE(check_dry_run_variable(command, none, dry_run_is("false")));
    const auto checked = check_dry_run_variable(command, none, dry_run_is("true"));
    if (std::ranges::count(command.flags, "dry-run", &FlagSpec::name) > 0) {
      EXPECT_TRUE(checked);
      EXPECT_EQ(Flags(command.flags, {}, dry_run_is("true")).on("dry-run"), true);
    } else if (std::ranges::count(commands_exempt_from_dry_run(), command.path) > 0) {
      exempt += 1;
    } else if (command.path != "admin abandon-objects") {
      ASSERT_FALSE(checked);
      EXPECT_THAT(checked.error().context, testing::StartsWith("CLOUDULER_DRY_RUN=true: "));
      EXPECT_FALSE(check_dry_run_variable(command, none, dry_run_is("perhaps")));
    }
  }
  EXPECT_EQ(exempt, commands_exempt_from_dry_run().size()) << "the list names another command";
}

TEST(DryRunGuardTest, AModeThatOnlyReportsRuns) {
  const auto runs = [](const char* path, const std::map<std::string, std::string>& given) {
    const std::vector<CommandSpec> commands = all_commands();
    const CommandSpec& command = *std::ranges::find(commands, path, &CommandSpec::path);
    const Environment environment = dry_run_is("true");
    const Flags flags(command.flags, given, environment);
    return check_dry_run_variable(command, flags, environment).has_value();
  };
  EXPECT_TRUE(runs("admin erase", {{"status", "true"}}));
  EXPECT_FALSE(runs("admin erase", {{"status", "false"}}));
  EXPECT_TRUE(runs("admin abandon-objects", {}));
  EXPECT_FALSE(runs("admin abandon-objects", {{"i-accept-loss", "true"}}));
}

}  // namespace app::dry_run_guard_test
