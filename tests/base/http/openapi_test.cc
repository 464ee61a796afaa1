#include "base/http/openapi.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "base/http/schema.h"

namespace http {
namespace {

TEST(SchemaTest, TheNotationBecomesJsonSchema) {
  const std::vector<NamedSchema> named{{"Node", "{}"}};
  EXPECT_EQ(json_schema("{a: 'x'|'y'|null,\n b?:[Node], *:1..2} ", named).value(),
            nlohmann::ordered_json::parse(R"({"type": "object", "properties": {
              "a": {"anyOf": [{"type": "string", "enum": ["x", "y"]}, {"type": "null"}]},
              "b": {"type": "array", "items": {"$ref": "#/components/schemas/Node"}}},
              "required": ["a"],
              "additionalProperties": {"type": "integer", "minimum": 1, "maximum": 2}})"));
}

TEST(SchemaTest, MalformedNotationIsRefused) {
  for (const char* text :
       {"", "Node", "{a}", "{a:str", "{a:str,}", "[str", "'a", "str str", "1.."}) {
    EXPECT_FALSE(json_schema(text, {})) << text;
  }
}

TEST(OpenApiTest, EachDocumentedRowBecomesAnOperation) {
  RouteTable table{
      {.title = "Test"},
      {{kRead, "/health", kPublic, kNoBody, "Reports health.", {}},
       {kPut, "/a/{id:int}", kAdmin, 10, "Sets. More.", {.query = "{q?:str}", .request = "{}"}},
       {kAnyMethod, "{rest...}", kViewer, kNoBody, "", {}}}};
  auto paths = openapi_document({&table}).value()["paths"];
  EXPECT_EQ(paths.size(), 2U);
  EXPECT_EQ(paths["/health"].size(), 1U);
  EXPECT_EQ(paths["/health"]["get"]["x-grant"], "none");
  auto& put = paths["/a/{id}"]["put"];
  EXPECT_EQ(put["x-grant"], "admin");
  EXPECT_EQ(put["x-max-body-bytes"], 10);
  EXPECT_EQ(put["summary"], "Sets.");
  EXPECT_EQ(put["parameters"][0]["schema"]["type"], "integer");
  EXPECT_EQ(put["parameters"][1]["required"], false);

  table.routes.push_back(table.routes[0]);
  EXPECT_FALSE(openapi_document({&table}));
}

}  // namespace
}  // namespace http
