#include "containers/model/compose/compose_defaults.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "containers/model/compose/project/project_paths.h"

namespace container::compose {
namespace {
namespace compose_defaults_test {

using testing::ElementsAre;
using testing::HasSubstr;

core::Result<NearbyFile> project_file(const std::string& name) {
  if (name == config_mode_upload_name("key")) return NearbyFile{"600 70 71", false};
  if (name == config_mode_upload_name("plain")) return NearbyFile{"not a mode", false};
  if (name == "key" || name == "plain" || name == "run.sh") {
    return NearbyFile{"text", name == "run.sh"};
  }
  return core::fail(core::Errc::not_found, "there is no such file");
}

Words permissions_of(const ParsedStack& parsed) {
  Words all;
  for (const FileUse& use : parsed.spec.services.at("web").files) {
    all.push_back(fmt::format("{} {:o} {} {}", use.target, use.mode, use.uid, use.gid));
  }
  return all;
}

TEST(ComposeDefaultsTest, AFileKeepsItsPermissionsUnlessTheServiceSetsThem) {
  ParsedStack parsed = parse_compose(R"(
services:
  web:
    image: a
    configs: [plain, script, inline]
    secrets: [key, {source: key, target: open, mode: 0444}]
configs: {plain: {file: plain}, script: {file: ./run.sh}, inline: {content: a}}
secrets: {key: {file: key}}
)",
                                     {}, project_file);
  ASSERT_FALSE(parsed.has_errors());
  EXPECT_THAT(permissions_of(parsed), testing::Each(testing::EndsWith(" 444 0 0")));
  apply_compose_defaults(project_file, parsed);
  EXPECT_THAT(permissions_of(parsed),
              ElementsAre("/plain 644 0 0", "/script 755 0 0", "/inline 444 0 0",
                          "/run/secrets/key 600 70 71", "/run/secrets/open 444 0 0"));
}

TEST(ComposeDefaultsTest, AVariableWithoutAnyValueIsUnset) {
  ParsedStack parsed = parse_compose("services: {web: {image: a, environment: [GIVEN, ABSENT]}}",
                                     {{"GIVEN", "1"}}, project_file);
  EXPECT_EQ(parsed.spec.services.at("web").engine.unset_variables, Words());
  apply_compose_defaults(project_file, parsed);
  EXPECT_EQ(parsed.spec.services.at("web").engine.unset_variables, Words{"ABSENT"});
}

/// The warnings of that kind about a service with these keys, which has a peer.
Words warnings_for(AppliesTo applies_to, const std::string& keys, const std::string& top = "") {
  const std::string text = top + "\nservices: {peer: {image: a}, web: {image: a, " + keys + "}}";
  Words texts;
  for (const Message& message : parse_compose(text, {}, project_file).messages) {
    EXPECT_EQ(message.severity, Severity::warning) << message.text;
    if (message.applies_to == applies_to) texts.push_back(message.text);
  }
  return texts;
}

TEST(ComposeExceptionsTest, OnlyReplicasThatComposeCouldRunAndOthersCanResolveWarnOfTheVirtualIp) {
  constexpr auto kKind = AppliesTo::cluster_network;
  EXPECT_THAT(warnings_for(kKind, "scale: 2"), ElementsAre(HasSubstr("tasks.web")));
  for (const char* keys : {"scale: 1", "scale: 2, ports: ['80:80']", "scale: 2, network_mode: none",
                           "deploy: {replicas: 2, endpoint_mode: vip}"}) {
    EXPECT_EQ(warnings_for(kKind, keys), Words()) << keys;
  }
  EXPECT_EQ(warnings_for(kKind, "scale: 2, networks: [own]", "networks: {own: {}}"), Words());
  EXPECT_EQ(warnings_for(kKind, "scale: 2", "x-clouduler: {swarm: true}"), Words());
}

TEST(ComposeExceptionsTest, AServiceThatUsesItsHostWarnsUnlessItsNodeIsChosen) {
  constexpr auto kKind = AppliesTo::several_nodes;
  const std::string path = "volumes: ['/srv:/srv:ro']";
  EXPECT_THAT(warnings_for(AppliesTo::unplaced_paths, path), ElementsAre(HasSubstr("any node")));
  EXPECT_EQ(warnings_for(AppliesTo::unplaced_paths, path + ", deploy: {mode: global}"), Words());
  for (const std::string keys :
       {"volumes: ['/var/run/docker.sock:/s']", "network_mode: host", "ports: ['127.0.0.1:80:80']",
        "ports: ['80']", "devices: [/dev/fuse]", "extra_hosts: ['h:host-gateway']"}) {
    EXPECT_THAT(warnings_for(kKind, keys), ElementsAre(HasSubstr("can be any node"))) << keys;
    for (const char* deploy : {"{mode: global}", "{placement: {constraints: [node.name == a]}}"}) {
      EXPECT_EQ(warnings_for(kKind, keys + ", deploy: " + deploy), Words()) << keys;
    }
  }
  EXPECT_EQ(warnings_for(kKind, "ports: ['80:80'], volumes: ['/etc/localtime:/t:ro']"), Words());
}

}  // namespace compose_defaults_test
}  // namespace
}  // namespace container::compose
