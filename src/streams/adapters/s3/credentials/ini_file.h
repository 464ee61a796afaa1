#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace adapters::s3 {

struct IniValue {
  std::string text;
  std::vector<std::string> nested;  // The following lines that are indented further than the key.
};

/// The keys are in lower case.
using IniSection = std::map<std::string, IniValue, std::less<>>;

struct IniFile {
  std::map<std::string, IniSection> sections;
  std::size_t malformed_line = 0;  // The first line that was skipped, counted from 1; 0 for none.
};

/// Parses the syntax of Python's configparser, which botocore uses for the shared AWS files. Every
/// section inherits from `[DEFAULT]`. Repeated sections are merged, and the last value wins.
IniFile parse_ini(std::string_view text);

/// Returns the value of a nested `key = value` line, or an empty string.
std::string nested_value(const IniValue& value, std::string_view key);

}  // namespace adapters::s3
