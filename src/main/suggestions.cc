#include "main/suggestions.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/core/nearest.h"
#include "main/help.h"

namespace app {
namespace {

constexpr std::size_t kMaxSuggestions = 3;   // More do not fit in one line.
constexpr std::size_t kMinAbbreviation = 3;  // Shorter words start too many names.

using Translation = std::pair<std::string_view, std::string_view>;

// clang-format off
/// Whole commands that users of other tools type, and ours. A command may have several rows.
constexpr auto kForeignCommands = std::to_array<Translation>({
    {"version", "--version"}, {"help", "--help"},
    // Docker and compose
    {"up", "stack deploy"}, {"stack up", "stack deploy"}, {"stack create", "stack deploy"},
    {"stack update", "stack deploy"}, {"service create", "stack deploy"},
    {"service update", "stack deploy"}, {"down", "stack stop"}, {"down", "stack rm"},
    {"stack down", "stack stop"}, {"stack down", "stack rm"}, {"stack services", "service ls"},
    {"compose", "stack"}, {"container", "instance"}, {"top", "stack stats"},
    {"stack top", "stack stats"}, {"info", "status"}, {"swarm", "init"}, {"swarm", "join"},
    {"swarm", "node"}, {"node ps", "node inspect"},
    {"node join", "node add"}, {"cluster init", "cluster create"},
    {"nodes", "node ls"}, {"nodes", "admin nodes"}, {"cluster nodes", "node ls"},
    // Kafka
    {"consumer-groups", "group"}, {"console-producer", "produce"}, {"console-consumer", "consume"},
    {"acls", "token"}, {"brokers", "admin nodes"}, {"topic alter", "topic configure"},
    // Standard verbs that are no aliases, because the command does something else.
    {"admin inspect", "status"}, {"admin inspect", "admin stream"}, {"admin inspect", "admin cluster"},
    {"drive inspect", "drive ls"}, {"token inspect", "token ls"}, {"notify inspect", "notify ls"},
    {"registry inspect", "registry ls"}, {"settings inspect", "settings get"},
    {"storage ls", "storage status"}, {"cluster ls", "node ls"}, {"backup ls", "backup status"},
    {"backup ls", "volume backups"}, {"backup ls", "admin backups"},
    {"registry rm", "registry logout"}, {"service rm", "service stop"},
    // Other likely guesses
    {"ls", "stack ls"}, {"ls", "stream ls"}, {"ls", "topic ls"}, {"rm", "stack rm"},
    {"rm", "stream rm"}, {"rm", "topic rm"}, {"inspect", "stack inspect"},
    {"inspect", "stream inspect"}, {"inspect", "topic inspect"}, {"health", "status"},
    {"admin verify", "admin verify-backup"}, {"admin node", "admin nodes"},
    {"token revoke", "token rm"}, {"backup run", "backup now"}, {"backup create", "backup now"},
});

/// Other words for the standard verbs, in any group.
constexpr auto kVerbSynonyms = std::to_array<Translation>({
    {"list", "ls"}, {"delete", "rm"}, {"remove", "rm"}, {"describe", "inspect"},
    {"show", "inspect"}, {"get", "inspect"}, {"status", "inspect"},
});
// clang-format on

/// The first name that `word` abbreviates, or else the name with the nearest spelling, or empty.
std::string_view most_similar(std::string_view word, const std::vector<std::string_view>& names) {
  for (const std::string_view name : names) {
    if (word.size() >= kMinAbbreviation && name.starts_with(word)) return name;
  }
  return core::nearest(word, names);
}

/// A word that selects a command or a group.
struct CommandWord {
  std::string_view group;  // Empty at the top level.
  std::string_view word;
};

std::vector<CommandWord> command_words(const std::vector<CommandSpec>& commands) {
  std::vector<CommandWord> words;
  for (const CommandSpec& command : commands) {
    if (is_internal(command)) continue;
    const std::string_view path = command.path;
    const std::size_t space = path.find(' ');
    const std::string_view first = path.substr(0, space);
    words.push_back({"", first});
    if (space == std::string_view::npos) continue;
    words.push_back({first, path.substr(space + 1)});
    if (!command.alias.empty()) words.push_back({first, command.alias});
  }
  return words;
}

std::string path_in(std::string_view group, std::string_view word) {
  return (group.empty() ? "" : std::string(group) + " ") + std::string(word);
}

/// The commands whose last word is `word`: the one in `group`, or else those of other groups.
std::vector<std::string> ending_in(const std::vector<CommandWord>& known, std::string_view group,
                                   std::string_view word) {
  std::vector<std::string> paths;
  for (const CommandWord& one : known) {
    if (one.word != word) continue;
    std::string path = path_in(one.group, word);
    if (one.group == group) return {path};
    if (std::ranges::count(paths, path) == 0) paths.push_back(std::move(path));
  }
  // A verb as common as `ls` does not identify another group.
  if (paths.size() > kMaxSuggestions) paths.resize(group.empty() ? kMaxSuggestions : 0);
  return paths;
}

}  // namespace

std::vector<std::string> suggest_commands(const std::vector<CommandSpec>& commands,
                                          const std::string& group, const std::string& word) {
  const auto synonym = std::ranges::find(kVerbSynonyms, word, &Translation::first);
  const std::string_view verb =
      synonym == kVerbSynonyms.end() ? std::string_view(word) : synonym->second;
  std::vector<std::string> paths;
  for (const auto& [foreign, ours] : kForeignCommands) {
    if (foreign == path_in(group, verb)) paths.emplace_back(ours);
  }
  if (!paths.empty()) return paths;

  const std::vector<CommandWord> known = command_words(commands);
  paths = ending_in(known, group, verb);
  if (!paths.empty()) return paths;

  std::vector<std::string_view> names;
  for (const CommandWord& one : known) {
    if (one.group == group) names.push_back(one.word);
  }
  // At the top level, `depoly` can also be a misspelled last word. Short ones resemble anything.
  for (const CommandWord& one : known) {
    if (group.empty() && one.word.size() > kMinAbbreviation) names.push_back(one.word);
  }
  return ending_in(known, group, most_similar(word, names));
}

std::string suggest_flag(const std::vector<FlagSpec>& flags, std::string_view typed) {
  typed = typed.substr(0, typed.find('='));
  while (typed.starts_with('-')) typed.remove_prefix(1);
  if (typed.size() < kMinAbbreviation) return "";
  std::vector<std::string_view> names{"help"};
  for (const FlagSpec& flag : flags) {
    if (!flag.is_hidden) names.emplace_back(flag.name);
  }
  const std::string_view name = most_similar(typed, names);
  return name.empty() ? "" : "--" + std::string(name);
}

}  // namespace app
