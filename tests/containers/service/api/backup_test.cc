#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/secret/secret_box.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {

using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

const std::string kPublicKey(64, 'a');

class BackupApiTest : public ContainerApiTest {
 protected:
  BackupApiTest() { upgrade(); }

  std::string set(const std::string& body) { return refusal(HttpMethod::put, "/v1/backup", body); }
  void make_key() {
    const std::string body = ApiJson{{"public_key", kPublicKey}}.dump();
    ASSERT_EQ(refusal(HttpMethod::put, "/v1/recovery-key", body), "200 ");
  }
  const container::BackupRow& row() { return service.world.state().backup; }
};

TEST_F(BackupApiTest, ABackupNeedsARecoveryKey) {  // Q49
  EXPECT_EQ(get("/v1/backup")["state"], "off");
  EXPECT_TRUE(get("/v1/backup")["recovery_key"].is_null());
  EXPECT_THAT(set(R"({"url":"/backup"})"),
              AllOf(HasSubstr("409 "), HasSubstr("clouduler recovery-key create")));
  make_key();
  EXPECT_EQ(set(R"({"url":"/backup"})"), "200 ");
  const ApiJson backup = get("/v1/backup");
  EXPECT_EQ(backup["state"], "waiting");
  EXPECT_EQ(backup["branch"], "main");
  EXPECT_EQ(backup["recovery_key"]["public_key"], kPublicKey);
}

