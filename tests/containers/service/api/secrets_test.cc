#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/secret/environment.h"
#include "containers/model/secret/secret_box.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

/// `one` is a file, `other` a variable; the file's text is "hunter2".
std::string deployment(const std::string& password) {
  const std::string compose =
      "services:\n"
      "  db:\n"
      "    image: busybox\n"
      "    environment: [LEVEL]\n"
      "    secrets: [one, other]\n"
      "secrets:\n"
      "  one: {file: password}\n"
      "  other: {environment: PASSWORD}\n";
  return ApiJson{{"compose", compose},
                 {"variables", {{"PASSWORD", password}, {"LEVEL", "debug"}}},
                 {"files", {{"password", {{"base64", "aHVudGVyMg=="}}}}}}
      .dump();
}

TEST_F(ContainerApiTest, TheTextOfASecretIsNeitherInTheStateNorInAnAnswer) {
  upgrade();
  const auto answer = call(HttpMethod::put, "/v1/stacks/shop", deployment("correct horse"));
  ASSERT_EQ(answer.status, 200u) << answer.body.at(0).view();
  const container::StackRow row = service.view()->stacks.at("shop");
  const container::SecretBox box(kSealingKey);
  EXPECT_EQ(box.open("shop/one", row.spec.secrets.at("one").sealed), "hunter2");
  EXPECT_EQ(box.open("shop/other", row.spec.secrets.at("other").sealed), "correct horse");
  EXPECT_EQ(row.variables, container::Texts());

  const std::string stored = core::encoded(row);
  const std::string told{call(HttpMethod::get, "/v1/stacks/shop").body.at(0).view()};
  for (const char* secret : {"hunter2", "aHVudGVyMg", "correct horse"}) {
    EXPECT_THAT(stored, Not(HasSubstr(secret)));
    EXPECT_THAT(told, Not(HasSubstr(secret)));
  }
}

TEST_F(ContainerApiTest, OnlyASecretThatChangedMakesANewVersion) {
  const auto version = [&](const std::string& password) {
    return json_of(call(HttpMethod::put, "/v1/stacks/shop", deployment(password)))["version"]
        .get<std::uint64_t>();
  };
  const std::uint64_t first = version("correct horse");
  EXPECT_EQ(version("correct horse"), first);
  EXPECT_GT(version("battery staple"), first);
}

std::string with_password(const std::string& image) {
  return ApiJson{{"compose", "services: {db: {image: " + image + ", env_file: a.env}}"},
                 {"files", {{"a.env", {{"base64", "UEFTU1dPUkQ9aHVudGVyMg=="}}}}}}
      .dump();
}

TEST_F(ContainerApiTest, TheLogHasAnEnvironmentOnlySealed) {
  upgrade();
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", with_password("busybox")).status, 200u);
  const container::StackRow row = service.view()->stacks.at("shop");
  EXPECT_THAT(core::encoded(row), Not(HasSubstr("hunter2")));
  const auto environment =
      environment_of(container::SecretBox(kSealingKey), "shop", row.spec.services.at("db"));
  ASSERT_TRUE(environment) << environment.error().context;
  EXPECT_EQ(environment->at("PASSWORD"), "hunter2");
  const auto again = json_of(call(HttpMethod::put, "/v1/stacks/shop", with_password("busybox")));
  EXPECT_EQ(again["version"], core::raw(row.version)) << "nothing has changed";
}

TEST_F(ContainerApiTest, SealingAnEnvironmentIsNoReasonForNewContainers) {
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", with_password("busybox")).status, 200u);
  run("shop.db.1", 1);
  const container::Run before = service.world.run_of("shop.db.1");
  upgrade();
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", with_password("busybox")).status, 200u);
  EXPECT_THAT(core::encoded(service.view()->stacks.at("shop")), Not(HasSubstr("hunter2")));
  EXPECT_EQ(service.world.run_of("shop.db.1"), before);
  EXPECT_TRUE(service.view()->leaving.empty());
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", with_password("alpine")).status, 200u);
  EXPECT_FALSE(service.view()->leaving.empty());
}

}  // namespace
}  // namespace drivers
