#include <gmock/gmock.h>

#include "containers/model/backup/backup.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/service/restore/restore_plan.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers::deploy_images_test {

using core::HttpMethod;
using core::NodeId;
using testing::HasSubstr;
using testing::IsEmpty;

std::string sha(char digit) {
  return "sha256:" + std::string(64, digit);
}

ApiJson sending(const container::Texts& ids) {
  ApiJson body = ApiJson::object();
  body["image_ids"] = ids;
  return body;
}

constexpr const char* kWeb = "web: {image: app}";
constexpr const char* kLocalWeb = "web: {image: app, pull_policy: never}";

class DeployImagesTest : public ContainerApiTest {
 protected:
  DeployImagesTest() { service.digests = {{"app", sha('a')}}; }

  ApiJson put(const ApiJson& body) {
    return json_of(call(HttpMethod::put, "/v1/stacks/shop", body.dump()));
  }

  /// Also checks that a dry run of the same request predicts the warnings and the replacement.
  ApiJson deploy(const std::string& services, ApiJson body = sending({})) {
    body["compose"] = "services: {" + services + "}";
    return deploy_body(body);
  }
  ApiJson deploy_body(const ApiJson& body) {
    const container::State before = service.world.state();
    ApiJson dry = body;
    dry["dry_run"] = true;
    preview = put(dry);
    EXPECT_TRUE(service.world.state() == before);
    ApiJson response = put(body);
    if (!response.contains("version")) return response;
    EXPECT_EQ(preview["warnings"], response["warnings"]);
    EXPECT_EQ(preview["change"] == "none", service.world.state().stacks == before.stacks);
    for (const ApiJson& forecast : preview["services"]) {
      const container::InstanceKey key{"shop", forecast["name"], 1};
      const container::ServiceSpec* old = find_spec(before, key);
      if (old == nullptr || before.instances.at(key).node == NodeId{}) continue;
      EXPECT_EQ(forecast["action"] == "restarted", !makes_same_containers(*old, spec(key.service)));
    }
    return response;
  }

  const container::ServiceSpec& spec(const std::string& name) const {
    return service.world.state().stacks.at("shop").spec.services.at(name);
  }
  ApiJson restore_request() {
    const container::Backup saved = container::backup_of(service.world.state());
    container::Backup backup = open_backup(saved, container::SecretBox(kSealingKey)).value();
    EXPECT_EQ(container::read_backup(files_of(with_key(saved))).value().stacks.at("shop").images,
              saved.stacks.at("shop").images);
    return core::json_of(restore_steps(backup, {"shop"}).value().back().deploy);
  }
  static container::Backup with_key(container::Backup backup) {
    backup.sealing_key = "key";
    return backup;
  }

  ApiJson preview;
};

TEST_F(DeployImagesTest, AMovedTagIsAChangeInTheDryRun) {
  upgrade();
  deploy(kWeb);
  run("shop.web.1", 2);
  service.digests["app"] = sha('b');
  deploy(kWeb);
  EXPECT_EQ(preview["change"], "changed");
  EXPECT_EQ(spec("web").digest, sha('b'));
}

TEST_F(DeployImagesTest, ASentImageStaysWithAWarningUntilADeployPulls) {
  upgrade();
  deploy(kWeb, sending({{"web", sha('1')}}));
  run("shop.web.1", 2);
  EXPECT_THAT(deploy(kWeb)["warnings"].dump(), HasSubstr("web keeps the image"));
  EXPECT_EQ(spec("web").image_id, sha('1'));
  ApiJson body = sending({});
  body["pull"] = true;
  EXPECT_THAT(deploy(kWeb, body)["warnings"], IsEmpty());
  EXPECT_EQ(image_of(spec("web")), "app@" + sha('a'));
}

TEST_F(DeployImagesTest, WithoutTheComposeDefaultsASentImageIsDroppedWithAWarning) {
  upgrade();
  ApiJson body = sending({{"web", sha('1')}});
  body["compose_defaults"] = false;
  deploy(kWeb, body);
  run("shop.web.1", 2);
  EXPECT_THAT(deploy(kWeb)["warnings"].dump(), HasSubstr("web stops using the image"));
  EXPECT_EQ(image_of(spec("web")), "app@" + sha('a'));
}

