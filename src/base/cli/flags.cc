#include "base/cli/flags.h"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "base/cli/argument_secrets.h"
#include "base/core/check.h"
#include "base/core/encoding/duration.h"

namespace app {

namespace {

/// A URL without the password in it: it may end up in anybody's log.
std::string without_password(std::string text) {
  const std::vector<TextRange> found = passwords_in(text);
  for (auto it = found.rbegin(); it != found.rend(); ++it) text.replace(it->at, it->size, "***");
  return text;
}

}  // namespace

FlagSpec timeout_flag(std::string fallback, std::string help) {
  FlagSpec flag{"timeout", "DURATION", std::move(fallback), std::move(help)};
  flag.old_name = "patience";
  return flag;
}

std::string variable_of(const FlagSpec& flag) {
  return flag.variable.value_or(env_name(flag.name));
}

FlagSpec without_variable(FlagSpec flag) {
  CHECK(flag.name != "dry-run");
  flag.variable = "";
  return flag;
}

FlagSpec dry_run_flag(std::string help) {
  return {"dry-run", "", "", std::move(help)};
}

FlagSpec yes_flag(std::string help) {
  return {"yes", "", "", std::move(help), false, 'y'};
}

FlagSpec repeatable(FlagSpec flag) {
  flag.repeats = true;
  flag.separator = '\0';  // No argument can contain it.
  return flag;
}

FlagSpec hidden(FlagSpec flag) {
  flag.is_hidden = true;
  return flag;
}

void add_section(std::vector<FlagSpec>& flags, const std::string& heading,
                 std::vector<FlagSpec> section) {
  for (FlagSpec& flag : section) {
    flag.section = heading;
    flags.push_back(std::move(flag));
  }
}

std::string env_name(const std::string& flag) {
  std::string name = "CLOUDULER_";
  for (const char c : flag) {
    name += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return name;
}

std::optional<std::string> process_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr || *value == '\0') return std::nullopt;
  return value;
}

Flags::Flags(const std::vector<FlagSpec>& specs, const std::map<std::string, std::string>& given,
             const Environment& environment) {
  for (const FlagSpec& spec : specs) {
    Value& found = values_[spec.name] = find(spec, given, environment);
    found.separator = spec.separator;
    std::replace(found.shown.begin(), found.shown.end(), '\0', ' ');
  }
}

Flags::Value Flags::find(const FlagSpec& spec, const std::map<std::string, std::string>& given,
                         const Environment& environment) {
  // The old name wins: a script that sets it may set the new one for another command.
  std::vector<std::string> names{spec.name};
  if (!spec.old_name.empty()) names.insert(names.begin(), spec.old_name);
  for (const std::string& name : names) {
    const auto flag = given.find(name);
    if (flag == given.end()) continue;
    return {flag->second, "--" + name + (spec.value.empty() ? "" : " " + flag->second), true, true};
  }
  for (const std::string& name : names) {
    const std::string variable = spec.variable.value_or(env_name(name));
    const auto text = variable.empty() ? std::nullopt : environment(variable);
    if (text) return {*text, variable + "=" + *text, true};
  }
  return {spec.fallback, "--" + spec.name + (spec.fallback.empty() ? "" : " ") + spec.fallback};
}

const Flags::Value& Flags::value(const std::string& name) const {
  const auto it = values_.find(name);
  CHECK(it != values_.end());
  return it->second;
}

void Flags::take_from_context(const std::string& name, const std::string& text) {
  values_.at(name) = {text, "--" + name + " " + text + " of context " + context.name, true};
}

bool Flags::is_set(const std::string& name) const {
  return value(name).set;
}

core::Result<std::string> Flags::either(const std::string& one, const std::string& other) const {
  const Value& left = value(one);
  const Value& right = value(other);
  if (left.set && right.set && left.typed == right.typed) {
    return refuse(
        one, "cannot be combined with " + right.shown.substr(0, right.shown.find_first_of(" =")));
  }
  if (left.typed || (left.set && !right.typed)) return one;
  return right.set ? other : std::string();
}

const std::string& Flags::text(const std::string& name) const {
  return value(name).text;
}

std::unexpected<core::Error> Flags::refuse(const std::string& name, const std::string& rule) const {
  return core::fail(core::Errc::invalid, without_password(value(name).shown) + ": " + rule);
}

core::Result<bool> Flags::on(const std::string& name) const {
  if (!is_set(name)) return false;
  const auto parsed = parse_switch(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  return *parsed;
}

core::Result<bool> Flags::consent(const std::string& name) const {
  TRY(const bool is_given, on(name));
  if (is_given && !is_typed(name)) {
    const std::string note =
        "note: " + value(name).shown + " in the environment stands for --" + name + "\n";
    std::fputs(note.c_str(), stderr);
  }
  return is_given;
}

core::Result<std::uint64_t> Flags::count(const std::string& name, std::uint64_t least,
                                         std::uint64_t most) const {
  const auto parsed = parse_count(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  if (*parsed < least) return refuse(name, "must be at least " + std::to_string(least));
  if (*parsed > most) return refuse(name, "must be at most " + std::to_string(most));
  return *parsed;
}

core::Result<std::uint64_t> Flags::bytes(const std::string& name, std::uint64_t least,
                                         std::uint64_t most) const {
  const auto parsed = parse_bytes(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  if (*parsed < least) return refuse(name, "must be at least " + std::to_string(least) + " bytes");
  if (*parsed > most) return refuse(name, "must be at most " + std::to_string(most) + " bytes");
  return *parsed;
}

core::Result<core::Time> Flags::seconds(const std::string& name, core::Time least) const {
  const auto parsed = core::parse_duration(text(name), "s");
  if (!parsed || std::chrono::floor<std::chrono::seconds>(*parsed) > std::chrono::days(366)) {
    return refuse(name,
                  "must be a duration such as 500ms, 2m or 1h30m, or a number of seconds, and at "
                  "most a year");
  }
  if (*parsed < least) {
    return refuse(name, least == core::Time(1)
                            ? "must be greater than 0"
                            : "must be at least " + std::to_string(least.count() / 1000) + " ms");
  }
  return *parsed;
}

core::Result<HostPort> Flags::listener(const std::string& name) const {
  auto parsed = parse_listener(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  return *parsed;
}

core::Result<HttpUrl> Flags::http_url(const std::string& name) const {
  auto parsed = parse_http_url(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  return *parsed;
}

std::vector<std::string> Flags::list(const std::string& name) const {
  std::vector<std::string> all;
  std::string_view rest = text(name);
  while (!rest.empty()) {
    const std::size_t comma = std::min(rest.find(value(name).separator), rest.size());
    all.emplace_back(rest.substr(0, comma));
    rest.remove_prefix(std::min(comma + 1, rest.size()));
  }
  return all;
}

core::Result<HttpUrls> Flags::http_urls(const std::string& name) const {
  auto parsed = parse_http_urls(text(name));
  if (!parsed) return refuse(name, parsed.error().context);
  return *parsed;
}

}  // namespace app
