#include "base/core/json/json_reader.h"

#include <gtest/gtest.h>

#include <string>

namespace core::json_reader_test {

using Json = nlohmann::ordered_json;

std::string nested_arrays(std::size_t depth) {
  return std::string(depth, '[') + std::string(depth, ']');
}

TEST(JsonReaderTest, ValuesEqualThoseOfTheLibrarysParser) {
  for (const char* text :
       {"null", "-1", "18446744073709551615", "1.5e3", R"("\u00e9[")", "[]", "{}",
        R"({"z":[1,{"":{}},[true]],"a":{"z":null}})", R"({"b":1,"a":2,"b":[3],"c":4})"}) {
    EXPECT_EQ(read_json<Json>(text).value().dump(), Json::parse(text).dump());
    EXPECT_EQ(read_json<nlohmann::json>(text).value().dump(), nlohmann::json::parse(text).dump());
  }
  EXPECT_TRUE(json_or_null<Json>("1").is_number_unsigned());
}

TEST(JsonReaderTest, MalformedTextIsRefusedWithoutBeingQuoted) {
  for (const char* text : {"", "{", "[1,]", "{} {}", "1e999", "\"\xff\""}) {
    EXPECT_FALSE(read_json<Json>(text).has_value()) << text;
    EXPECT_TRUE(json_or_null<Json>(text).is_null()) << text;
  }
  EXPECT_EQ(read_json<Json>("[secret]").error().context, "malformed JSON at byte 2");
}

TEST(JsonReaderTest, DepthAndSizeAreLimited) {
  EXPECT_TRUE(read_json<Json>(nested_arrays(kMaxJsonDepth)).has_value());
  EXPECT_EQ(read_json<Json>(nested_arrays(kMaxJsonDepth + 1)).error().context,
            "JSON is nested more than 128 levels deep");
  EXPECT_TRUE(read_json<Json>("[1]", 3).has_value());
  EXPECT_EQ(read_json<Json>("[1]", 2).error().context,
            "3 bytes of JSON exceed the limit of 2 bytes");
}

}  // namespace core::json_reader_test
