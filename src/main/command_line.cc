#include "main/command_line.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <csignal>
#include <map>
#include <memory>
#include <optional>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/contexts.h"
#include "base/cli/tell.h"
#include "base/cli/version.h"
#include "base/cluster/command.h"
#include "containers/model/state/format.h"
#include "main/dry_run_guard.h"
#include "main/help.h"
#include "main/suggestions.h"

namespace app {
namespace {

std::string version_line() {
  return fmt::format(
      "clouduler {} (commit {}, stream format levels {}-{}, container format levels {}-{})\n",
      kVersion, build_commit(), cluster::kOldestFormat, cluster::kNewestFormat,
      container::kOldestFormat, container::kNewestFormat);
}

/// One CLI11 subcommand with the places where it puts what it read.
struct Leaf {
  CLI::App* app = nullptr;
  const CommandSpec* command = nullptr;
  std::vector<std::string> arguments;
  std::vector<std::string> rest;  // Of an argument that may be there more than once.
  std::map<std::string, std::string> values;
  std::map<std::string, bool> switches;
  std::map<std::string, char> separators;  // Of the flags whose values may contain commas.
};

struct Tree {
  CLI::App root{"", "clouduler"};
  std::map<std::string, CLI::App*> groups;
  std::vector<std::unique_ptr<Leaf>> leaves;
  bool version = false;
};

void add_flag(Leaf& leaf, const FlagSpec& flag, const std::string& name, char letter) {
  const std::string names = (letter == 0 ? "" : fmt::format("-{},", letter)) + "--" + name;
  if (flag.value.empty()) {
    leaf.app->add_flag(names, leaf.switches[name]);
  } else {
    CLI::Option* const option = leaf.app->add_option(names, leaf.values[name]);
    option->type_name(flag.value);
    if (flag.repeats && flag.separator == ',') option->join(',');
    if (flag.repeats && flag.separator != ',') {
      option->take_all();
      leaf.separators[name] = flag.separator;
    }
  }
}

void add_leaf(Tree& tree, const CommandSpec& command) {
  auto leaf = std::make_unique<Leaf>();
  leaf->command = &command;
  CLI::App* parent = &tree.root;
  std::string name = command.path;
  if (const auto space = name.find(' '); space != std::string::npos) {
    parent = tree.groups.at(name.substr(0, space));
    name = name.substr(space + 1);
  }
  leaf->app = parent->add_subcommand(name);
  if (!command.alias.empty()) leaf->app->alias(command.alias);
  leaf->arguments.resize(command.arguments.size());
  for (std::size_t i = 0; i < command.arguments.size(); ++i) {
    std::string argument = command.arguments[i];
    const bool optional = argument.ends_with('?');
    if (optional) argument.pop_back();
    const bool repeats = argument.ends_with("...");
    if (repeats) argument.resize(argument.size() - 3);
    argument = argument.substr(0, argument.find('='));  // CLI11 2.4 refuses `=` in a name.
    if (repeats) {
      leaf->arguments.pop_back();
      if (argument.starts_with("-- ")) continue;
      leaf->app->add_option(argument, leaf->rest)->required(!optional);
      continue;
    }
    leaf->app->add_option(argument, leaf->arguments[i])->required(!optional);
  }
  for (const FlagSpec& flag : command.flags) {
    add_flag(*leaf, flag, flag.name, flag.letter);
    if (!flag.old_name.empty()) add_flag(*leaf, flag, flag.old_name, 0);
  }
  tree.leaves.push_back(std::move(leaf));
}

void build(Tree& tree, const std::vector<CommandSpec>& commands) {
  tree.root.require_subcommand(1);
  tree.root.add_flag("--version", tree.version);
  for (const GroupSpec& group : groups()) {
    tree.groups[group.name] = tree.root.add_subcommand(group.name);
    tree.groups[group.name]->require_subcommand(1);
  }
  for (const CommandSpec& command : commands) add_leaf(tree, command);
}

/// The command (or group, or the program) that the words got to.
const CLI::App* deepest(const CLI::App& app) {
  const auto chosen = app.get_subcommands();
  return chosen.empty() ? &app : deepest(*chosen.front());
}

std::string full_name(const CLI::App& app) {
  const CLI::App* parent = app.get_parent();
  return parent == nullptr ? app.get_name() : full_name(*parent) + " " + app.get_name();
}

Parsed wrong(const CLI::App& at, const std::string& what, const std::string& suggestion = "") {
  const std::string name = full_name(at);
  Parsed parsed;
  parsed.output = fmt::format("{}: {}; see {} --help{}\n", name, one_line(what), name,
                              suggestion.empty() ? "" : " (did you mean " + suggestion + "?)");
  parsed.status = kUsage;
  return parsed;
}

/// The error for the first word that should name a command or group and does not. CLI11 skips such
/// a word, so its own error can be about a later one, such as the flag in `logs -f`.
std::optional<Parsed> unknown_command(const Tree& tree, const std::vector<CommandSpec>& commands,
                                      const std::vector<std::string>& words) {
  const bool is_grouped = !words.empty() && tree.groups.contains(words[0]);
  const std::size_t index = is_grouped ? 1 : 0;
  if (words.size() <= index || words[index].starts_with('-')) return std::nullopt;
  const std::string& word = words[index];
  const CLI::App& at = is_grouped ? *tree.groups.at(words[0]) : tree.root;
  const auto is_named = [&word](const CLI::App* app) { return app->check_name(word); };
  if (!at.get_subcommands(is_named).empty()) return std::nullopt;
  std::string suggestion;
  for (const std::string& path : suggest_commands(commands, is_grouped ? words[0] : "", word)) {
    suggestion += fmt::format("{}`clouduler {}`", suggestion.empty() ? "" : " or ", path);
  }
  return wrong(at, "unknown command " + word, suggestion);
}

std::optional<Parsed> unknown_flag(const Tree& tree, const CLI::App& at, const std::string& hint) {
  const std::vector<std::string> left_over = tree.root.remaining(true);
  const auto flag = std::find_if(left_over.begin(), left_over.end(),
                                 [](const std::string& word) { return word.starts_with('-'); });
  if (flag == left_over.end()) return std::nullopt;
  std::vector<FlagSpec> flags;
  if (&at == &tree.root) flags.push_back({"version", "", "", ""});
  for (const auto& leaf : tree.leaves) {
    if (leaf->app == &at) flags = leaf->command->flags;
  }
  // A flag before its command is unknown too, but its spelling is right.
  const std::string meant = suggest_flag(flags, *flag);
  if (meant == flag->substr(0, flag->find('='))) {
    return wrong(at, "unknown flag " + *flag + " (put flags after the command)");
  }
  return wrong(at, "unknown flag " + *flag + hint, meant.empty() ? "" : "`" + meant + "`");
}

/// Words that belong to nothing, or CLI11's own explanation if there are none.
std::string explain(const CLI::App& root, const CLI::App& at, const CLI::ParseError& error) {
  const bool group = !at.get_subcommands({}).empty();
  const std::vector<std::string> left_over = root.remaining(true);
  if (!left_over.empty()) {
    return (group ? "unknown command " : "unexpected argument ") + left_over.front();
  }
  if (group && dynamic_cast<const CLI::RequiredError*>(&error) != nullptr) return "missing command";
  // CLI11 converts only the values of switches.
  if (dynamic_cast<const CLI::ConversionError*>(&error) != nullptr) {
    return fmt::format("{}; use true or false", error.what());
  }
  return error.what();
}

/// Who comes from Kafka looks for users, and those are tokens (decision 31).
std::vector<std::string> without_alias(std::vector<std::string> words) {
  if (words.size() < 2 || words[0] != "admin" || words[1] != "user") return words;
  words.erase(words.begin());
  words.front() = "token";
  return words;
}

/// The command that `words` name, if it takes the words after `--`.
const CommandSpec* command_with_trailing_words(const std::vector<CommandSpec>& commands,
                                               const std::vector<std::string>& words) {
  if (words.size() < 2) return nullptr;
  for (const CommandSpec& command : commands) {
    if (command.path != words[0] && command.path != words[0] + " " + words[1]) continue;
    const bool takes = !command.arguments.empty() && command.arguments.back().starts_with("-- ");
    return takes ? &command : nullptr;
  }
  return nullptr;
}

/// Removes `--` and the words after it, and returns those words. CLI11 must not see them, because
/// it splits a word such as `[a,b]`.
std::vector<std::string> take_trailing_words(std::vector<std::string>& words) {
  const auto mark = std::find(words.begin(), words.end(), "--");
  if (mark == words.end()) return {};
  std::vector<std::string> trailing(mark + 1, words.end());
  words.erase(mark, words.end());
  return trailing;
}

/// The `--to=` of `--to= --json`, where CLI11 takes the next flag for the value.
std::optional<std::string> flag_without_value(const Leaf& leaf,
                                              const std::vector<std::string>& words) {
  for (std::size_t i = 0; i + 1 < words.size() && words[i] != "--"; ++i) {
    const std::string& word = words[i];
    const bool is_empty = word.starts_with("--") && word.ends_with('=') &&
                          leaf.values.contains(word.substr(2, word.size() - 3));
    if (is_empty && words[i + 1].size() > 1 && words[i + 1].starts_with('-')) return word;
  }
  return std::nullopt;
}

std::string value_of(const Leaf& leaf, const std::string& name) {
  const auto separator = leaf.separators.find(name);
  if (separator == leaf.separators.end()) return leaf.values.at(name);
  const std::string between(1, separator->second);
  return fmt::to_string(fmt::join(leaf.app->get_option("--" + name)->results(), between));
}

/// Whether the command works on this machine's files or on a store that its flags name, although a
/// user with a selected context could expect it to reach that cluster.
bool ignores_context(const Invocation& invocation) {
  constexpr auto kLocalCommands = std::to_array<std::string_view>(
      {"init", "join", "mark-drive", "emergency", "doctor", "network clean", "admin abandon-wal",
       "admin recover", "admin restore", "admin prune-backups"});
  if (invocation.command == "fsck") return !invocation.flags.on("online").value_or(false);
  return std::ranges::contains(kLocalCommands, invocation.command);
}

/// Names the context before a command can change or delete anything.
void announce_context(const CommandSpec& command, const Invocation& invocation) {
  if (ignores_context(invocation)) {
    const SavedContexts saved = load_contexts(process_variable).value_or(SavedContexts{});
    const std::string name = selected_context(saved, process_variable);
    if (name.empty()) return;
    return tell("note: `{}` runs on this machine, and does not use context {}\n", command.path,
                name);
  }
  const std::string& name = invocation.flags.context.name;
  // For a script, the stderr of these two is that of the command in the container.
  const bool relays_stderr = command.path == "instance exec" || command.path == "service run";
  if (relays_stderr && ::isatty(STDERR_FILENO) == 0) return;
  if (!name.empty() && !is_exempt_from_dry_run(command, invocation.flags)) {
    tell("using context {}\n", name);
  }
}

}  // namespace

Parsed parse_command_line(const std::vector<CommandSpec>& commands,
                          const std::vector<std::string>& words) {
  Tree tree;
  build(tree, commands);
  std::vector<std::string> meant = without_alias(words);
  const CommandSpec* const with_trailing = command_with_trailing_words(commands, meant);
  std::vector<std::string> trailing;
  if (with_trailing != nullptr) trailing = take_trailing_words(meant);
  try {
    tree.root.parse(std::vector<std::string>(meant.rbegin(), meant.rend()));
  } catch (const CLI::CallForHelp&) {
    Parsed parsed;
    const std::string name = full_name(*deepest(tree.root));
    const std::size_t space = name.find(' ');
    parsed.output = help_text(commands, space == std::string::npos ? "" : name.substr(space + 1));
    return parsed;
  } catch (const CLI::ParseError& error) {
    if (tree.version) {
      Parsed parsed;
      parsed.output = version_line();
      return parsed;
    }
    if (const auto unknown = unknown_command(tree, commands, meant)) return *unknown;
    const CLI::App* at = deepest(tree.root);
    const bool lacks_mark = with_trailing != nullptr && trailing.empty() &&
                            dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
    const char* hint = lacks_mark ? " (put -- before the command to run)" : "";
    if (const auto unknown = unknown_flag(tree, *at, hint)) return *unknown;
    return wrong(*at, explain(tree.root, *at, error) + hint);
  }
  Parsed parsed;
  if (tree.version) {
    parsed.output = version_line();
    return parsed;
  }
  for (const auto& leaf : tree.leaves) {
    if (!leaf->app->parsed()) continue;
    if (const auto flag = flag_without_value(*leaf, meant)) {
      return wrong(*leaf->app, *flag + " has no value");
    }
    parsed.command = leaf->command;
    parsed.arguments = leaf->arguments;
    parsed.arguments.insert(parsed.arguments.end(), leaf->rest.begin(), leaf->rest.end());
    parsed.arguments.insert(parsed.arguments.end(), trailing.begin(), trailing.end());
    if (with_trailing != nullptr && trailing.empty() &&
        !with_trailing->arguments.back().ends_with('?')) {
      return wrong(*leaf->app, "missing " + with_trailing->arguments.back());
    }
    for (const auto& [name, value] : leaf->values) {
      if (leaf->app->count("--" + name) != 0) parsed.given[name] = value_of(*leaf, name);
    }
    for (const auto& [name, is_on] : leaf->switches) {
      if (leaf->app->count("--" + name) != 0) parsed.given[name] = is_on ? "true" : "false";
    }
  }
  return parsed;
}

int run_command_line(const std::vector<std::string>& words) {
  std::signal(SIGPIPE, SIG_IGN);  // A write to a closed connection returns an error instead.
  std::signal(SIGCHLD, SIG_DFL);  // If inherited as ignored, exit statuses of children are lost.
  const std::vector<CommandSpec> commands = all_commands();
  const Parsed parsed = parse_command_line(commands, words);
  if (parsed.command == nullptr) {
    if (parsed.status == kDone) return finish("help", print(parsed.output));
    std::fputs(parsed.output.c_str(), stderr);
    return parsed.status;
  }
  auto flags = flags_with_context(*parsed.command, parsed.given, process_variable,
                                  [] { return load_contexts(process_variable); });
  if (!flags) return complain(parsed.command->path, flags.error());
  const Invocation invocation{parsed.arguments, std::move(*flags), parsed.command->path};
  const auto checked = check_dry_run_variable(*parsed.command, invocation.flags, process_variable);
  if (!checked) return complain(invocation.command, checked.error());
  announce_context(*parsed.command, invocation);
  return parsed.command->run(invocation);
}

}  // namespace app
