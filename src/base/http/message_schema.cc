#include "base/http/message_schema.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/core/check.h"

namespace http {
namespace {

nlohmann::ordered_json holder_schema(const core::MessageType& type, NamedTypes& named) {
  auto options = nlohmann::ordered_json::array();
  for (const core::MessageType* part : type.parts) options.push_back(schema_of(*part, named));
  if (type.is_nullable) options.push_back({{"type", "null"}});
  if (options.size() == 1) return options[0];
  return {{"anyOf", std::move(options)}};
}

}  // namespace

nlohmann::ordered_json schema_of(const core::MessageType& type, NamedTypes& named) {
  if (type.name.empty()) return definition_of(type, named);
  const auto [entry, is_new] = named.emplace(type.name, &type);
  CHECK(entry->second == &type);
  if (is_new) definition_of(type, named);
  return {{"$ref", fmt::format("#/components/schemas/{}", type.name)}};
}

nlohmann::ordered_json definition_of(const core::MessageType& type, NamedTypes& named) {
  using enum core::MessageType::Kind;
  auto schema = nlohmann::ordered_json::object();
  switch (type.kind) {
    case any: break;
    case holder: return holder_schema(type, named);
    case boolean: schema["type"] = "boolean"; break;
    case number: schema["type"] = "number"; break;
    case integer:
      schema["type"] = "integer";
      if (type.min >= 0) schema["minimum"] = type.min;
      if (type.has_stated_range) schema["maximum"] = type.max;
      break;
    case string:
      schema["type"] = "string";
      for (const std::string_view value : type.names) schema["enum"].push_back(value);
      break;
    case list:
      schema["type"] = "array";
      schema["items"] = schema_of(*type.parts[0], named);
      break;
    case map:
      schema["type"] = "object";
      schema["additionalProperties"] = schema_of(*type.parts[0], named);
      break;
    case object:
      schema["type"] = "object";
      for (const core::MessageField& field : core::fields_of(type)) {
        schema["properties"][std::string(field.name)] = schema_of(*field.type, named);
        if (field.is_always_written) schema["required"].push_back(field.name);
      }
  }
  return schema;
}

}  // namespace http
