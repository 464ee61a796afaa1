#include "containers/model/compose/syntax/interpolate.h"

#include <fmt/format.h>

#include "containers/model/compose/limits.h"

namespace container::compose {
namespace {

using core::Errc;
using core::fail;

constexpr std::size_t kMostNested = 32;  // Defaults within defaults.

bool begins_name(char c) {
  return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// Takes a variable's name off the front; empty: there is none.
std::string take_name(std::string_view& text) {
  std::size_t size = 0;
  while (size < text.size() &&
         (begins_name(text[size]) || (size > 0 && text[size] >= '0' && text[size] <= '9'))) {
    ++size;
  }
  std::string name(text.substr(0, size));
  text.remove_prefix(size);
  return name;
}

/// Where the brace that `text` begins with is closed; npos: nowhere.
std::size_t find_close(std::string_view text) {
  std::size_t open = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '{') ++open;
    if (text[at] == '}' && --open == 0) return at;
  }
  return std::string_view::npos;
}

core::Result<std::string> expand(std::string_view text, Interpolation& from, std::size_t nested);

/// What stands between the braces: NAME, and what to do if it is not there, or is.
core::Result<std::string> expand_braced(std::string_view inside, Interpolation& from,
                                        std::size_t nested) {
  const std::string_view whole = inside;
  const std::string name = take_name(inside);
  const bool minds_empty = inside.starts_with(':');
  if (minds_empty) inside.remove_prefix(1);
  const char what = inside.empty() ? '\0' : inside.front();
  if (name.empty() || (what == '\0' ? minds_empty : what != '-' && what != '?' && what != '+')) {
    return fail(
        Errc::invalid,
        fmt::format("invalid variable reference ${{{}}}: write $$ for a literal dollar sign",
                    whole));
  }
  const std::string* const value = from.find(name);
  if (what == '\0') {
    if (value == nullptr) from.missing.push_back(name);
    return value == nullptr ? "" : *value;
  }
  const std::string_view otherwise = inside.substr(1);
  const bool is_there = value != nullptr && !(minds_empty && value->empty());
  if (what == '+') return is_there ? expand(otherwise, from, nested + 1) : std::string();
  if (is_there) return *value;
  if (what == '-') return expand(otherwise, from, nested + 1);
  TRY(const std::string reason, expand(otherwise, from, nested + 1));
  return fail(Errc::invalid, fmt::format("required variable {} has no value{}{}", name,
                                         reason.empty() ? "" : ": ", reason));
}

/// The variable behind a dollar sign, which is taken off the front; or the dollar sign itself.
core::Result<std::string> take_variable(std::string_view& text, Interpolation& from,
                                        std::size_t nested) {
  if (text.starts_with('$')) {
    text.remove_prefix(1);
    return "$";
  }
  if (text.starts_with('{')) {
    const std::size_t close = find_close(text);
    if (close == std::string_view::npos) {
      return fail(Errc::invalid,
                  "${ has no closing brace: add }, or write $$ for a literal dollar sign");
    }
    const std::string_view inside = text.substr(1, close - 1);
    text.remove_prefix(close + 1);
    return expand_braced(inside, from, nested);
  }
  const std::string name = take_name(text);
  if (name.empty()) return "$";
  const std::string* const value = from.find(name);
  if (value == nullptr) from.missing.push_back(name);
  return value == nullptr ? "" : *value;
}

core::Result<std::string> expand(std::string_view text, Interpolation& from, std::size_t nested) {
  if (nested > kMostNested) {
    return fail(Errc::limit,
                fmt::format("variable defaults are nested more than {} levels deep", kMostNested));
  }
  std::string expanded;
  while (!text.empty()) {
    const std::size_t dollar = text.find('$');
    expanded += text.substr(0, dollar);
    if (dollar == std::string_view::npos) break;
    text.remove_prefix(dollar + 1);
    TRY(const std::string value, take_variable(text, from, nested));
    if (expanded.size() + value.size() > kMostText) {
      return fail(Errc::limit,
                  fmt::format("the value exceeds {} bytes after variable substitution", kMostText));
    }
    expanded += value;
  }
  return expanded;
}

}  // namespace

core::Result<std::string> interpolate(std::string_view text, Interpolation& from) {
  return expand(text, from, 0);
}

}  // namespace container::compose
