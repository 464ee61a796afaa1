#include "base/http/openapi.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"
#include "base/core/json/type_of.h"
#include "base/http/message_schema.h"
#include "base/http/messages.h"
#include "base/http/schema.h"

namespace http {
namespace {

using Json = nlohmann::ordered_json;

std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    words.emplace_back(text.substr(0, text.find(' ')));
    text.remove_prefix(std::min(words.back().size() + 1, text.size()));
  }
  return words;
}

Json parameter_json(const std::string& name, const char* place, bool is_required, Json schema) {
  return {{"name", name}, {"in", place}, {"required", is_required}, {"schema", std::move(schema)}};
}

/// Returns the OpenAPI form of a pattern, and appends its parameters to `parameters`.
std::string path_template(std::string_view pattern, Json& parameters) {
  std::string path;
  for (auto open = pattern.find('{'); open != std::string_view::npos; open = pattern.find('{')) {
    const std::string_view inside = pattern.substr(open + 1, pattern.find('}') - open - 1);
    const std::string name(inside.substr(0, inside.find_first_of(":.")));
    parameters.push_back(parameter_json(name, "path", true,
                                        inside.ends_with(":int")
                                            ? Json{{"type", "integer"}, {"minimum", 0}}
                                            : Json{{"type", "string"}, {"minLength", 1}}));
    path += fmt::format("{}{{{}}}", pattern.substr(0, open), name);
    pattern.remove_prefix(open + inside.size() + 2);
  }
  return path.append(pattern);
}

core::Result<void> add_parameters(std::string_view text, const char* place, Json& parameters) {
  if (text.empty()) return {};
  TRY(Json object, parameter_schema(text));
  const Json required = object["required"];
  for (const auto& [name, schema] : object["properties"].items()) {
    const bool is_required = std::find(required.begin(), required.end(), name) != required.end();
    parameters.push_back(parameter_json(name, place, is_required, schema));
  }
  return {};
}

Json content_json(const BodySpec& body, NamedTypes& named) {
  Json content = Json::object();
  for (const std::string& type : words_of(body.media_types)) content[type] = Json::object();
  if (body.type != nullptr) content["application/json"]["schema"] = schema_of(*body.type, named);
  return content;
}

std::set<unsigned> error_statuses(const RouteTable& table, const RouteSpec& route) {
  std::set<unsigned> statuses{400, 403, 404, 503};
  if (route.grant.right()) statuses.insert(401);
  if (route.max_body_bytes != kNoBody) statuses.insert(413);
  const ErrorOverrides overrides = table.errors_of(route);
  for (const ErrorStatus& entry : overrides) statuses.insert(entry.status);
  statuses.insert(status_of(core::Errc::conflict, overrides).status);
  statuses.insert(status_of(core::Errc::full, overrides).status);
  return statuses;
}

Json responses_json(const RouteTable& table, const RouteSpec& route, NamedTypes& named) {
  Json responses = Json::object();
  for (const std::string& status : words_of(route.details.statuses)) {
    const unsigned number = core::parse_number<unsigned>(status).value_or(0);
    responses[status]["description"] = core::http_reason(number);
    if (!route.details.response.is_stated() || number == 204 || number == 304) continue;
    responses[status]["content"] = content_json(route.details.response, named);
  }
  for (const unsigned status : error_statuses(table, route)) {
    Json& response = responses[std::to_string(status)];
    if (!response.is_null()) continue;
    response["description"] = core::http_reason(status);
    // The listener sends 413 as plain text, before the request reaches the router.
    if (!table.api.has_json_errors || status == 413) continue;
    response["content"]["application/json"]["schema"] = schema_of(core::kTypeOf<Error>, named);
  }
  return responses;
}

core::Result<Json> operation_json(const RouteTable& table, const RouteSpec& route, Json parameters,
                                  NamedTypes& named) {
  const auto right = route.grant.right();
  const std::string_view summary = route.summary;
  const std::size_t stop = summary.find(". ");
  const bool has_description = stop != std::string_view::npos;
  Json json{{"summary", has_description ? summary.substr(0, stop + 1) : summary}};
  if (has_description) json["description"] = summary.substr(stop + 2);
  json["tags"].push_back(route.section);
  json["x-grant"] = right ? permit::text_of(permit::Grant{*right, "PREFIX"}) : "none";
  if (!right) json["security"] = Json::array();
  if (route.max_body_bytes != kNoBody && route.max_body_bytes != kListenerLimit) {
    json["x-max-body-bytes"] = route.max_body_bytes;
  }
  TRY_VOID(add_parameters(route.details.query, "query", parameters));
  TRY_VOID(add_parameters(route.details.headers, "header", parameters));
  if (!parameters.empty()) json["parameters"] = std::move(parameters);
  if (route.details.request.is_stated()) {
    Json content = content_json(route.details.request, named);
    const core::MessageType* type = route.details.request.type;
    const bool has_required_field =
        type != nullptr &&
        std::ranges::any_of(core::fields_of(*type), &core::MessageField::is_always_written);
    json["requestBody"] = {{"required", has_required_field || !table.api.allows_empty_body},
                           {"content", std::move(content)}};
  }
  json["responses"] = responses_json(table, route, named);
  return json;
}

core::Result<void> add_operations(const RouteTable& table, const RouteSpec& route, Json& paths,
                                  NamedTypes& named) {
  Json parameters = Json::array();
  const std::string path = path_template(route.pattern, parameters);
  TRY(const Json operation, operation_json(table, route, std::move(parameters), named));
  // HEAD is listed only where it differs from GET.
  const Methods listed = (route.methods & kGet) != 0 ? route.methods & ~kHead : route.methods;
  for (const std::string_view method : method_names(listed)) {
    Json& entry = paths[path][core::lower_case(method)];
    if (!entry.is_null()) {
      return core::fail(core::Errc::invalid, fmt::format("{} {} has two rows", method, path));
    }
    entry = operation;
  }
  return {};
}

}  // namespace

core::Result<Json> openapi_document(const std::vector<const RouteTable*>& tables) {
  Json tags = Json::array();
  Json paths = Json::object();
  Json components;
  components["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  Json& schemas = components["schemas"];
  NamedTypes types;
  for (const RouteTable* table : tables) {
    for (const core::MessageType* type : table->api.other_messages) schema_of(*type, types);
    for (const RouteSpec& route : table->routes) {
      if (route.summary.empty()) continue;
      const Json tag{{"name", route.section}};
      if (std::find(tags.begin(), tags.end(), tag) == tags.end()) tags.push_back(tag);
      TRY_VOID(add_operations(*table, route, paths, types));
    }
  }
  for (const auto& [name, type] : types) schemas[std::string(name)] = definition_of(*type, types);
  // Releases only add to an API, so its version stays 1.
  return Json{{"openapi", "3.1.0"},
              {"info", {{"title", tables.front()->api.title}, {"version", "1"}}},
              {"security", Json::array({Json{{"token", Json::array()}}})},
              {"tags", std::move(tags)},
              {"paths", std::move(paths)},
              {"components", std::move(components)}};
}

}  // namespace http
