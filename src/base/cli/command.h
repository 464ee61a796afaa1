#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/cli/flags.h"

namespace app {

/// What the user typed after the command's name.
struct Invocation {
  std::vector<std::string> arguments;  // As many as CommandSpec::arguments, or more if it says so.
  Flags flags;
  std::string command{};  // CommandSpec::path, for messages.
};

/// Exit statuses of every command.
constexpr int kDone = 0;
constexpr int kFailed = 1;  // Tried, and it did not work; verify found a fault.
constexpr int kUsage = 2;   // What was asked makes no sense, or cannot be started here.

/// One command as a user sees it. The CLI11 tree, help and completion are made of these.
struct CommandSpec {
  std::string path;  // "serve", "stream append".
  std::string summary;
  // Names of the positional ones. One ending in ? is optional; the last may end in ... : one or
  // more, or in ...? : any number. A last name such as "-- COMMAND..." stands for the words after
  // `--`, which are passed on unchanged.
  std::vector<std::string> arguments;
  std::vector<FlagSpec> flags;
  std::string examples;  // Pairs of lines, indented by two: a `# comment` and a command.
  std::function<int(const Invocation&)> run;
  std::string details = "";  // A few sentences below the usage line; the help wraps them.
  std::string alias = "";    // Another spelling of the last word of `path`.
};

/// Drops trailing newlines and replaces the other line breaks with spaces.
std::string one_line(std::string text);

/// One line on stderr: what went wrong, in which command. Returns `status`.
int complain(const std::string& command, const std::string& line, int status);

/// Complains about an error of this kind: kUsage if it is `invalid`, else kFailed.
int complain(const std::string& command, const core::Error& error);

/// Random bits from the operating system, for seeds and identities.
std::uint64_t system_random_number();

}  // namespace app
