#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/secret/secret_box.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kHunter2 = R"({"base64": "aHVudGVyMg=="})";

TEST_F(ContainerApiTest, AConfigIsMadeOnceChangedAndRead) {
  EXPECT_EQ(refusal(HttpMethod::put, "/v1/configs/motd", kHunter2),
            "404 config motd does not exist");
  ASSERT_EQ(call(HttpMethod::post, "/v1/configs/motd", kHunter2).status, 200u);
  const ApiJson config = get("/v1/configs/motd");
  EXPECT_EQ(config["base64"], "aHVudGVyMg==");
  EXPECT_EQ(config["used_by"], ApiJson::array());

  EXPECT_THAT(refusal(HttpMethod::post, "/v1/configs/motd", R"({"base64": "YQ=="})"),
              HasSubstr("409 config motd already exists"));
  ASSERT_EQ(call(HttpMethod::put, "/v1/configs/motd", R"({"base64": "YQ=="})").status, 200u);
  EXPECT_EQ(get("/v1/configs/motd")["base64"], "YQ==");
  EXPECT_GT(get("/v1/configs/motd")["version"], config["version"]);
  EXPECT_EQ(get("/v1/configs")["configs"].size(), 1u);
  EXPECT_EQ(get("/v1/secrets")["secrets"].size(), 0u);
  ASSERT_EQ(call(HttpMethod::remove, "/v1/configs/motd").status, 200u);
  EXPECT_EQ(refusal(HttpMethod::get, "/v1/configs/motd"),
            "404 config 'motd' does not exist; see `clouduler config ls`");
}

TEST_F(ContainerApiTest, ASecretOfTheClusterIsSealedAndToldToNobody) {
  ASSERT_EQ(call(HttpMethod::post, "/v1/secrets/db", kHunter2).status, 200u);
  const container::FileRow row = service.view()->files.at({true, "db"});
  EXPECT_EQ(container::SecretBox(kSealingKey).open("/db", row.text), "hunter2");
  const std::string told = get("/v1/secrets/db").dump() + get("/v1/secrets").dump();
  for (const char* text : {"hunter2", "aHVudGVyMg"}) {
    EXPECT_THAT(core::encoded(row), Not(HasSubstr(text)));
    EXPECT_THAT(told, Not(HasSubstr(text)));
  }
}

TEST_F(ContainerApiTest, WhatAStackReadsIsNotRemoved) {
  ASSERT_EQ(call(HttpMethod::post, "/v1/secrets/db", kHunter2).status, 200u);
  const std::string compose =
      "services: {web: {image: a, secrets: [password]}}\n"
      "secrets: {password: {external: true, name: db}}\n";
  const auto deployed =
      call(HttpMethod::put, "/v1/stacks/shop", ApiJson{{"compose", compose}}.dump());
  ASSERT_EQ(deployed.status, 200u) << deployed.body.at(0).view();
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/secrets/db"), "409 secret db is used by shop.web");
}

TEST_F(ContainerApiTest, AFileThatIsNoneIsRefusedWithItsRule) {
  EXPECT_THAT(refusal(HttpMethod::post, "/v1/configs/a%2Fb", kHunter2),
              HasSubstr("400 invalid name 'a/b'"));
  EXPECT_THAT(refusal(HttpMethod::post, "/v1/configs/a", R"({"text": "a"})"),
              HasSubstr("400 unknown field 'text'; the valid fields are base64"));
  EXPECT_THAT(refusal(HttpMethod::post, "/v1/configs/a", R"({"base64": "?"})"),
              HasSubstr("400 'base64' must be the file's content"));
  const std::string large(1'500'000, 'A');
  EXPECT_EQ(refusal(HttpMethod::post, "/v1/configs/a", R"({"base64": ")" + large + "\"}"),
            "400 config a is larger than the limit of 1 MiB");
}

}  // namespace
}  // namespace drivers
