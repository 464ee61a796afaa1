#pragma once

#include <string>
#include <vector>

#include "base/cli/command.h"

namespace app {

/// Groups such as "stream", with their one line of help.
struct GroupSpec {
  std::string name;
  std::string summary;
  std::string examples;  // As CommandSpec::examples.
};

const std::vector<GroupSpec>& groups();

/// All commands, in the order in which help lists them.
std::vector<CommandSpec> all_commands();

CommandSpec completion_command();
CommandSpec doctor_command();

/// The commit that this program was built from. cmake/Commit.cmake generates the definition.
const char* build_commit();

/// What a command line comes to, before anything is done.
struct Parsed {
  const CommandSpec* command = nullptr;  // Null: print `output` and leave with `status`.
  std::vector<std::string> arguments;
  std::map<std::string, std::string> given;  // Flags.
  std::string output;  // Help or version (status 0); one line about what is wrong (status 2).
  int status = kDone;
};

/// Pure: reads the words after the program's name.
Parsed parse_command_line(const std::vector<CommandSpec>& commands,
                          const std::vector<std::string>& words);

/// A completion script for `bash`, `zsh` or `fish`, made from the tree of commands.
/// invalid: another shell.
core::Result<std::string> completion_script(const std::vector<CommandSpec>& commands,
                                            const std::string& shell);

/// Everything main does.
int run_command_line(const std::vector<std::string>& words);

}  // namespace app
