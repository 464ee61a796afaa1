#include "base/http/path_pattern.h"

#include <algorithm>
#include <charconv>

#include "base/core/check.h"
#include "base/core/encoding/number.h"

namespace http {
namespace {

void skip_slashes(std::string_view& path) {
  path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
}

bool starts_with_escaped(std::string_view path, char wanted) {
  if (path.size() < 3 || path[0] != '%') return false;
  unsigned char byte = 0;
  const char* end = path.data() + 3;
  return std::from_chars(path.data() + 1, end, byte, 16).ptr == end &&
         byte == static_cast<unsigned char>(wanted);
}

/// Removes `literal` from the front of `path`. Returns false if the path does not start with it.
bool consume_literal(std::string_view literal, std::string_view& path, PathSyntax syntax) {
  if (syntax == PathSyntax::exact) {
    if (!path.starts_with(literal)) return false;
    path.remove_prefix(literal.size());
    return true;
  }
  for (const char wanted : literal) {
    if (wanted == '/') {
      if (!path.empty() && path[0] != '/') return false;
      skip_slashes(path);
    } else if (path.starts_with(wanted)) {
      path.remove_prefix(1);
    } else if (starts_with_escaped(path, wanted)) {
      path.remove_prefix(3);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace

std::optional<PathParameters> match_path(std::string_view pattern, std::string_view path,
                                         PathSyntax syntax) {
  PathParameters parameters;
  for (std::size_t count = 0;; ++count) {
    const std::size_t open = pattern.find('{');
    if (!consume_literal(pattern.substr(0, open), path, syntax)) return std::nullopt;
    if (open == std::string_view::npos) break;
    const std::size_t close = pattern.find('}', open);
    CHECK(close != std::string_view::npos && count < parameters.size());
    const std::string_view name = pattern.substr(open, close - open);
    const bool takes_rest = name.ends_with("...");
    const std::string_view value = takes_rest ? path : path.substr(0, path.find('/'));
    if (value.empty() && !takes_rest) return std::nullopt;
    if (name.ends_with(":int") && !core::parse_number<std::uint64_t>(value)) return std::nullopt;
    parameters[count] = value;
    path.remove_prefix(value.size());
    pattern.remove_prefix(close + 1);
  }
  if (syntax == PathSyntax::lenient) skip_slashes(path);
  if (!path.empty()) return std::nullopt;
  return parameters;
}

}  // namespace http