TEST_F(DeployImagesTest, ServicesThatNameABuiltImageFollowItsBuilder) {
  upgrade();
  const std::string services =
      "web: {build: ., image: app}, worker: {image: 'docker.io/library/app:latest'},"
      "old: {image: 'app:1'}, cron: {build: .}, helper: {image: shop-cron}";
  for (const char digit : {'1', '2'}) {
    deploy(services, sending({{"web", sha(digit)}, {"cron", sha('c')}}));
    EXPECT_EQ(spec("worker").image_id, sha(digit));
  }
  EXPECT_EQ(spec("helper").image_id, sha('c'));
  EXPECT_EQ(spec("old").image_id, "");
  EXPECT_THAT(deploy(services, sending({{"cron", sha('c')}}))["warnings"].dump(),
              HasSubstr("web keeps the image"));
  EXPECT_EQ(spec("worker").image_id, sha('2'));
}

TEST_F(DeployImagesTest, ARetaggedLocalImageReplacesItsContainersOnce) {
  upgrade();
  deploy(kLocalWeb);
  run("shop.web.1", 2);
  service.retagged[NodeId{2}] = container::Words{"web"};
  deploy(kLocalWeb);
  EXPECT_EQ(preview["services"][0]["settings"].dump(), R"json(["image (new local image)"])json");
  EXPECT_EQ(service.world.row("shop.web.1").node, NodeId{});
  service.retagged.clear();
  run("shop.web.1", 2);
  deploy(kLocalWeb);
  EXPECT_EQ(preview["change"], "none");
  const auto rollback = call(HttpMethod::post, "/v1/stacks/shop/rollback", "{}");
  EXPECT_THAT(json_of(rollback)["warnings"].dump(), HasSubstr("the image that has the name now"));
}

TEST_F(DeployImagesTest, ARetagOnSomeNodesOnlyIsAWarning) {
  upgrade();
  const std::string replicated = "web: {image: app, pull_policy: never, deploy: {replicas: 2}}";
  deploy(replicated);
  run("shop.web.1", 2);
  run("shop.web.2", 3);
  service.retagged[NodeId{2}] = container::Words{"web"};
  EXPECT_THAT(deploy(replicated)["warnings"].dump(), HasSubstr("has not changed on node c,"));
}

TEST_F(DeployImagesTest, ARetagThatCannotBeCheckedOrStoredIsAWarning) {
  upgrade_nodes();
  service.world.apply(
      container::SetFormatLevel{.level = container::feature::kComposeParity.level - 1});
  deploy(kLocalWeb);
  run("shop.web.1", 2);
  service.retagged[NodeId{2}] = container::Words{"web"};
  EXPECT_THAT(deploy(kLocalWeb)["warnings"].dump(), HasSubstr("service restart shop.web"));
  service.retagged[NodeId{2}] = core::fail(core::Errc::unknown, "timeout");
  EXPECT_THAT(deploy(kLocalWeb)["warnings"].dump(), HasSubstr("cannot check whether node b"));
  EXPECT_EQ(service.world.row("shop.web.1").node, NodeId{2});
}

TEST_F(DeployImagesTest, ADryRunPredictsTheRefusalOfAMissingLocalImage) {
  upgrade();
  deploy(kLocalWeb);
  run("shop.web.1", 2);
  service.pull_results[NodeId{2}] = PullStatus{PullStatus::State::failed, "not on the node"};
  const ApiJson refused = deploy("web: {image: typo, pull_policy: never}");
  EXPECT_THAT(refused.value("message", ""), HasSubstr("cannot get image typo"));
  EXPECT_EQ(preview["refusal"], refused["message"]);
}

TEST_F(DeployImagesTest, ARestoreRunsTheRecordedDigestWhateverCameLater) {
  upgrade();
  deploy(kWeb);
  ApiJson restore = restore_request();
  service.digests["app"] = sha('b');
  for (const container::Texts& ids : {container::Texts(), container::Texts{{"web", sha('1')}}}) {
    deploy(kWeb, sending(ids));
    ApiJson comparison = restore;
    comparison.update(ApiJson{{"dry_run", true}, {"resolve_images", false}});
    EXPECT_EQ(put(comparison)["change"], "changed");
    deploy_body(restore);
    EXPECT_EQ(image_of(spec("web")), "app@" + sha('a'));
    EXPECT_EQ(put(comparison)["change"], "none");
  }
  restore["images"]["web"] = "other@" + sha('c');
  EXPECT_THAT(deploy_body(restore)["warnings"].dump(), HasSubstr("is resolved again"));
  EXPECT_EQ(spec("web").digest, sha('b'));
  restore["images"]["web"] = "app@latest";
  EXPECT_THAT(deploy_body(restore).value("message", ""), HasSubstr("in 'images'"));
}

}  // namespace drivers::deploy_images_test
