#include "base/core/json/message_codec.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace core::message_codec_test {

using Json = nlohmann::ordered_json;

struct Role : OneOf<"voter", "learner"> {
  using OneOf::OneOf;
};

struct Disk {
  std::string node;
  Defaulted<InRange<1, 9>> copies{};
};

struct Host {
  std::string hostname;
  Nullable<double> cpus;
};

struct Choices {
  Defaulted<std::vector<std::string>> adopt{};
};

struct Everything {
  std::string name;
  bool default_;
  Role role;
  std::uint32_t count;
  Nullable<int> exit_code;
  std::vector<Disk> disks;
  Added<bool> stopped;
  Added<Nullable<std::string>> image;
  std::variant<std::uint64_t, OneOf<"global">> replicas;
  Members<std::string> fields;
  Inline<Choices> choices{};
  std::optional<Inline<Host>> host{};
  std::optional<Nullable<std::string>> problem{};
  std::optional<std::map<std::string, Json>> labels{};
  Defaulted<bool> dry_run{};
};

struct Lenient {
  static constexpr bool kIgnoresUnknownFields = true;
  Added<std::uint64_t> slots;
};

struct Purge {
  static constexpr bool kRefusesNull = true;
  Inline<Choices> choices{};
  Defaulted<bool> dry_run{};
};

// The linter compiles these with clang, which spells signatures differently.
static_assert(kFieldName<Everything, 1> == "default" && kFieldName<Everything, 4> == "exit_code");
static_assert(kTypeName<Role> == "Role" && kTypeName<OneOf<"a">>.empty());

constexpr const char* kSmallest =
    R"({"name":"a","default":true,"role":"voter","count":3,"exit_code":null,"disks":[],)"
    R"("stopped":false,"image":null,"replicas":2,"fields":{}})";
constexpr const char* kLargest =
    R"({"name":"a","default":false,"role":"learner","count":3,"exit_code":-1,)"
    R"("disks":[{"node":"n1"},{"node":"n2","copies":3}],"stopped":true,"image":"x",)"
    R"("replicas":"global","fields":{"z":"1","a":"2"},"adopt":["v"],"hostname":"h","cpus":1.5,)"
    R"("problem":null,"labels":{"k":[1]},"dry_run":true})";

Json with(const char* patch) {
  Json json = Json::parse(kSmallest);
  json.update(Json::parse(patch));
  return json;
}

std::string refusal_of(const char* patch) {
  const auto request = read_request<Everything>(with(patch));
  return request ? "accepted" : request.error().context;
}

TEST(MessageCodecTest, AMessageIsWrittenAsItWasRead) {
  for (const char* text : {kSmallest, kLargest}) {
    EXPECT_EQ(json_of(read_request<Everything>(Json::parse(text)).value()).dump(), text);
  }
}

TEST(MessageCodecTest, FieldsAreUsedLikeTheirValues) {
  const Everything all = read_request<Everything>(Json::parse(kLargest)).value();
  const OneOf<"voter", "learner"> learner("learner");
  EXPECT_TRUE(all.role == "learner" && all.role != "voter" && learner == all.role);
  EXPECT_TRUE(all.stopped && all.dry_run && all.image == "x");
  EXPECT_EQ(fmt::format("{} {} {:>2}", all.role, all.stopped, all.disks[1].copies),
            "learner true  3");
  EXPECT_EQ(all.choices.adopt.front(), "v");
  EXPECT_EQ(all.host.value().hostname, "h");
}

TEST(MessageCodecTest, AMissingFieldIsAnErrorInAResponseToo) {
  for (const char* name : {"name", "default", "count", "exit_code", "disks", "fields"}) {
    Json json = Json::parse(kSmallest);
    json.erase(name);
    const auto response = read_response<Everything>(json);
    ASSERT_FALSE(response) << name;
    EXPECT_TRUE(response.error().context.starts_with(fmt::format("'{}' is required", name)));
  }
  EXPECT_EQ(refusal_of(R"({"cpus":1})"), "'hostname' is required, and must be a string");
}

TEST(MessageCodecTest, AResponseMayComeFromAnOlderOrANewerRelease) {
  Json json = with(R"({"role":"witness","unknown":1})");
  json.erase("stopped");
  json.erase("image");
  const Everything response = read_response<Everything>(json).value();
  EXPECT_EQ(response.role.text, "witness");
  EXPECT_FALSE(response.stopped);
  EXPECT_FALSE(response.image);
}

TEST(MessageCodecTest, NullStandsForAnOmittedField) {
  EXPECT_EQ(json_of(read_request<Everything>(with(R"({"dry_run":null,"labels":null})")).value()),
            Json::parse(kSmallest));
}

TEST(MessageCodecTest, AnErrorNamesThePlaceTheRuleAndTheValue) {
  EXPECT_EQ(refusal_of(R"({"disks":[{"node":"a"},{"node":"b","copies":10}]})"),
            "'disks[1].copies' must be a number from 1 to 9, not 10");
  EXPECT_EQ(refusal_of(R"({"count":-1})"), "'count' must be a number from 0 to 4294967295, not -1");
  EXPECT_EQ(refusal_of(R"({"count":1.5})"),
            "'count' must be a number from 0 to 4294967295, not 1.5");
  EXPECT_EQ(refusal_of(R"({"role":"king"})"),
            "'role' must be one of 'voter', 'learner', not 'king'");
  EXPECT_EQ(refusal_of(R"({"replicas":[]})"),
            "'replicas' must be a non-negative integer or 'global', not a list");
  EXPECT_EQ(refusal_of(R"({"fields":{"k":null}})"), "'fields.k' must be a string, not null");
  EXPECT_EQ(refusal_of(R"({"disks":[{"node":"a","size":1}]})"),
            "unknown field 'disks[0].size'; the valid fields are node, copies");
  EXPECT_EQ(read_request<Disk>(Json::array()).error().context,
            "the body must be an object, not a list");
}

TEST(MessageCodecTest, AnErrorQuotesNoFreeText) {
  EXPECT_EQ(refusal_of(R"({"dry_run":"hunter2"})"),
            "'dry_run' must be true or false, not a string");
}

TEST(MessageCodecTest, ARequestMayBeDeclaredToIgnoreUnknownFields) {
  EXPECT_EQ(read_request<Lenient>(Json::parse(R"({"slots":2,"other":1})")).value().slots, 2U);
}

TEST(MessageCodecTest, ARequestMayBeDeclaredToRefuseNull) {
  EXPECT_TRUE(read_request<Purge>(Json::object()));
  EXPECT_FALSE(read_request<Purge>(Json::parse(R"({"adopt":null})")));
  EXPECT_EQ(read_request<Purge>(Json::parse(R"({"dry_run":null})")).error().context,
            "'dry_run' must be true or false, not null");
}

TEST(MessageCodecTest, OnlyStructsAndDerivedChoicesHaveNames) {
  EXPECT_EQ(kTypeOf<Everything>.name, "Everything");
  EXPECT_EQ(kTypeOf<Role>.name, "Role");
  EXPECT_EQ(kTypeOf<OneOf<"a b">>.name, "");
  EXPECT_TRUE(has_field(kTypeOf<Everything>, "adopt"));
  EXPECT_FALSE(has_field(kTypeOf<Everything>, "choices"));
}

}  // namespace core::message_codec_test
