#include "main/help.h"

#include <gtest/gtest.h>

#include <regex>
#include <set>
#include <sstream>

#include "main/command_line.h"

namespace app {
namespace {
namespace help_test {

/// Splits a shell command into words, up to the first pipe, redirection or separator.
std::vector<std::string> shell_words(const std::string& text) {
  static const std::regex kWord(R"re((?:'[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"|<>&;)])+|\S)re");
  std::vector<std::string> words;
  for (std::sregex_iterator it(text.begin(), text.end(), kWord), end; it != end; ++it) {
    if (it->str().find_first_of("|<>&;)#") == 0) break;
    words.push_back(it->str());
  }
  return words;
}

Parsed parse(const std::string& line) {
  static const auto kCommands = all_commands();
  return parse_command_line(kCommands, shell_words(line));
}

std::string help(const std::string& path) {
  const Parsed parsed = parse(path + " --help");
  EXPECT_EQ(parsed.status, kDone) << path;
  return parsed.output;
}

bool lists(const std::string& text, const std::string& name) {
  return std::regex_search(text, std::regex("\n  (-., )?" + name + "\\s"));
}

/// Parses every `clouduler` command in the examples of a help text, and returns their paths.
std::set<std::string> commands_in_examples(const std::string& text) {
  static const std::regex kProgram("[ (]clouduler ");
  std::set<std::string> paths;
  const std::string examples = text.substr(text.find("\nExamples:\n"));
  std::istringstream lines(std::regex_replace(examples, std::regex("\\\\\n"), ""));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("  # ")) continue;
    for (std::sregex_iterator it(line.begin(), line.end(), kProgram), end; it != end; ++it) {
      const Parsed parsed = parse(it->suffix());
      EXPECT_EQ(parsed.status, kDone) << line << "\n" << parsed.output;
      if (parsed.command != nullptr) paths.insert(parsed.command->path);
    }
  }
  return paths;
}

TEST(HelpTest, EveryCommandIsListedUnlessItIsInternal) {
  const std::string top = help("");
  for (const CommandSpec& command : all_commands()) {
    const std::size_t space = command.path.find(' ');
    const std::string first = command.path.substr(0, space);
    EXPECT_EQ(lists(top, first), !is_internal(command)) << command.path;
    if (space == std::string::npos) continue;
    EXPECT_TRUE(lists(help(first), command.path.substr(space + 1))) << command.path;
  }
  EXPECT_FALSE(lists(top, "guard"));
  EXPECT_FALSE(lists(top, "git-worker"));
  EXPECT_FALSE(lists(top, "drive-worker"));
}

TEST(HelpTest, EveryFlagIsListedWithItsVariableUnlessItIsHidden) {
  for (const CommandSpec& command : all_commands()) {
    const std::string text = help(command.path);
    for (const FlagSpec& flag : command.flags) {
      EXPECT_EQ(lists(text, "--" + flag.name), !flag.is_hidden) << command.path << " " << flag.name;
      const std::string variable = variable_of(flag).empty() ? "no variable" : variable_of(flag);
      EXPECT_EQ(text.find("(" + variable + ")") == std::string::npos, flag.is_hidden);
    }
  }
}

TEST(HelpTest, FlagsForTestsAreHiddenAndStillAccepted) {
  for (const std::string name : {"phase-file", "newest-format"}) {
    EXPECT_EQ(help("serve").find(name), std::string::npos) << name;
    EXPECT_EQ(parse("serve --" + name + " 2").given.at(name), "2");
  }
}

TEST(HelpTest, EveryCommandHasValidExamplesOfItsOwn) {
  EXPECT_TRUE(commands_in_examples(help("")).contains("serve"));
  for (const GroupSpec& group : groups()) {
    const std::set<std::string> paths = commands_in_examples(help(group.name));
    ASSERT_FALSE(paths.empty()) << group.name;
    EXPECT_TRUE(paths.begin()->starts_with(group.name + " ")) << group.name;
  }
  for (const CommandSpec& command : all_commands()) {
    EXPECT_TRUE(commands_in_examples(help(command.path)).contains(command.path)) << command.path;
  }
}

TEST(HelpTest, LongTextIsWrappedBelowItsColumn) {
  const std::string words = "one two three four five six seven eight nine ten eleven twelve";
  CommandSpec command{"try", "Try it", {"NAME", "OTHER?"}, {}, "  clouduler try a\n", {}};
  command.details = words + " " + words;
  command.flags = {{"size", "BYTES", "1", words, false, 's'}};
  add_section(command.flags, "Tuning", {{"a-very-long-name-for-a-switch", "", "", "Short"}});
  EXPECT_EQ(help_text({command}, "try"),
            "Try it\n\nUsage: clouduler try NAME [OTHER] [OPTIONS]\n\n" + words +
                " one two three four five six seven\neight nine ten eleven twelve\n\nOptions:\n"
                "  -s, --size BYTES            " +
                words +
                "\n                              [default: 1] (CLOUDULER_SIZE)\n\nTuning:\n"
                "  --a-very-long-name-for-a-switch\n"
                "                              Short (CLOUDULER_A_VERY_LONG_NAME_FOR_A_SWITCH)\n\n"
                "Examples:\n  clouduler try a\n");
}

}  // namespace help_test
}  // namespace
}  // namespace app
