#include "base/http/openapi.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "base/core/json/type_of.h"
#include "base/http/message_schema.h"
#include "base/http/schema.h"

namespace http {
namespace openapi_test {

struct Part {
  core::InRange<1, 2> size;
};

struct Whole {
  core::Nullable<core::OneOf<"x", "y">> choice;
  core::Added<int> later;
  core::Defaulted<std::vector<Part>> parts;
};

TEST(SchemaTest, AMessageBecomesJsonSchema) {
  NamedTypes named;
  EXPECT_EQ(definition_of(core::kTypeOf<Whole>, named).dump(),
            R"({"type":"object","properties":{)"
            R"("choice":{"anyOf":[{"type":"string","enum":["x","y"]},{"type":"null"}]},)"
            R"("later":{"type":"integer"},)"
            R"("parts":{"type":"array","items":{"$ref":"#/components/schemas/Part"}}},)"
            R"("required":["choice","later"]})");
  EXPECT_EQ(definition_of(*named.at("Part"), named)["properties"]["size"].dump(),
            R"({"type":"integer","minimum":1,"maximum":2})");
}

TEST(SchemaTest, TheNotationOfParametersBecomesJsonSchema) {
  EXPECT_EQ(
      parameter_schema("{a: 'x'|'y'|1..2,\n b?:str} ").value().dump(),
      R"({"type":"object","properties":{"a":{"anyOf":[{"type":"string","enum":["x","y"]},)"
      R"({"type":"integer","minimum":1,"maximum":2}]},"b":{"type":"string"}},"required":["a"]})");
}

TEST(SchemaTest, MalformedNotationIsRefused) {
  for (const char* text :
       {"", "{a:Node}", "{a}", "{a:str", "{a:str,}", "{a:'a}", "{a:str} str", "{a:1..}"}) {
    EXPECT_FALSE(parameter_schema(text)) << text;
  }
}

TEST(OpenApiTest, EachDocumentedRowBecomesAnOperation) {
  RouteTable table{{.title = "Test"},
                   {{kRead, "/health", kPublic, kNoBody, "Reports health.", {}},
                    {kPut,
                     "/a/{id:int}",
                     kAdmin,
                     10,
                     "Sets. More.",
                     {.query = "{q?:str}", .request = core::kTypeOf<Part>}},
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

}  // namespace openapi_test
}  // namespace http
