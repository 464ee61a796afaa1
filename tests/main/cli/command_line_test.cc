#include "main/command_line.h"

#include <gtest/gtest.h>

#include <set>
#include <sstream>

#include "base/cli/version.h"
#include "base/cli/wait_flags.h"
#include "main/help.h"

namespace app {
namespace {

Parsed parse(const std::vector<std::string>& words) {
  static const auto kCommands = all_commands();
  return parse_command_line(kCommands, words);
}

std::string refusal(const std::vector<std::string>& words) {
  const Parsed parsed = parse(words);
  EXPECT_EQ(parsed.command, nullptr);
  EXPECT_EQ(parsed.status, kUsage);
  EXPECT_EQ(parsed.output.find('\n'), parsed.output.size() - 1) << parsed.output;
  return parsed.output;
}

TEST(CommandLineTest, WordsChooseACommandAndItsFlags) {
  const Parsed parsed = parse({"stream", "read", "orders", "--offset", "x"});
  ASSERT_NE(parsed.command, nullptr);
  EXPECT_EQ(parsed.command->path, "stream read");
  EXPECT_EQ(parsed.arguments, std::vector<std::string>{"orders"});
  EXPECT_EQ(parsed.given, (std::map<std::string, std::string>{{"offset", "x"}}));
}

TEST(CommandLineTest, KafkasUsersAreTokens) {
  const Parsed parsed = parse({"admin", "user", "rm", "web"});
  ASSERT_NE(parsed.command, nullptr);
  EXPECT_EQ(parsed.command->path, "token rm");
  EXPECT_EQ(parsed.arguments, std::vector<std::string>{"web"});
}

TEST(CommandLineTest, AnEmptyValueDoesNotTakeTheNextFlag) {
  EXPECT_TRUE(refusal({"admin", "backup", "--to=", "--json"})
                  .starts_with("clouduler admin backup: --to= has no value"));
  EXPECT_EQ(parse({"admin", "backup", "--to", "", "--json"}).given.at("to"), "");
}

TEST(CommandLineTest, ASwitchTakesNoValue) {
  const Parsed parsed = parse({"serve", "--no-kafka", "--listen=127.0.0.1:0"});
  ASSERT_NE(parsed.command, nullptr);
  EXPECT_EQ(parsed.given,
            (std::map<std::string, std::string>{{"no-kafka", "true"}, {"listen", "127.0.0.1:0"}}));
}

TEST(CommandLineTest, ASwitchThatIsSetToFalseIsOffAndOverridesItsVariable) {
  const std::map<std::string, bool> cases{
      {"", true}, {"=true", true}, {"=false", false}, {"=0", false}, {"=no", false}};
  for (const auto& [value, is_on] : cases) {
    const Parsed parsed = parse({"admin", "recover", "--i-accept-loss" + value});
    ASSERT_NE(parsed.command, nullptr) << parsed.output;
    const Flags flags(parsed.command->flags, parsed.given,
                      [](const std::string&) { return "true"; });
    EXPECT_EQ(flags.on("i-accept-loss").value(), is_on) << value;
  }
  refusal({"admin", "recover", "--i-accept-loss=maybe"});
}

TEST(CommandLineTest, AnOffsetOfMinusOneIsAValue) {
  EXPECT_EQ(parse({"stream", "read", "a", "--offset", "-1"}).given.at("offset"), "-1");
  EXPECT_EQ(parse({"stream", "read", "a", "--offset=-1"}).given.at("offset"), "-1");
}

TEST(CommandLineTest, TheLastArgumentMayBeThereMoreThanOnce) {
  EXPECT_EQ(parse({"settings", "set", "a=1", "b=2", "--json"}).arguments,
            (std::vector<std::string>{"a=1", "b=2"}));
  EXPECT_NE(refusal({"settings", "set"}).find("SETTING"), std::string::npos);
}

TEST(CommandLineTest, WordsAfterTwoDashesArePassedOnUnchanged) {
  const Parsed parsed = parse({"instance", "exec", "-it", "a.b.1", "--", "[a,b]", "--", "-h", ""});
  EXPECT_EQ(parsed.arguments, (std::vector<std::string>{"a.b.1", "[a,b]", "--", "-h", ""}));
  EXPECT_EQ(parsed.given,
            (std::map<std::string, std::string>{{"interactive", "true"}, {"tty", "true"}}));
  EXPECT_NE(refusal({"instance", "exec", "a.b.1"}).find("missing -- COMMAND"), std::string::npos);
  EXPECT_NE(refusal({"instance", "exec", "a.b.1", "sh"}).find("put -- before"), std::string::npos);
}

TEST(CommandLineTest, ARepeatableFlagKeepsTheCommasInItsValues) {
  const Parsed parsed = parse({"instance", "exec", "-e", "A=1,2", "-e", "B=", "a.b.1", "--", "x"});
  ASSERT_NE(parsed.command, nullptr);
  const Flags flags(parsed.command->flags, parsed.given, process_variable);
  EXPECT_EQ(flags.list("env"), (std::vector<std::string>{"A=1,2", "B="}));
}

TEST(CommandLineTest, AFlagMayHaveALetterAsWell) {
  const Parsed parsed = parse({"stack", "deploy", "-c", "x.yaml", "shop"});
  EXPECT_EQ(parsed.given.at("compose-file"), "x.yaml");
  EXPECT_EQ(parsed.arguments, std::vector<std::string>{"shop"});
}

TEST(CommandLineTest, UnknownFlagsAreOneLineThatNamesThem) {
  EXPECT_EQ(refusal({"serve", "--lissten", "x"}),
            "clouduler serve: unknown flag --lissten; see clouduler serve --help"
            " (did you mean `--listen`?)\n");
  EXPECT_NE(refusal({"stream", "read", "a", "-z"}).find("-z"), std::string::npos);
  EXPECT_NE(refusal({"--nothing"}).find("--nothing"), std::string::npos);
}

TEST(CommandLineTest, AnInvalidValueOfASwitchNamesTheValidOnes) {
  EXPECT_NE(refusal({"serve", "--no-kafka=maybe"}).find("--no-kafka = maybe; use true or false"),
            std::string::npos);
}

TEST(CommandLineTest, MissingAndSurplusWordsAreOneLine) {
  EXPECT_NE(refusal({}).find("missing command"), std::string::npos);
  EXPECT_NE(refusal({"stream"}).find("clouduler stream: missing command"), std::string::npos);
  EXPECT_NE(refusal({"stream", "read"}).find("NAME"), std::string::npos);
  EXPECT_NE(refusal({"stream", "head", "a", "b"}).find("unexpected argument b"), std::string::npos);
  EXPECT_NE(refusal({"sreve"}).find("unknown command sreve"), std::string::npos);
  EXPECT_NE(refusal({"serve", "--listen"}).find("--listen"), std::string::npos);
}

TEST(CommandLineTest, TimeoutAndPatienceAreBothAccepted) {
  for (std::vector<std::string> words : {std::vector<std::string>{"instance", "move", "a.b.1"},
                                         {"stack", "deploy", "shop"},
                                         {"admin", "transfer", "orders"},
                                         {"stream", "append", "orders"},
                                         {"verify"}}) {
    words.emplace_back();
    for (const std::string name : {"--timeout=7", "--patience=7"}) {
      words.back() = name;
      const Parsed parsed = parse(words);
      ASSERT_NE(parsed.command, nullptr) << parsed.output;
      const Flags flags(parsed.command->flags, parsed.given,
                        [](const std::string&) { return std::nullopt; });
      EXPECT_EQ(flags.text("timeout"), "7") << parsed.command->path << " " << name;
    }
  }
}

TEST(CommandLineTest, RmIsAnAliasOfDelete) {
  for (const std::string group : {"stream", "topic", "group"}) {
    const Parsed parsed = parse({group, "rm", "a"});
    ASSERT_NE(parsed.command, nullptr) << parsed.output;
    EXPECT_EQ(parsed.command->path, group + " delete");
    EXPECT_EQ(parse({group, "rm", "--help"}).output, parse({group, "delete", "--help"}).output);
  }
}

TEST(CommandLineTest, CommonFlagsAreSpelledAlikeInAllCommands) {
  for (const CommandSpec& command : all_commands()) {
    const Flags defaults(command.flags, {}, [](const std::string&) { return std::nullopt; });
    for (const FlagSpec& flag : command.flags) {
      SCOPED_TRACE(command.path + " --" + flag.name);
      EXPECT_EQ(flag.name == "yes", flag.letter == 'y');
      EXPECT_EQ(flag.name == "detach", flag.letter == 'd');
      EXPECT_FALSE(flag.value.ends_with("SECONDS"));
      if (flag.value != "DURATION" || flag.fallback.empty()) continue;
      EXPECT_TRUE(defaults.seconds(flag.name, core::Time(0)));
    }
  }
}

/// Whether the command waits if `variable` is true. None: the command line is refused.
std::optional<bool> command_waits(const std::string& line, const std::string& variable = "") {
  std::istringstream words(line);
  const Parsed parsed = parse({std::istream_iterator<std::string>(words), {}});
  if (parsed.command == nullptr) return std::nullopt;
  const Flags flags(parsed.command->flags, parsed.given, [&](const std::string& name) {
    return name == "CLOUDULER_" + variable ? std::optional<std::string>("true") : std::nullopt;
  });
  const auto waits = should_wait(flags);
  return waits ? std::optional(*waits) : std::nullopt;
}

TEST(CommandLineTest, WaitingHasTheSameFlagsEverywhereAndKeepsEachDefaultAndVariable) {
  const std::map<std::string, std::string> variables{
      {"stack deploy a", "DETACH"},    {"stack rollback a", "DETACH"},
      {"service restart a", "DETACH"}, {"service scale a", "DETACH"},
      {"service run a", "DETACH"},     {"topic compact a", "NO_WAIT"},
      {"stack rm a", "WAIT"},          {"node drain a", "WAIT"},
      {"instance move a", "WAIT"},     {"admin transfer a", "WAIT"},
      {"admin drain 1", ""},           {"node rotate-keys", ""}};
  for (const auto& [line, own] : variables) {
    SCOPED_TRACE(line);
    const bool by_default = own != "WAIT";
    EXPECT_EQ(command_waits(line), by_default);
    EXPECT_EQ(command_waits(line + " --wait", own), true);
    for (const char* flag : {" -d", " --detach", " --no-wait"})
      EXPECT_EQ(command_waits(line + flag, own), false);
    EXPECT_EQ(command_waits(line + " --detach=false", own), true);
    EXPECT_EQ(command_waits(line + " --wait -d"), std::nullopt);
    for (const char* variable : {"WAIT", "DETACH", "NO_WAIT"}) {
      EXPECT_EQ(command_waits(line, variable), by_default != (variable == own)) << variable;
    }
  }
}

TEST(CommandLineTest, TheVersionIsPrinted) {
  const Parsed parsed = parse({"--version"});
  EXPECT_EQ(parsed.output, std::string("clouduler ") + kVersion + " (commit " + build_commit() +
                               ", stream format levels 2-12, container format levels 1-11)\n");
  EXPECT_EQ(parsed.status, kDone);
}

/// The names of the flags that a completion script offers after the command `path`.
std::set<std::string> completed_flags(const std::string& script, std::string_view shell,
                                      std::string path) {
  const bool is_fish = shell == "fish";
  if (const auto space = path.find(' '); is_fish && space != std::string::npos) {
    path.replace(space, 1, "; and __fish_seen_subcommand_from ");
  }
  const std::string start =
      is_fish ? "'__fish_seen_subcommand_from " + path + "' -l " : "'" + path + "') words='";
  std::set<std::string> flags;
  for (auto at = script.find(start); at != std::string::npos; at = script.find(start, at)) {
    at += start.size();
    std::istringstream words(script.substr(at, script.find(is_fish ? ' ' : '\'', at) - at));
    for (std::string word; words >> word;) flags.insert(word.substr(word.find_first_not_of('-')));
  }
  return flags;
}

TEST(CommandLineTest, CompletionKnowsEveryCommandAndFlag) {
  for (const char* shell : {"bash", "zsh", "fish"}) {
    const auto script = completion_script(all_commands(), shell);
    ASSERT_TRUE(script.has_value());
    for (const CommandSpec& command : all_commands()) {
      if (is_internal(command)) continue;
      EXPECT_NE(script->find(command.path.substr(command.path.find(' ') + 1)), std::string::npos);
      // One command may hide a flag that another offers.
      const std::set<std::string> offered = completed_flags(*script, shell, command.path);
      for (const FlagSpec& flag : command.flags) {
        EXPECT_NE(offered.contains(flag.name), flag.is_hidden)
            << shell << ": " << command.path << " --" << flag.name;
      }
    }
  }
  EXPECT_FALSE(completion_script(all_commands(), "tcsh").has_value());
}

}  // namespace
}  // namespace app
