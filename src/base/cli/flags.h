#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cli/quantity.h"
#include "base/core/result.h"

namespace app {

/// A flag as its command declares it. By default it can also be set by the variable env_name(name).
struct FlagSpec {
  std::string name;      // Without the dashes.
  std::string value;     // What stands for its value in help; empty: a switch.
  std::string fallback;  // Its value when nobody sets it; empty: none.
  std::string help;
  bool repeats = false;       // Given more than once, the values are one, with commas between them.
  char letter = 0;            // `-c`, where people expect one.
  std::string section = "";   // Its heading in the help; empty: "Options".
  bool is_hidden = false;     // For tests only: help and completion omit it.
  std::string old_name = "";  // Still accepted, as a flag and as a variable.
  char separator = ',';       // Between the values of a flag that repeats.
  /// Replaces the variables that the two names imply. Empty: the flag has no variable.
  std::optional<std::string> variable{};
};

/// The variable that the help shows for the flag. Empty if it has none.
std::string variable_of(const FlagSpec& flag);

/// The same flag without a variable. A flag that is added to a released command needs this if
/// another command has a flag of that name, because users may have set the variable already.
/// A flag that prevents changes must keep its variable.
FlagSpec without_variable(FlagSpec flag);

/// `--dry-run`. Every command that has it reads its variable, and refuses to ignore it otherwise.
FlagSpec dry_run_flag(std::string help);

/// `-y, --yes`.
FlagSpec yes_flag(std::string help);

/// The same flag, which may be given more than once. Flags::list() returns each value as it was
/// typed, including its commas. The flag's variable holds a single value.
FlagSpec repeatable(FlagSpec flag);

/// `--timeout DURATION`, for the commands that first had it as `--patience`.
FlagSpec timeout_flag(std::string fallback, std::string help);

/// The same flag, omitted from help and completion.
FlagSpec hidden(FlagSpec flag);

/// Appends `section` to `flags`, under its own heading in the help.
void add_section(std::vector<FlagSpec>& flags, const std::string& heading,
                 std::vector<FlagSpec> section);

/// `meta-url` -> `CLOUDULER_META_URL`.
std::string env_name(const std::string& flag);

using Environment = std::function<std::optional<std::string>(const std::string& name)>;

/// The Environment of this process. An empty variable counts as not set.
std::optional<std::string> process_variable(const std::string& name);

/// The saved context that applies to a command.
struct AppliedContext {
  std::string name{};  // Empty: none applies.
  /// Set if the token or the CA is the context's: the command connects only to these addresses.
  std::optional<std::vector<std::string>> only_addresses{};
};

/// What a command was given: flags first, then the environment, then the defaults. Readers return
/// `invalid` with one line that names the flag (or variable), its value and the rule.
class Flags {
 public:
  Flags(const std::vector<FlagSpec>& specs, const std::map<std::string, std::string>& given,
        const Environment& environment);

  /// Given by a flag or a variable, rather than by default.
  bool is_set(const std::string& name) const;
  /// Given by a flag.
  bool is_typed(const std::string& name) const { return value(name).typed; }
  /// Which of two that exclude each other was given: a flag wins over a variable. Empty: none was.
  core::Result<std::string> either(const std::string& one, const std::string& other) const;
  const std::string& text(const std::string& name) const;
  core::Result<bool> on(const std::string& name) const;
  /// As on(), for a switch that confirms a change. Prints a note if a variable turns it on.
  core::Result<bool> consent(const std::string& name) const;
  core::Result<std::uint64_t> count(const std::string& name, std::uint64_t least,
                                    std::uint64_t most) const;
  core::Result<std::uint64_t> bytes(const std::string& name, std::uint64_t least,
                                    std::uint64_t most) const;
  /// A duration of at most a year, such as `2m`. A number alone means seconds.
  core::Result<core::Time> seconds(const std::string& name, core::Time least) const;
  core::Result<HostPort> listener(const std::string& name) const;
  /// The values of a flag that repeats, in order; none if nobody set it.
  std::vector<std::string> list(const std::string& name) const;
  core::Result<HttpUrl> http_url(const std::string& name) const;
  core::Result<HttpUrls> http_urls(const std::string& name) const;

  /// The error that says why `name` cannot have the value it has.
  std::unexpected<core::Error> refuse(const std::string& name, const std::string& rule) const;

  /// Sets a flag to a value of `context`. The flag then counts as set, but not as typed.
  void take_from_context(const std::string& name, const std::string& text);

  AppliedContext context;

 private:
  struct Value {
    std::string text;
    std::string shown;  // `--wal x://y` or `CLOUDULER_WAL=x://y`.
    bool set = false;
    bool typed = false;  // By a flag, not a variable.
    char separator = ',';
  };
  static Value find(const FlagSpec& spec, const std::map<std::string, std::string>& given,
                    const Environment& environment);
  const Value& value(const std::string& name) const;

  std::map<std::string, Value> values_;
};

}  // namespace app
