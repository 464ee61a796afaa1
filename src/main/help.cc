#include "main/help.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/core/check.h"
#include "main/command_line.h"

namespace app {
namespace {

constexpr std::size_t kHelpWidth = 100;
constexpr std::size_t kCommandColumn = 20;
constexpr std::size_t kFlagColumn = 30;

constexpr const char* kProgramSummary =
    "Clouduler runs durable event streams and container stacks on a few machines, with failover";

constexpr const char* kProgramExamples =
    "  # Start a stream node that keeps its data in ./data\n"
    "  clouduler serve\n"
    "  # Create a stream and append a record\n"
    "  clouduler stream create orders\n"
    "  echo 'first order' | clouduler stream append orders\n"
    "  # Create a container cluster on this machine, and start its node\n"
    "  clouduler init && clouduler daemon\n"
    "  # Show the options and examples of a command\n"
    "  clouduler stack deploy --help\n";

/// The commands and groups of the program's help, by heading.
const std::vector<std::pair<std::string, std::vector<std::string>>>& top_level() {
  static const std::vector<std::pair<std::string, std::vector<std::string>>> kHeadings{
      {"Both services (everyday tasks)", {"status", "doctor", "token", "context"}},
      {"Streams (setup)", {"serve"}},
      {"Streams and Kafka (everyday tasks)", {"stream", "topic", "group", "produce", "consume"}},
      {"Streams (operation, backup and recovery)", {"admin", "fsck"}},
      {"Containers (setup)",
       {"init", "join", "daemon", "settings", "registry", "network", "https", "notify"}},
      {"Containers (everyday tasks)",
       {"stack", "service", "instance", "config", "secret", "node", "cluster", "events"}},
      {"Containers (storage)", {"volume", "drive", "mark-drive", "storage"}},
      {"Containers (backup and recovery)", {"backup", "recovery-key", "restore", "emergency"}},
      {"Tools", {"verify", "bench", "openapi", "completion"}}};
  return kHeadings;
}

std::vector<std::string> split_words(const std::string& text) {
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), {}};
}

/// Continues `line` with the words. Each word starts at `column` or later.
std::string wrapped(std::string line, const std::vector<std::string>& words, std::size_t column) {
  std::string text;
  bool has_word = false;
  for (const std::string& word : words) {
    const bool fits = has_word ? line.size() + 1 + word.size() <= kHelpWidth
                               : line.empty() || line.size() + 2 <= column;
    if (!fits) text += std::exchange(line, "") + "\n";
    line.resize(std::max(column, line.empty() ? 0 : line.size() + 1), ' ');
    line += word;
    has_word = true;
  }
  return text + line + "\n";
}

std::string command_row(const std::string& name, const std::string& summary) {
  return wrapped("  " + name, split_words(summary), kCommandColumn);
}

std::string flag_row(const FlagSpec& flag) {
  std::string name = flag.letter == 0 ? "  " : fmt::format("  -{}, ", flag.letter);
  name += "--" + flag.name + (flag.value.empty() ? "" : " " + flag.value);
  std::vector<std::string> words = split_words(flag.help);
  if (!flag.old_name.empty()) words.push_back("(alias: --" + flag.old_name + ")");
  if (!flag.fallback.empty()) words.push_back("[default: " + flag.fallback + "]");
  const std::string variable = variable_of(flag);
  words.push_back("(" + (variable.empty() ? "no variable" : variable) + ")");
  return wrapped(name, words, kFlagColumn);
}

/// Sections appear in the order of their first flags.
std::string flag_sections(const std::vector<FlagSpec>& flags) {
  std::vector<std::pair<std::string, std::string>> sections;
  for (const FlagSpec& flag : flags) {
    if (flag.is_hidden) continue;
    const std::string heading = flag.section.empty() ? "Options" : flag.section;
    auto section = std::ranges::find(sections, heading, [](const auto& one) { return one.first; });
    if (section == sections.end()) section = sections.insert(sections.end(), {heading, ""});
    section->second += flag_row(flag);
  }
  std::string text;
  for (const auto& [heading, rows] : sections) text += fmt::format("\n{}:\n{}", heading, rows);
  return text;
}

std::string summary_with_alias(const CommandSpec& command) {
  return command.summary + (command.alias.empty() ? "" : " (alias: " + command.alias + ")");
}

std::string command_help(const CommandSpec& command) {
  std::string text =
      fmt::format("{}\n\nUsage: clouduler {}", summary_with_alias(command), command.path);
  std::string trailing;  // The words after `--` come last.
  for (const std::string& argument : command.arguments) {
    (argument.starts_with("-- ") ? trailing : text) +=
        argument.ends_with('?') ? " [" + argument.substr(0, argument.size() - 1) + "]"
                                : " " + argument;
  }
  text += (command.flags.empty() ? "" : " [OPTIONS]") + trailing + "\n";
  if (!command.details.empty()) text += "\n" + wrapped("", split_words(command.details), 0);
  return text + flag_sections(command.flags) + "\nExamples:\n" + command.examples;
}

std::string group_help(const std::vector<CommandSpec>& commands, const GroupSpec& group) {
  std::string rows;
  for (const CommandSpec& command : commands) {
    if (!command.path.starts_with(group.name + " ")) continue;
    rows += command_row(command.path.substr(group.name.size() + 1), summary_with_alias(command));
  }
  return fmt::format("{}\n\nUsage: clouduler {} COMMAND [OPTIONS]\n\nCommands:\n{}\nExamples:\n{}",
                     group.summary, group.name, rows, group.examples);
}

std::string summary_of(const std::vector<CommandSpec>& commands, const std::string& name) {
  const auto group = std::ranges::find(groups(), name, &GroupSpec::name);
  if (group != groups().end()) return group->summary;
  const auto command = std::ranges::find(commands, name, &CommandSpec::path);
  CHECK(command != commands.end());
  return command->summary;
}

std::string program_help(const std::vector<CommandSpec>& commands) {
  std::string text = fmt::format("{}\n\nUsage: clouduler COMMAND [OPTIONS]\n", kProgramSummary);
  for (const auto& [heading, names] : top_level()) {
    text += "\n" + heading + ":\n";
    for (const std::string& name : names) text += command_row(name, summary_of(commands, name));
  }
  return text + "\nOptions:\n" + command_row("-h, --help", "Show the help of any command") +
         command_row("--version", "Print the version, commit and supported format levels") +
         "\nExamples:\n" + kProgramExamples;
}

}  // namespace

bool is_internal(const CommandSpec& command) {
  return command.path == "guard" || command.path == "network-agent" ||
         command.path == "git-worker" || command.path == "drive-worker" ||
         command.path == "stop-node" || command.path == "dial-stdio" ||
         command.path == "setup-node";
}

std::string help_text(const std::vector<CommandSpec>& commands, const std::string& path) {
  const auto command = std::ranges::find(commands, path, &CommandSpec::path);
  if (command != commands.end()) return command_help(*command);
  const auto group = std::ranges::find(groups(), path, &GroupSpec::name);
  return group != groups().end() ? group_help(commands, *group) : program_help(commands);
}

}  // namespace app
