#include "main/doctor/environment_file.h"

#include <algorithm>

namespace app::doctor {
namespace {

constexpr std::string_view kBlanks = " \t\r";

void skip(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(characters)));
}

char take(std::string_view& text) {
  const char c = text.front();
  text.remove_prefix(1);
  return c;
}

/// After a backslash. An escaped newline continues the line.
void take_escaped(std::string_view& text, std::string& value) {
  if (text.empty()) return;
  if (const char c = take(text); c != '\n') value += c;
}

void take_quoted(std::string_view& text, std::string& value) {
  const char quote = take(text);
  while (!text.empty()) {
    const char c = take(text);
    if (c == quote) return;
    const bool escapes = c == '\\' && quote == '"' && text.find_first_of("\"\\`$\n") == 0;
    if (escapes) {
      take_escaped(text, value);
    } else {
      value += c;
    }
  }
}

/// Quotes count only at the start of a value, or right after other quotes.
std::string take_value(std::string_view& text) {
  std::string value;
  for (skip(text, kBlanks); text.starts_with('"') || text.starts_with('\''); skip(text, kBlanks)) {
    take_quoted(text, value);
  }
  std::size_t size = value.size();  // Without trailing blanks.
  while (!text.empty() && text.front() != '\n') {
    const char c = take(text);
    if (c == '\\') {
      take_escaped(text, value);
    } else {
      value += c;
    }
    if (kBlanks.find(c) == std::string_view::npos) size = value.size();
  }
  return value.substr(0, size);
}

}  // namespace

std::map<std::string, std::string> parse_environment_file(std::string_view text) {
  std::map<std::string, std::string> variables;
  for (skip(text, " \t\r\n"); !text.empty(); skip(text, " \t\r\n")) {
    const std::string_view line = text.substr(0, text.find('\n'));
    const std::size_t equals = line.find('=');
    if (line.starts_with('#') || line.starts_with(';') || equals == std::string_view::npos) {
      text.remove_prefix(line.size());
      continue;
    }
    const std::string_view name = line.substr(0, equals);
    text.remove_prefix(equals + 1);
    variables[std::string(name.substr(0, name.find_last_not_of(kBlanks) + 1))] = take_value(text);
  }
  return variables;
}

}  // namespace app::doctor
