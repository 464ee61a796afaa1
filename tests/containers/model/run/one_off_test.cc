#include "containers/model/run/one_off.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/apply/check_stack.h"
#include "containers/model/backup/backup.h"
#include "containers/model/secret/environment.h"
#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kRunId = "shop-run-k.db-run-k.1";

class OneOffTest : public testing::Test {
 protected:
  OneOffTest() { world.upgrade(); }

  core::Result<DeployStack> plan(const std::string& key = "k") {
    request.key = key;
    return plan_one_off(world.state(), box, request);
  }

  void deploy(std::uint32_t replicas) {
    spec.services["db"].replicas = replicas;
    world.deploy("shop", spec);
  }

  void use_volume() {
    spec = tests::stack({tests::service("db")});
    spec.volumes["data"] = {};
    spec.services["db"].mounts = {{MountKind::volume, "data", "", "/data", false, ""}};
  }

  void confirm_stopped() {
    const auto leaving = world.state().leaving;
    for (const auto& [run, row] : leaving) {
      world.apply(
          ConfirmStopped{world.state().nodes.at(row.node).life(row.node), run, row.withdrawn});
    }
  }

  void complete_run(core::WallMs at_ms) {
    InstanceReport report{.run = world.place(kRunId, 1), .seen = {}};
    report.seen.state = RunState::completed;
    report.seen.at_ms = at_ms;
    world.apply(ReportInstances{.life = world.life(1), .reports = {report}});
  }

  tests::ContainerWorld world;
  const SecretBox box{"key"};
  StackSpec spec = tests::stack({tests::writer("db", "shop/db")});
  OneOffRequest request{.stack = "shop", .service = "db", .key = "k"};
};

TEST_F(OneOffTest, TheServicesLoggingCannotHoldBackOrRotateTheOutputThatAClientReads) {
  spec.services["db"].logging = {.driver = "local", .options = {{"max-size", "1k"}}};
  deploy(0);
  const auto service = [this] { return plan().value().spec.services.begin()->second; };
  EXPECT_EQ(service().logging, spec.services["db"].logging);
  request.output = OneOffOutput::log;
  EXPECT_EQ(service().logging, (Logging{"json-file", {{"max-size", "1000t"}}}));
  EXPECT_FALSE(service().awaits_client);
  request.output = OneOffOutput::attach;
  EXPECT_EQ(service().logging, (Logging{"local", {{"max-size", "1k"}, {"mode", "non-blocking"}}}));
  EXPECT_TRUE(service().awaits_client);
}

TEST_F(OneOffTest, ARunHasTheServicesSecretsAndEnvironmentButNoPortsOrRestarts) {
  ServiceSpec& db = spec.services["db"];
  db.environment = {{"A", "1"}, {"B", "2"}};
  db.ports = {{.host_ip = "", .host_port = 80, .container_port = 80}};
  db.labels = {{"traefik.enable", "true"}};
  db.restart.when = RestartWhen::always;
  db.files = {{.source = "password", .target = "/p", .is_secret = true}};
  spec.secrets["password"].sealed = box.seal(place_of("shop", "password"), "hunter2");
  deploy(0);
  request.environment = {{"B", "3"}};

  const DeployStack command = plan().value();
  const ServiceSpec& run = command.spec.services.at("db-run-k");
  EXPECT_TRUE(run.runs_once);
  EXPECT_EQ(run.replicas, 1u);
  EXPECT_EQ(run.restart.when, RestartWhen::never);
  EXPECT_TRUE(run.ports.empty() && run.labels.empty() && run.environment.empty());
  EXPECT_EQ(environment_of(box, command.name, run).value(), (Texts{{"A", "1"}, {"B", "3"}}));
  const std::string& sealed = command.spec.secrets.at("password").sealed;
  EXPECT_EQ(box.open(place_of(command.name, "password"), sealed).value(), "hunter2");
  world.apply(command);
  EXPECT_EQ(backup_of(world.state()).stacks.size(), 1u);
}

TEST_F(OneOffTest, ARunAndAnotherWriterOfItsPathExcludeEachOther) {
  deploy(1);
  EXPECT_THAT(plan().error().context, HasSubstr("service scale shop.db=0"));
  deploy(0);
  world.apply(plan().value());
  EXPECT_THAT(plan("other").error().context, HasSubstr("a one-off run of shop.db writes to"));
  EXPECT_TRUE(check(world.state(), "shop", spec));
  spec.services["db"].replicas = 1;
  EXPECT_THAT(check(world.state(), "shop", spec).error().context, HasSubstr("stack rm shop-run-k"));
}

TEST_F(OneOffTest, ACompletedJobKeepsItsPath) {
  deploy(1);
  InstanceReport report{.run = world.place("shop.db.1", 1), .seen = {}};
  report.seen.state = RunState::completed;
  world.apply(ReportInstances{.life = world.life(1), .reports = {report}});
  EXPECT_THAT(plan().error().context, HasSubstr("has exited, but keeps its claim"));
}

TEST_F(OneOffTest, ARunGoesToTheNodeOfItsVolumeOnceTheWriterHasStopped) {
  use_volume();
  deploy(0);
  EXPECT_THAT(plan().error().context, HasSubstr("has never run"));
  deploy(1);
  world.place("shop.db.1", 2);
  EXPECT_THAT(plan().error().context, HasSubstr("writes to the volume shop_data"));
  deploy(0);
  EXPECT_THAT(plan().error().context, HasSubstr("has not stopped yet"));
  confirm_stopped();

  const StackSpec made = plan().value().spec;
  EXPECT_EQ(made.volumes.at("data").name, "shop_data");
  EXPECT_THAT(made.services.at("db-run-k").constraints,
              ElementsAre(Constraint{"node.id", true, "2"}));
}

TEST_F(OneOffTest, ARunJoinsASingleNodeNetworkOnlyWhereItExists) {
  spec = tests::stack({tests::service("db")});
  spec.networks["default"] = {};
  spec.services["db"].networks = {{"default", {"alias"}}};
  deploy(1);
  EXPECT_FALSE(plan().value().spec.networks.at("default").is_external);
  world.place("shop.db.1", 3);

  const StackSpec made = plan().value().spec;
  EXPECT_TRUE(made.networks.at("default").is_external);
  EXPECT_EQ(made.networks.at("default").name, "shop_default");
  EXPECT_THAT(made.services.at("db-run-k").networks.at(0).aliases, IsEmpty());
  EXPECT_EQ(made.services.at("db-run-k").constraints.at(0).value, "3");
}

TEST_F(OneOffTest, AnEndedRunExpiresAfterItsRetentionOrWhenAWriterWaits) {
  const core::WallMs retention = kOneOffRetention.count();
  FinishedOneOffs finished;
  const auto expired_at = [&](core::WallMs now_ms) {
    return expired_one_offs(world.state(), core::PlausibleTime::exact(now_ms), finished);
  };
  deploy(0);
  world.apply(plan().value());
  EXPECT_THAT(expired_at(0), IsEmpty());
  complete_run(900 * retention);  // The date in the report has no effect.
  EXPECT_THAT(expired_at(1000), IsEmpty());
  EXPECT_THAT(expired_at(retention + 999), IsEmpty());
  EXPECT_THAT(expired_at(retention + 1000), ElementsAre("shop-run-k"));
  deploy(1);
  EXPECT_THAT(expired_at(1000), ElementsAre("shop-run-k"));
}

}  // namespace
}  // namespace container
