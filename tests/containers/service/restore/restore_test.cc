#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/json/message_codec.h"
#include "containers/service/restore/restore_plan.h"

namespace drivers {
namespace {

using container::StackBackup;
using container::StackInputs;
using testing::ElementsAre;
using testing::HasSubstr;

/// As open_backup() leaves it: nothing is sealed.
container::Backup some_backup() {
  container::Backup backup;
  backup.failover = {{"node_timeout", "20s"}};
  backup.configs = {{"motd", "hello"}, {"unused", ""}};
  backup.secrets = {{"db", "hunter2"}, {"other", "x"}};
  StackInputs inputs;
  inputs.variables = {{"TAG", "1"}};
  inputs.files["run.sh"] = {.content = "x", .is_sealed = false, .is_executable = true};
  backup.stacks["web"] = {.source =
                              "services:\n"
                              "  api: {image: 'busybox:$TAG', configs: [motd], secrets: [db], "
                              "volumes: ['./run.sh:/r:ro']}\n"
                              "configs: {motd: {external: true}}\n"
                              "secrets: {db: {external: true}}\n",
                          .inputs = inputs};
  backup.stacks["job"] = {.source = "services: {a: {image: busybox}}\n", .inputs = StackInputs()};
  return backup;
}

std::vector<std::string> names_of(const core::Result<std::vector<RestoreStep>>& steps) {
  std::vector<std::string> names;
  if (!steps) return {steps.error().context};
  for (const RestoreStep& step : *steps) names.push_back(step.what);
  return names;
}

TEST(RestoreTest, WhatAStackUsesIsThereBeforeIt) {
  EXPECT_THAT(names_of(restore_steps(some_backup(), {})),
              ElementsAre("settings", "config motd", "config unused", "secret db", "secret other",
                          "stack job", "stack web"));
}

TEST(RestoreTest, CertificatesComeBeforeTheirStacksAndHttpsComesLast) {
  container::Backup backup;
  backup.https = container::HttpsSettings{.is_enabled = true};
  backup.secrets = {
      {"clouduler-acme.a.test", "a"}, {"clouduler-acme.b.test", "b"}, {"clouduler-cert.own", "c"}};
  backup.stacks["web"] = {.source = "services: {a: {image: x, x-clouduler: {domain: a.test}}}\n",
                          .inputs = StackInputs()};
  EXPECT_EQ(names_of(restore_steps(backup, {})).back(), "settings of HTTPS");
  const auto steps = restore_steps(backup, {"web"});
  ASSERT_THAT(names_of(steps), ElementsAre("secret clouduler-acme.a.test",
                                           "secret clouduler-cert.own", "stack web"));
  EXPECT_TRUE(steps->at(0).keeps_present);
  EXPECT_FALSE(steps->at(1).keeps_present);
}

TEST(RestoreTest, AScaledStackIsRestoredWithItsReplicas) {
  container::Backup backup = some_backup();
  EXPECT_FALSE(core::json_of(restore_steps(backup, {"job"})->back().deploy).contains("replicas"));
  backup.stacks["job"].inputs->replicas = {{"a", 4}};
  EXPECT_EQ(core::json_of(restore_steps(backup, {"job"})->back().deploy).at("replicas").dump(),
            R"({"a":4})");
}

TEST(RestoreTest, AStackWithASentImageGetsANoteWithTheRemedy) {
  container::Backup backup = some_backup();
  EXPECT_EQ(restore_steps(backup, {"job"})->back().note, "");
  backup.stacks["job"].inputs->variables["CLOUDULER_IMAGE_IDS"] = "a=sha256:1\n";
  EXPECT_THAT(describe(*restore_steps(backup, {"job"})), HasSubstr("clouduler stack deploy job"));
}

TEST(RestoreTest, AStackByItselfBringsOnlyWhatItUses) {
  EXPECT_THAT(names_of(restore_steps(some_backup(), {"web"})),
              ElementsAre("config motd", "secret db", "stack web"));
  EXPECT_THAT(names_of(restore_steps(some_backup(), {"job"})), ElementsAre("stack job"));
  EXPECT_THAT(names_of(restore_steps(some_backup(), {"nop"})),
              ElementsAre("the backup has no stack 'nop'"));
}

TEST(RestoreTest, AStackIsDeployedAsItWas) {
  const auto steps = restore_steps(some_backup(), {"web"});
  ASSERT_TRUE(steps);
  EXPECT_EQ(steps->back().target, "/v1/stacks/web");
  EXPECT_EQ(core::json_of(steps->back().deploy)["variables"].dump(),
            R"({"CLOUDULER_VOLUMES":"","COMPOSE_PROJECT_NAME":"","TAG":"1"})");
  EXPECT_EQ(core::json_of(steps->back().deploy)["files"].dump(),
            R"({"run.sh":{"base64":"eA==","executable":true}})");
}

TEST(RestoreTest, AStackThatWasNotKeptWholeIsNotRestoredInPart) {
  container::Backup backup = some_backup();
  backup.stacks["job"].inputs.reset();
  EXPECT_THAT(names_of(restore_steps(backup, {})).front(), HasSubstr("stacks/job/compose.yaml"));
  EXPECT_EQ(names_of(restore_steps(backup, {"web"})).size(), 3u);
}

TEST(RestoreTest, VolumeRecordsComeBeforeTheStacksAndStopsAreSent) {
  container::Backup backup = some_backup();
  backup.volumes.rows[{"web_data", "a"}] = {.storage = {"", "web_data"}, .stack = "web"};
  backup.stacks["web"].state = {
      .is_stopped = true, .follows_sources = true, .has_compose_defaults = true};
  const auto steps = restore_steps(backup, {"web"});
  EXPECT_THAT(names_of(steps),
              ElementsAre("config motd", "secret db", "the record of volumes", "stack web"));
  EXPECT_EQ(core::json_of(steps->back().deploy).at("stopped"), true);
  EXPECT_EQ(core::json_of(steps->back().deploy).at("follows_sources"), true);
  EXPECT_EQ(core::json_of(steps->back().deploy).at("compose_defaults"), true);

  const auto others = restore_steps(backup, {"job"});
  EXPECT_THAT(names_of(others), ElementsAre("stack job"));
  EXPECT_FALSE(core::json_of(others->back().deploy).contains("stopped"));
  EXPECT_EQ(core::json_of(others->back().deploy).at("stop_if_volumes_missing"), true);
  EXPECT_EQ(core::json_of(others->back().deploy).at("follows_sources"), false);
  EXPECT_EQ(core::json_of(others->back().deploy).at("compose_defaults"), false);
}

/// Stack `app` joins the network of stack `proxy`, and no stack uses the standalone network.
container::Backup backup_with_shared_network() {
  container::Backup backup;
  backup.network = {.is_enabled = true, .floating_ip = container::make_ipv4(192, 0, 2, 9)};
  backup.networks = {{"edge", {.is_internal = true}}, {"spare", {.is_standalone = true}}};
  for (const char* name : {"app", "local", "proxy"}) {
    backup.stacks[name] = {.source = "services: {a: {image: busybox}}\n", .inputs = StackInputs()};
  }
  backup.stacks["app"].network =
      container::StackNetworkBackup{{"app_default"}, {"edge"}, {"80/tcp"}};
  backup.stacks["proxy"].network = container::StackNetworkBackup{{"edge"}, {}, {}};
  return backup;
}

TEST(RestoreTest, NetworksAndIngressPortsComeBeforeTheStacksThatDependOnThem) {
  EXPECT_THAT(names_of(restore_steps(backup_with_shared_network(), {})),
              ElementsAre("settings of the network", "settings", "network spare", "stack proxy",
                          "stack app", "stack local"));
}

TEST(RestoreTest, ANetworkThatNoRestoredStackCreatesBecomesStandalone) {
  const auto steps = restore_steps(backup_with_shared_network(), {"app"});
  ASSERT_THAT(names_of(steps), ElementsAre("network edge", "stack app"));
  EXPECT_EQ(steps->front().target, "/v1/networks/edge");
  EXPECT_EQ(steps->front().body.dump(), R"({"internal":true})");
}

TEST(RestoreTest, StacksThatJoinEachOthersNetworksAreRestored) {
  container::Backup backup = backup_with_shared_network();
  backup.networks["app_default"] = {};
  backup.stacks["proxy"].network->joins = {"app_default"};
  EXPECT_THAT(names_of(restore_steps(backup, {"app", "proxy"})),
              ElementsAre("network edge", "stack app", "stack proxy"));
}

TEST(RestoreTest, AStackKeepsItsKindOfNetworkAndItsPortModes) {
  const auto body = [](const container::Backup& backup, const std::string& stack) {
    return core::json_of(restore_steps(backup, {stack})->back().deploy);
  };
  EXPECT_EQ(body(some_backup(), "job")["cluster_network"], false);
  EXPECT_EQ(body(backup_with_shared_network(), "local")["cluster_network"], false);
  EXPECT_EQ(body(backup_with_shared_network(), "app")["cluster_network"], true);
  EXPECT_EQ(body(backup_with_shared_network(), "app")["ingress_ports"].dump(), R"(["80/tcp"])");
  EXPECT_EQ(body(backup_with_shared_network(), "proxy")["ingress_ports"].dump(), "[]");
}

TEST(RestoreTest, TheFloatingIpIsNotSent) {
  const RestoreStep step = restore_steps(backup_with_shared_network(), {})->front();
  EXPECT_EQ(step.body.at("enabled"), true);
  EXPECT_FALSE(step.body.contains("floating_ip"));
  EXPECT_EQ(step.floating_ip, "192.0.2.9");
}

TEST(RestoreTest, OnlyWhatChangesIsTold) {
  std::vector<RestoreStep> steps(3);
  steps[0].what = "config motd";
  steps[0].change = "none";
  EXPECT_FALSE(changes_anything({steps[0]}));
  steps[1].what = "secret db";
  steps[1].change = "new";
  steps[2].what = "settings";
  steps[2].change = "changed";
  steps[2].difference = "  node_timeout: 30s -> 20s\n";
  EXPECT_EQ(describe(steps),
            "new: secret db\n"
            "changed: settings\n"
            "  node_timeout: 30s -> 20s\n"
            "items that already match the backup: 1\n");
  EXPECT_TRUE(changes_anything(steps));
}

}  // namespace
}  // namespace drivers
