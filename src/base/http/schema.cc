#include "base/http/schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/core/encoding/number.h"

namespace http {
namespace {

/// Its input comes from the source code.
class SchemaParser {
 public:
  using Json = nlohmann::ordered_json;

  explicit SchemaParser(std::string_view text) : text_(text), rest_(text) {}

  core::Result<Json> parse() {
    if (!take('{')) return expected("'{'");
    TRY(Json schema, object());
    skip_spaces();
    if (!rest_.empty()) return expected("the end");
    return schema;
  }

 private:
  core::Result<Json> alternatives() {
    Json options = Json::array();
    for (bool has_more = true; has_more; has_more = take('|')) {
      TRY(Json option, single());
      if (!options.empty() && options.back().contains("enum") && option.contains("enum")) {
        options.back()["enum"].push_back(option["enum"][0]);
      } else {
        options.push_back(std::move(option));
      }
    }
    return options.size() == 1 ? options[0] : Json{{"anyOf", options}};
  }

  core::Result<Json> single() {
    if (take('\'')) {
      const std::string value = until("'");
      if (!take('\'')) return expected("a closing quote");
      return Json{{"type", "string"}, {"enum", Json::array({value})}};
    }
    return type_named(word());
  }

  core::Result<Json> object() {
    Json schema{{"type", "object"}};
    for (bool has_more = true; has_more; has_more = take(',')) {
      const std::string name = word();
      const bool is_optional = take('?');
      if (name.empty() || !take(':')) return expected("a field name and ':'");
      TRY(Json type, alternatives());
      schema["properties"][name] = std::move(type);
      if (!is_optional) schema["required"].push_back(name);
    }
    if (!take('}')) return expected("',' or '}'");
    return schema;
  }

  core::Result<Json> type_named(const std::string& name) const {
    if (name == "str") return Json{{"type", "string"}};
    if (name == "int") return Json{{"type", "integer"}};
    if (name == "uint") return Json{{"type", "integer"}, {"minimum", 0}};
    if (name == "bool") return Json{{"type", "boolean"}};
    if (const std::size_t dots = name.find(".."); dots != std::string::npos) {
      const auto min = core::parse_number<std::uint64_t>(name.substr(0, dots));
      const auto max = core::parse_number<std::uint64_t>(name.substr(dots + 2));
      if (min && max) return Json{{"type", "integer"}, {"minimum", *min}, {"maximum", *max}};
    }
    return expected(fmt::format("a type instead of '{}'", name));
  }

  void skip_spaces() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \n"), rest_.size()));
  }

  bool take(char wanted) {
    skip_spaces();
    if (!rest_.starts_with(wanted)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string until(std::string_view delimiters) {
    std::string taken(rest_.substr(0, rest_.find_first_of(delimiters)));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  std::string word() {
    skip_spaces();
    return until(" \n{}|,:?'");
  }

  std::unexpected<core::Error> expected(std::string_view what) const {
    return core::fail(core::Errc::invalid,
                      fmt::format("invalid schema \"{}\": expected {} at position {}", text_, what,
                                  text_.size() - rest_.size()));
  }

  std::string_view text_;
  std::string_view rest_;
};

}  // namespace

core::Result<nlohmann::ordered_json> parameter_schema(std::string_view text) {
  return SchemaParser(text).parse();
}

}  // namespace http
