#pragma once

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>

#include "base/http/message_schema.h"
#include "base/http/openapi.h"
#include "base/http/target.h"
#include "containers/service/api/api_routes.h"

namespace tests {

/// Returns the place of the first value that does not match the schema, or "". Unlike a general
/// validator, it rejects undeclared fields, so that the OpenAPI document stays complete.
inline std::string find_mismatch(const nlohmann::ordered_json& value, nlohmann::ordered_json schema,
                                 const std::string& place) {
  static const auto kDocument = http::openapi_document({&drivers::container_routes()}).value();
  if (schema.contains("$ref")) {
    const nlohmann::ordered_json::json_pointer path(schema["$ref"].get<std::string>().substr(1));
    return find_mismatch(value, kDocument.at(path), place);
  }
  if (schema.empty()) return "";
  if (schema.contains("anyOf")) {
    for (const auto& option : schema["anyOf"]) {
      if (find_mismatch(value, option, place).empty()) return "";
    }
    return place + " matches no alternative";
  }
  if (schema["type"] != value.type_name() &&
      !(schema["type"] == "integer" && value.is_number_integer())) {
    return place + " has the type " + value.type_name();
  }
  const auto allowed = schema["enum"];
  if (!allowed.empty() && std::find(allowed.begin(), allowed.end(), value) == allowed.end()) {
    return place + " is " + value.dump();
  }
  for (const auto& field : schema["required"]) {
    if (!value.contains(field.get<std::string>())) return place + " lacks " + field.dump();
  }
  const auto rest = schema[value.is_array() ? "items" : "additionalProperties"];
  const auto fields = schema["properties"];
  if (rest.is_null() && fields.is_null()) return "";
  for (const auto& item : value.items()) {
    const auto& inner = fields.contains(item.key()) ? fields[item.key()] : rest;
    if (inner.is_null()) return place + " has the undeclared field " + item.key();
    std::string found = find_mismatch(item.value(), inner, place + "." + item.key());
    if (!found.empty()) return found;
  }
  return "";
}

/// Compares a successful JSON response of the container API with the schema of its row.
inline std::string schema_violation(const core::HttpRequest& request,
                                    const core::HttpResponse& response) {
  const http::RouteTable& table = drivers::container_routes();
  const auto* route = table.match(request.method, http::split_target(request.target).path).route;
  const bool is_json = response.headers.value_of("Content-Type") == "application/json";
  if (response.status != 200 || !is_json || route->summary.empty()) return "";
  http::NamedTypes named;
  return find_mismatch(nlohmann::ordered_json::parse(response.body.at(0).view()),
                       http::schema_of(*route->details.response.type, named), request.target);
}

}  // namespace tests
