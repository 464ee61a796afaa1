#include "containers/cli/daemon/node_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/state/format.h"

namespace app {
namespace {

using testing::HasSubstr;

std::string refusal(const std::string& text) {
  const auto config = parse_node_config(text, "dir/c.yaml");
  if (config) return "accepted";
  EXPECT_EQ(config.error().code, core::Errc::invalid);
  EXPECT_EQ(config.error().context.find('\n'), std::string::npos);
  return config.error().context;
}

TEST(NodeConfigTest, EveryKeyIsRead) {
  const auto config = parse_node_config(R"(
node:   { name: a, address: 10.0.0.1:8421, data_dir: ./data, role: learner, labels: { zone: a } }
api:    { listen: 0.0.0.0:8420, tls_cert: cert.pem, tls_key: /k/key.pem, loopback: token }
docker: { socket: /run/docker.sock }
fence:  { watchdog: /dev/watchdog }
drives:
  fast:   { path: /srv/fast }
  shared: { path: mnt/shared/, replicated: true, fence_command: [/bin/shut-out, nfs1] }
)",
                                        "/etc/c/clouduler.yaml");
  ASSERT_TRUE(config.has_value()) << config.error().context;
  const NodeConfig expected{
      .name = "a",
      .address = {"10.0.0.1", 8421},
      .data_dir = "/etc/c/data",
      .role = container::NodeRole::learner,
      .labels = {{"zone", "a"}},
      .api_listen = {"0.0.0.0", 8420},
      .api_certificate = "/etc/c/cert.pem",
      .api_key = "/k/key.pem",
      .loopback = LoopbackAccess::token,
      .docker_socket = "/run/docker.sock",
      .watchdog = "/dev/watchdog",
      .drives = {{"fast", {"/srv/fast", false, {}}},
                 {"shared", {"/etc/c/mnt/shared", true, {"/bin/shut-out", "nfs1"}}}}};
  EXPECT_EQ(*config, expected);
}

TEST(NodeConfigTest, TheFailoverBlockHasTheRulesOfTheSettings) {
  const auto with = [](const std::string& keys) {
    return "node: {name: a}\nfailover: {" + keys + "}";
  };
  EXPECT_THAT(refusal(with("fence_timeout: 30s")),
              HasSubstr("must be shorter than failover.node_timeout (30s)"));
  EXPECT_THAT(refusal(with("probe_interval: 15s")),
              HasSubstr("must be shorter than failover.fence_timeout"));
  EXPECT_THAT(refusal(with("stop_grace: 11m")), HasSubstr("from 1ms to 10m"));
  EXPECT_THAT(refusal(with("stop_grace: 0s")), HasSubstr("from 1ms to 10m"));
  EXPECT_THAT(refusal(with("node_timeout: 30")), HasSubstr("c.yaml:2: failover.node_timeout: "));
  EXPECT_THAT(refusal(with("node_timout: 30s")), HasSubstr("unknown key"));
}

TEST(NodeConfigTest, OnlyTheFailoverKeysOfTheFileAreComparedWithTheCluster) {
  const NodeConfig config =
      parse_node_config("node: {name: a}\nfailover: {node_timeout: 1m, stop_grace: 30s}", "c.yaml")
          .value();
  container::State state;
  state.cluster.format_level = container::kNewestFormat;
  state.settings = config.failover.value();
  EXPECT_TRUE(state.settings.is_stop_grace_set);
  state.settings.probe_interval_ms = 1'000;
  EXPECT_EQ(find_failover_difference(config, state), std::nullopt);
  state.settings = {};
  EXPECT_THAT(
      find_failover_difference(config, state).value_or(""),
      HasSubstr("`clouduler settings set failover.node_timeout=1m failover.stop_grace=30s`"));
}

TEST(NodeConfigTest, ANameIsEnough) {
  const auto config = parse_node_config("node: {name: a}", "clouduler.yaml");
  ASSERT_TRUE(config.has_value()) << config.error().context;
  EXPECT_EQ(config->address.text(), "127.0.0.1:8421");
  EXPECT_EQ(config->api_listen.text(), "127.0.0.1:8420");
  EXPECT_EQ(config->data_dir, "data");
  EXPECT_EQ(config->docker_socket, "/var/run/docker.sock");
  EXPECT_EQ(config->role, std::nullopt);
}

TEST(NodeConfigTest, WhatIsWrongIsNamedWithFileLineValueAndRule) {
  EXPECT_EQ(refusal("node:\n  name: a\n  role: boss\n"),
            "dir/c.yaml:3: node.role: \"boss\" must be voter or learner");
  EXPECT_THAT(refusal("node:\n  name: a\n  adress: 1.2.3.4:5\n"),
              AllOf(HasSubstr("dir/c.yaml:3: "), HasSubstr("adress"), HasSubstr("address")));
  EXPECT_THAT(refusal("node: {name: a, address: '10.0.0.1'}"),
              AllOf(HasSubstr("c.yaml:1: node.address"), HasSubstr("ADDRESS:PORT")));
  EXPECT_THAT(refusal("node: {name: a, address: '10.0.0.1:0'}"), HasSubstr("must not be 0"));
  EXPECT_THAT(refusal("node: {name: 'a b'}"), HasSubstr("node.name"));
  EXPECT_THAT(refusal("node: {}"), HasSubstr("node.name is missing"));
  EXPECT_THAT(refusal("node: {name: a}\ndrives:\n  d: {replicated: true}"),
              AllOf(HasSubstr("c.yaml:3"), HasSubstr("needs a path")));
  EXPECT_THAT(refusal("node: {name: a\n"), HasSubstr("dir/c.yaml:"));
}

TEST(NodeConfigTest, ACertificateThatWouldProtectNothingIsRefused) {
  const std::string node = "node: {name: a}\n";
  EXPECT_THAT(refusal(node + "api: {listen: '0.0.0.0:8420', tls_cert: a}"),
              AllOf(HasSubstr("c.yaml:2: api: "), HasSubstr("tls_cert and tls_key")));
  EXPECT_THAT(refusal(node + "api: {tls_cert: a, tls_key: b}"),
              HasSubstr("TLS is not used on a loopback address"));
  EXPECT_EQ(refusal(node + "api: {loopback: closed}"),
            "dir/c.yaml:2: api.loopback: \"closed\" must be docker-users, open or token");
}

TEST(NodeConfigTest, DrivesThatOverlapAreRefused) {
  EXPECT_THAT(refusal("node: {name: a}\ndrives: {x: {path: /srv, fence_command: [/bin/true]}}"),
              HasSubstr("fence_command applies only to replicated drives"));
  EXPECT_THAT(refusal("node: {name: a}\ndrives: {x: {path: /srv, replicated: true, "
                      "fence_command: [shut-out]}}"),
              HasSubstr("the absolute path of a program"));
  EXPECT_THAT(refusal("node: {name: a}\ndrives: {x: {path: /srv}, y: {path: /srv/y}}"),
              AllOf(HasSubstr("drives.y.path"), HasSubstr("must not overlap")));
  EXPECT_EQ(refusal("node: {name: a}\ndrives: {x: {path: /srv}, y: {path: /srvy}}"), "accepted");
}

}  // namespace
}  // namespace app
