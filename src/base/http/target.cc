#include "base/http/target.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/percent.h"

namespace http {

Target split_target(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!target.starts_with(scheme)) continue;
    const std::size_t slash = target.find('/', scheme.size());
    target = slash == std::string_view::npos ? "/" : target.substr(slash);
    break;
  }
  target = target.substr(0, target.find('#'));
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return {target, {}};
  return {target.substr(0, mark), target.substr(mark + 1)};
}

Parsed<Query> Query::parse(std::string_view text) {
  Query query;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('&'), text.size());
    const std::string_view parameter = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (parameter.empty()) continue;
    const std::size_t equals = std::min(parameter.find('='), parameter.size());
    auto name = core::percent_decode(parameter.substr(0, equals));
    auto value = core::percent_decode(parameter.substr(std::min(equals + 1, parameter.size())));
    if (!name || !value) {
      return refuse(400, "invalid query string: % must be followed by two hexadecimal digits");
    }
    query.parameters_.emplace_back(std::move(*name), std::move(*value));
  }
  return query;
}

Parsed<std::optional<std::string>> Query::single(std::string_view name) const {
  std::optional<std::string> found;
  for (const auto& [key, value] : parameters_) {
    if (key != name) continue;
    if (found) return refuse(400, fmt::format("the parameter '{}' is given twice", name));
    if (value.empty()) return refuse(400, fmt::format("the parameter '{}' is empty", name));
    if (core::has_controls(value)) {
      return refuse(400, fmt::format("the parameter '{}' has control characters", name));
    }
    found = value;
  }
  return found;
}

bool Query::has(std::string_view name) const {
  return std::ranges::any_of(parameters_, [name](const auto& one) { return one.first == name; });
}

std::string Query::first(std::string_view name) const {
  for (const auto& [key, value] : parameters_) {
    if (key == name) return value;
  }
  return {};
}

}  // namespace http