TEST_F(BackupApiTest, ACredentialIsSealedAndStaysWithItsHost) {
  make_key();
  ASSERT_EQ(set(R"({"url":"https://bot@git.example/a","password":"hunter2"})"), "200 ");
  const container::SecretBox box(kSealingKey);
  EXPECT_EQ(box.open(container::kCredentialPlace, row().place.credential), "hunter2");
  EXPECT_THAT(core::encoded(row()), Not(HasSubstr("hunter2")));
  EXPECT_THAT(get("/v1/backup").dump(), Not(HasSubstr("hunter2")));
  ASSERT_EQ(set(R"({"url":"https://bot@git.example/a","branch":"b"})"), "200 ");
  EXPECT_EQ(box.open(container::kCredentialPlace, row().place.credential), "hunter2");
  ASSERT_EQ(set(R"({"url":"https://evil.example/a"})"), "200 ");
  EXPECT_EQ(row().place.credential, "");
}

TEST_F(BackupApiTest, WhatARemoteNeedsIsSaid) {
  make_key();
  EXPECT_THAT(set("{}"), HasSubstr("400 'url' is required"));
  EXPECT_THAT(set(R"({"url":"backup"})"), HasSubstr("use an absolute path"));
  EXPECT_THAT(set(R"({"url":"git@h:x"})"), HasSubstr("requires 'ssh_key'"));
  EXPECT_THAT(set(R"({"url":"git@h:x","ssh_key":"k"})"), HasSubstr("ssh-keyscan"));
  EXPECT_EQ(set(R"({"url":"git@h:x","ssh_key":"k","host_key":"SHA256:x"})"), "200 ");
  EXPECT_THAT(set(R"({"url":"/a","password":"k"})"), HasSubstr("only with an HTTPS URL"));
  EXPECT_THAT(set(R"({"url":"/a","after":"x"})"), HasSubstr("32 hexadecimal digits"));
  EXPECT_THAT(set(R"({"url":"/a","branch":"a b"})"), HasSubstr("invalid branch name"));
}

TEST_F(BackupApiTest, ItsStateTellsWhatIsMissing) {
  make_key();
  EXPECT_THAT(refusal(HttpMethod::post, "/v1/backup/now"),
              HasSubstr("409 no backup is configured"));
  ASSERT_EQ(set(R"({"url":"/backup"})"), "200 ");
  const auto report = [&](const std::string& problem) {
    service.world.apply(container::ReportBackup{.lead = service.world.lead(),
                                                .version = row().version,
                                                .saved = row().changed,
                                                .commit = "c1",
                                                .problem = problem,
                                                .at_ms = 1'767'225'600'000});
  };
  report("");
  EXPECT_EQ(get("/v1/backup")["state"], "saved");
  EXPECT_TRUE(get("/v1/backup")["changed_at"].is_null());
  report("/backup: it is full");
  EXPECT_EQ(get("/v1/backup")["state"], "failing");
  EXPECT_EQ(get("/v1/backup")["problem"], "/backup: it is full");
  EXPECT_EQ(get("/v1/backup")["commit"], "c1");
  service.world.deploy("old", tests::stack({tests::service("web")}));
  EXPECT_EQ(get("/v1/backup")["incomplete"].dump(), R"(["old"])");
  const core::Index before = row().version;
  EXPECT_EQ(refusal(HttpMethod::post, "/v1/backup/now"), "200 ");
  EXPECT_GT(row().version, before);
  EXPECT_EQ(refusal(HttpMethod::remove, "/v1/backup"), "200 ");
  EXPECT_EQ(get("/v1/backup")["state"], "off");
}

TEST_F(BackupApiTest, AStackIsKeptWithAllThatItWasDeployedWith) {  // Q45
  const std::string body =
      ApiJson{{"compose",
               "services:\n"
               "  web:\n"
               "    image: busybox:$TAG\n"
               "    env_file: app.env\n"
               "    volumes: [./site.conf:/site.conf:ro]\n"
               "    secrets: [password]\n"
               "secrets:\n"
               "  password: {environment: PASSWORD}\n"},
              {"variables", {{"TAG", "1"}, {"PASSWORD", "hunter2"}, {"HOME", "/root"}}},
              {"files",
               {{"app.env", {{"base64", "QT1i"}}},
                {"site.conf", {{"base64", "eA=="}, {"executable", true}}},
                {"other", {{"base64", "eA=="}}}}}}
          .dump();
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", body).status, 200u);
  const container::SecretBox box(kSealingKey);
  const container::StackInputs inputs = *service.world.state().stacks.at("shop").inputs;
  ASSERT_EQ(inputs.variables.size(), 2u);
  EXPECT_EQ(box.open(container::place_of_variable("shop", "TAG"), inputs.variables.at("TAG")), "1");
  ASSERT_EQ(inputs.files.size(), 2u);
  EXPECT_EQ(inputs.files.at("site.conf"),
            (container::StackFile{.content = "x", .is_sealed = false, .is_executable = true}));
  EXPECT_EQ(
      box.open(container::place_of_file("shop", "app.env"), inputs.files.at("app.env").content),
      "A=b");
}

TEST_F(BackupApiTest, ADryRunTellsWhatWouldChangeAndChangesNothing) {
  const auto change = [&](HttpMethod method, const std::string& target, ApiJson body) {
    body["dry_run"] = true;
    const core::Index before = service.world.state().applied;
    const auto answer = call(method, target, body.dump());
    EXPECT_EQ(service.world.state().applied, before);
    return json_of(answer).value("change", json_of(answer).value("message", ""));
  };
  const ApiJson stack{{"compose", "services: {web: {image: busybox}}"}};
  EXPECT_EQ(change(HttpMethod::put, "/v1/stacks/shop", stack), "new");
  ASSERT_EQ(call(HttpMethod::put, "/v1/stacks/shop", stack.dump()).status, 200u);
  EXPECT_EQ(change(HttpMethod::put, "/v1/stacks/shop", stack), "none");
  const ApiJson other{{"compose", "services: {web: {image: nginx}}"}};
  EXPECT_EQ(change(HttpMethod::put, "/v1/stacks/shop", other), "changed");

  const ApiJson secret{{"base64", "eA=="}};
  EXPECT_EQ(change(HttpMethod::put, "/v1/secrets/db", secret), "new");
  ASSERT_EQ(call(HttpMethod::post, "/v1/secrets/db", secret.dump()).status, 200u);
  EXPECT_EQ(change(HttpMethod::put, "/v1/secrets/db", secret), "none");
  EXPECT_EQ(change(HttpMethod::put, "/v1/secrets/db", {{"base64", "eQ=="}}), "changed");
  EXPECT_THAT(change(HttpMethod::put, "/v1/nodes/b", {{"role", "learner"}}), HasSubstr("dry_run"));
}

}  // namespace
}  // namespace drivers
