#include "main/suggestions.h"

#include <gtest/gtest.h>

#include <iterator>
#include <regex>
#include <sstream>

#include "main/command_line.h"

namespace app {
namespace {
namespace suggestions_test {

Parsed parse(const std::string& line) {
  static const auto kCommands = all_commands();
  std::istringstream words(line);
  return parse_command_line(kCommands, {std::istream_iterator<std::string>(words), {}});
}

/// The suggestions for a command line that must be refused, without the program's name.
std::string suggested(const std::string& line) {
  const Parsed parsed = parse(line);
  EXPECT_EQ(parsed.command, nullptr) << line;
  EXPECT_EQ(parsed.status, kUsage) << line;
  std::smatch found;
  std::regex_search(parsed.output, found, std::regex(R"(--help \(did you mean (.*)\?\)\n$)"));
  return std::regex_replace(found.str(1), std::regex("`(clouduler )?"), "");
}

TEST(SuggestionsTest, ALastWordSuggestsItsCommands) {
  EXPECT_EQ(suggested("ps"), "stack ps or service ps");
  EXPECT_EQ(suggested("deploy shop"), "stack deploy");
  EXPECT_EQ(suggested("service exec"), "instance exec");
  EXPECT_EQ(suggested("topic consume"), "consume");
}

TEST(SuggestionsTest, ACommonVerbSuggestsOtherGroupsOnlyAtTheTopLevel) {
  EXPECT_EQ(suggested("rm shop"), "stack rm or stream rm or topic rm");
  EXPECT_EQ(suggested("list"), "stack ls or stream ls or topic ls");
  EXPECT_EQ(suggested("drive rm"), "");
  EXPECT_EQ(suggested("volume create"), "");
}

TEST(SuggestionsTest, AMisspelledOrShortenedWordSuggestsTheNearestOne) {
  EXPECT_EQ(suggested("stak"), "stack");
  EXPECT_EQ(suggested("stauts"), "status");
  EXPECT_EQ(suggested("stack depoly"), "stack deploy");
  EXPECT_EQ(suggested("depoly"), "stack deploy");
  EXPECT_EQ(suggested("stream tial"), "stream tail");
  EXPECT_EQ(suggested("topic inspcet"), "topic inspect");
  EXPECT_EQ(suggested("admin finalize"), "admin finalize-upgrade");
  EXPECT_EQ(suggested("admin user craete"), "token create");
}

TEST(SuggestionsTest, WordsOfOtherToolsAreTranslated) {
  EXPECT_EQ(suggested("up"), "stack deploy");
  EXPECT_EQ(suggested("down"), "stack stop or stack rm");
  EXPECT_EQ(suggested("version"), "--version");
  EXPECT_EQ(suggested("consumer-groups"), "group");
  EXPECT_EQ(suggested("topic list"), "topic ls");
  EXPECT_EQ(suggested("secret delete"), "secret rm");
  EXPECT_EQ(suggested("stack status"), "stack inspect");
  EXPECT_EQ(suggested("volume describe"), "volume inspect");
  EXPECT_EQ(suggested("drive describe"), "drive ls");
}

TEST(SuggestionsTest, UnrelatedWordsAndInternalCommandsAreNotSuggested) {
  EXPECT_EQ(parse("xylophone").output,
            "clouduler: unknown command xylophone; see clouduler --help\n");
  EXPECT_EQ(suggested("foo"), "");
  EXPECT_NE(suggested("git-workr"), "git-worker");
  EXPECT_EQ(suggested(std::string(500, 'x')), "");
  EXPECT_TRUE(suggest_commands(all_commands(), "stack", "").empty());
}

TEST(SuggestionsTest, TheFirstUnknownWordIsReportedWhateverFollowsIt) {
  for (const char* line : {"stak ls --json", "stak config", "stak volume ls"}) {
    EXPECT_EQ(parse(line).output, parse("stak").output) << line;
  }
  EXPECT_EQ(parse("stack depoly -c x.yaml").output, parse("stack depoly").output);
}

TEST(SuggestionsTest, AnUnknownFlagSuggestsAVisibleFlagOfItsCommand) {
  EXPECT_EQ(suggested("serve --lissten=x"), "--listen");
  EXPECT_EQ(suggested("stream ls --token x"), "--token-file");
  EXPECT_EQ(suggested("stack ls -json"), "--json");
  EXPECT_EQ(suggested("--verison"), "--version");
  EXPECT_EQ(suggested("stack --hepl"), "--help");
  EXPECT_EQ(suggested("stack ls -z"), "");
  EXPECT_EQ(suggested("stack --json ls"), "");
  EXPECT_EQ(suggest_flag({hidden({"phase-file", "FILE", "", ""})}, "--phase-fil"), "");
}

TEST(SuggestionsTest, AFlagBeforeItsCommandGetsAHint) {
  for (const char* line : {"--api http://a:8420 status", "--json status", "stack --json ls"}) {
    EXPECT_NE(parse(line).output.find("(put flags after the command)"), std::string::npos) << line;
  }
}

TEST(AliasTest, AnAliasSelectsItsCommandWithTheSameArgumentsAndFlags) {
  const Parsed alias = parse("storage rm b=sdb --yes");
  const Parsed original = parse("storage remove b=sdb --yes");
  ASSERT_NE(alias.command, nullptr);
  EXPECT_EQ(alias.command, original.command);
  EXPECT_EQ(alias.arguments, original.arguments);
  EXPECT_EQ(alias.given, original.given);
}

TEST(AliasTest, AnArgumentMayBeSpelledLikeAnAlias) {
  EXPECT_EQ(parse("admin stream rm").arguments, std::vector<std::string>{"rm"});
  EXPECT_EQ(parse("storage restart rm").arguments, std::vector<std::string>{"rm"});
  EXPECT_EQ(parse("stream inspect inspect").arguments, std::vector<std::string>{"inspect"});
}

TEST(AliasTest, RmAlwaysNeedsTheNameOfItsTarget) {
  for (const GroupSpec& group : groups()) {
    EXPECT_EQ(parse(group.name + " rm").command, nullptr) << group.name;
  }
}

}  // namespace suggestions_test
}  // namespace
}  // namespace app
