#include "streams/adapters/s3/credentials/ini_file.h"

#include <algorithm>

#include "base/core/encoding/ascii.h"

namespace adapters::s3 {
namespace {

std::string_view take_ini_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(text.size(), 1));
  return line;
}

void inherit_defaults(IniFile& file) {
  if (!file.sections.contains("DEFAULT")) return;
  const IniSection defaults = file.sections.at("DEFAULT");
  for (auto& [name, section] : file.sections) section.insert(defaults.begin(), defaults.end());
}

}  // namespace

IniFile parse_ini(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  IniFile file;
  IniSection* section = nullptr;
  IniValue* value = nullptr;
  std::size_t key_indent = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view whole = take_ini_line(text);
    const std::string_view line = core::trimmed(whole, " \t");
    if (line.empty() || line.front() == '#' || line.front() == ';') continue;
    const std::size_t indent = whole.find_first_not_of(" \t");
    const std::size_t delimiter = line.find_first_of("=:");
    if (line.front() == '[') {
      section = &file.sections[std::string(core::trimmed(line.substr(1, line.find(']') - 1)))];
      value = nullptr;
    } else if (value != nullptr && indent > key_indent) {
      value->nested.emplace_back(line);
    } else if (section != nullptr && delimiter != std::string_view::npos) {
      value = &(*section)[core::lower_case(core::trimmed(line.substr(0, delimiter)))];
      *value = {std::string(core::trimmed(line.substr(delimiter + 1))), {}};
      key_indent = indent;
    } else if (file.malformed_line == 0) {
      file.malformed_line = number;
    }
  }
  inherit_defaults(file);
  return file;
}

std::string nested_value(const IniValue& value, std::string_view key) {
  std::string found;
  for (const std::string_view line : value.nested) {
    const std::size_t equals = line.find('=');
    if (equals != std::string_view::npos && core::trimmed(line.substr(0, equals)) == key) {
      found = core::trimmed(line.substr(equals + 1));
    }
  }
  return found;
}

}  // namespace adapters::s3
