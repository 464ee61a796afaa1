#include "containers/adapters/docker/docker_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <nlohmann/json.hpp>

#include "containers/adapters/docker/docker_events.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/registry_login.h"

namespace adapters {
namespace {

using ports::ContainerConfig;
using ports::ContainerSeen;
using Health = ContainerSeen::Health;
using Json = nlohmann::json;
using namespace std::chrono_literals;

TEST(DockerJsonTest, WhatTheListSaysInWordsIsRead) {
  EXPECT_EQ(health_in("Up 3 seconds (healthy)"), Health::healthy);
  EXPECT_EQ(health_in("Up 3 seconds (unhealthy)"), Health::unhealthy);
  EXPECT_EQ(health_in("Up Less than a second (health: starting)"), Health::starting);
  EXPECT_EQ(health_in("Up 2 hours"), Health::none);
  EXPECT_EQ(exit_code_in("Exited (137) 2 seconds ago"), 137);
  EXPECT_EQ(exit_code_in("Exited (0) About an hour ago"), 0);
  EXPECT_EQ(exit_code_in("Up 2 hours"), 0);
}

TEST(DockerJsonTest, AnUnsetVariableIsSentWithoutAValue) {
  ContainerConfig config;
  config.environment = {{"GIVEN", "1"}};
  config.options.unset_variables = {"GIVEN", "UNSET"};
  EXPECT_EQ(Json::parse(create_body(config))["Env"], Json::array({"GIVEN=1", "UNSET"}));
}

TEST(DockerJsonTest, TheStopTimeoutIsRoundedUpToSeconds) {
  ContainerConfig config;
  EXPECT_FALSE(Json::parse(create_body(config)).contains("StopTimeout"));
  config.stop_timeout = 1500ms;
  EXPECT_EQ(Json::parse(create_body(config))["StopTimeout"], 2);
}

TEST(DockerJsonTest, AListIsReadAndAnythingElseIsAnError) {
  const auto all = containers_of(
      R"([{"Id":"1f","Names":["/web"],"Labels":{"a":"b"},"State":"exited","Status":"Exited (3) now"},
          {"Id":"2f","Names":null,"Labels":null,"State":"removing","Status":"Removal In Progress"}])",
      0);
  ASSERT_TRUE(all) << all.error().context;
  ASSERT_EQ(all->size(), 2u);
  EXPECT_EQ(all->at(0).name, "web");
  EXPECT_EQ(all->at(0).labels, (std::map<std::string, std::string>{{"a", "b"}}));
  EXPECT_EQ(all->at(0).exit_code, 3);
  EXPECT_EQ(all->at(1).state, ContainerSeen::State::removing);
  for (const char* bad : {"", "{", "[{}]", R"([{"Id":1}])"}) {
    EXPECT_EQ(containers_of(bad, 0).error().code, core::Errc::corrupt) << bad;
  }
}

TEST(DockerJsonTest, TheListTellsHowLongAContainerRanAtLeast) {
  const auto ran_for = [](const std::string& status) {
    const auto all = containers_of(
        R"([{"Id":"1f","Names":["/web"],"State":"x","Created":1000,"Status":")" + status + "\"}]",
        1'000'000 + 7200'000);
    return all.value().at(0).ran_for;
  };
  EXPECT_EQ(ran_for("Up Less than a second"), 0s);
  EXPECT_EQ(ran_for("Up 7 seconds (healthy)"), 7s);
  EXPECT_EQ(ran_for("Up About a minute"), 60s);
  EXPECT_EQ(ran_for("Up About an hour"), 30min);
  EXPECT_EQ(ran_for("Up 2 days"), 48h);
  EXPECT_EQ(ran_for("Exited (1) 9 seconds ago"), 7200s - 11s);
  EXPECT_EQ(ran_for("Exited (1) 3 days ago"), 0s);
  EXPECT_EQ(ran_for("Created"), 0s);
}

// As Docker 20.10 tells them.
TEST(DockerEventsTest, WhoWasToldToStopDidNotEndByItself) {
  const std::string events =
      R"({"Action":"start","Actor":{"ID":"a","Attributes":{}},"timeNano":1}
{"Action":"kill","Actor":{"ID":"a","Attributes":{"signal":"15"}},"timeNano":2}
{"Action":"die","Actor":{"ID":"a","Attributes":{"exitCode":"0"}},"timeNano":3}
{"Action":"kill","Actor":{"ID":"b","Attributes":{"signal":"1"}},"timeNano":4}
{"Action":"die","Actor":{"ID":"b","Attributes":{"exitCode":"0"}},"timeNano":5}
{"Action":"kill","Actor":{"ID":"c","Attributes":{"signal":"15"}},"timeNano":6}
{"Action":"start","Actor":{"ID":"c","Attributes":{}},"timeNano":7}
{"Action":"die","Actor":{"ID":"c","Attributes":{"exitCode":"3"}},"timeNano":8}
)";
  using ports::EndedBy;
  const std::map<std::string, EndedBy> expected{
      {"a", EndedBy::engine}, {"b", EndedBy::itself}, {"c", EndedBy::itself}};
  EXPECT_EQ(endings_in(events, {"a", "b", "c", "d"}), expected);
  EXPECT_TRUE(is_whole_past(events));
  std::string many;
  for (std::size_t i = 0; i < kEventsKept; ++i) many += "{}\n";
  EXPECT_FALSE(is_whole_past(many));
  EXPECT_TRUE(endings_in(many, {"a"}).empty());
}

TEST(DockerEventsTest, AStopWhileDockerStartsIsNotAClientsRequest) {
  const std::string stop = R"({"Action":"kill","Actor":{"ID":"a","Attributes":{"signal":"15"}}}
{"Action":"die","Actor":{"ID":"a"}}
{"Action":"stop","Actor":{"ID":"a"}}
)";
  const std::string other = R"({"Action":"exec_start: true","Actor":{"ID":"b"}}
)";
  EXPECT_EQ(endings_in(stop + other, {"a"}).at("a"), ports::EndedBy::engine);
  EXPECT_EQ(endings_in(other + stop, {"a"}).at("a"), ports::EndedBy::stop_request);
}

TEST(DockerEventsTest, AnExitThatIsListedBeforeItsEventIsNotBlamedOnDocker) {
  const std::string events =
      R"({"Action":"start","Actor":{"ID":"a","Attributes":{}},"timeNano":1}
{"Action":"start","Actor":{"ID":"b","Attributes":{}},"timeNano":2}
{"Action":"kill","Actor":{"ID":"b","Attributes":{"signal":"15"}},"timeNano":3}
)";
  using ports::EndedBy;
  const std::map<std::string, EndedBy> expected{{"a", EndedBy::itself}, {"b", EndedBy::engine}};
  EXPECT_EQ(endings_in(events, {"a", "b", "c"}), expected);
}

TEST(DockerJsonTest, DockerIsTheOneThatRestartsNothing) {
  const Json body = Json::parse(create_body(ContainerConfig{}));
  EXPECT_EQ(body["HostConfig"]["RestartPolicy"]["Name"], "no");
}

TEST(DockerJsonTest, AContainerIsCreatedInItsFirstNetworkAndWithItsMountsAndPorts) {
  ContainerConfig config;
  config.networks = {{"back", {"db"}}, {"front", {}}};
  config.mounts = {{ContainerConfig::Mount::Kind::bind, "/srv", "/data", true, 0},
                   {ContainerConfig::Mount::Kind::volume, "", "/scratch", false, 0},
                   {ContainerConfig::Mount::Kind::tmpfs, "", "/tmp", false, 4096}};
  config.ports = {{"", 0, 80, "tcp"}, {"127.0.0.1", 8080, 80, "tcp"}};
  const Json body = Json::parse(create_body(config));
  const Json& host = body["HostConfig"];
  EXPECT_EQ(host["NetworkMode"], "back");
  EXPECT_EQ(body["NetworkingConfig"]["EndpointsConfig"],
            Json::parse(R"({"back":{"Aliases":["db"]}})"));
  EXPECT_EQ(host["Mounts"], Json::parse(R"([
      {"Type":"bind","Source":"/srv","Target":"/data","ReadOnly":true},
      {"Type":"volume","Target":"/scratch","ReadOnly":false},
      {"Type":"tmpfs","Target":"/tmp","ReadOnly":false,"TmpfsOptions":{"SizeBytes":4096}}])"));
  EXPECT_EQ(host["PortBindings"], Json::parse(R"({"80/tcp":[{"HostIp":"","HostPort":""},
                                                 {"HostIp":"127.0.0.1","HostPort":"8080"}]})"));
}

TEST(DockerJsonTest, MountsHaveTheirSubpathPropagationAndTmpfsOptions) {
  using Kind = ContainerConfig::Mount::Kind;
  ContainerConfig config;
  config.mounts = {
      {.kind = Kind::volume, .source = "v", .target = "/a", .is_uncopied = true, .subpath = "x/y"},
      {.kind = Kind::bind, .source = "/", .target = "/b", .propagation = "rslave"},
      {.kind = Kind::tmpfs,
       .source = "",
       .target = "/c",
       .read_only = true,
       .tmpfs_bytes = 4096,
       .tmpfs_options = "exec,uid=7"}};
  const Json host = Json::parse(create_body(config))["HostConfig"];
  EXPECT_EQ(host["Mounts"], Json::parse(R"([
      {"Type":"volume","Source":"v","Target":"/a","ReadOnly":false,
       "VolumeOptions":{"NoCopy":true,"Subpath":"x/y"}},
      {"Type":"bind","Source":"/","Target":"/b","ReadOnly":false,
       "BindOptions":{"Propagation":"rslave"}}])"));
  EXPECT_EQ(host["Tmpfs"], Json::parse(R"({"/c":"exec,uid=7,size=4096,ro"})"));
}

TEST(DockerJsonTest, DockerMountsSubpathsFromVersion26) {
  const auto has_subpaths = [](const char* version) {
    const Json info{{"ServerVersion", version}, {"NCPU", 1}, {"MemTotal", 1}};
    return facts_of(info.dump()).value().has_subpaths;
  };
  EXPECT_FALSE(has_subpaths("25.0.5"));
  EXPECT_FALSE(has_subpaths("dev"));
  EXPECT_TRUE(has_subpaths("26.1.5+dfsg1"));
}

TEST(DockerJsonTest, AnErrorOmitsTheOptionsOfAFailedMount) {
  const auto reported = [](const char* message) {
    DockerAnswer answer;
    answer.status = 500;
    answer.body = Json{{"message", message}}.dump();
    return docker::error_of(answer).context;
  };
  EXPECT_EQ(reported("mount //nas/a:/b, data: user=u,password=a: b: permission denied"),
            "Docker: mount //nas/a:/b: permission denied");
  EXPECT_EQ(reported("mount //nas/a:/b, data: password=a"), "Docker: mount //nas/a:/b");
}

TEST(DockerJsonTest, OptionsThatNobodyGaveAreLeftToDocker) {
  const Json body = Json::parse(create_body(ContainerConfig{}));
  for (const char* name : {"Ulimits", "Dns", "ShmSize", "PidMode", "Runtime", "OomScoreAdj",
                           "MemorySwappiness", "MaskedPaths", "SecurityOpt"}) {
    EXPECT_FALSE(body["HostConfig"].contains(name)) << name;
  }
  EXPECT_FALSE(body.contains("MacAddress"));
}

TEST(DockerJsonTest, OptionsHaveTheNamesThatDockerKnows) {
  ContainerConfig config;
  config.options.ulimits = {{"nofile", {.soft = 1, .hard = -1}}};
  config.options.devices = {{.source = "/dev/a", .target = "/dev/b", .permissions = "r"}};
  config.options.has_open_system_paths = true;
  config.options.domain_name = "example.com";
  config.options.swappiness = 0;
  const Json body = Json::parse(create_body(config));
  const Json& host = body["HostConfig"];
  EXPECT_EQ(body["Domainname"], "example.com");
  EXPECT_EQ(host["Ulimits"], Json::parse(R"([{"Name":"nofile","Soft":1,"Hard":-1}])"));
  EXPECT_EQ(host["Devices"], Json::parse(R"([{"PathOnHost":"/dev/a","PathInContainer":"/dev/b",
                                              "CgroupPermissions":"r"}])"));
  EXPECT_EQ(host["MaskedPaths"], Json::array());
  EXPECT_EQ(host["MemorySwappiness"], 0);
}

TEST(DockerJsonTest, AnImageIsARepositoryAndATag) {
  EXPECT_EQ(split_image("nginx"), (ImageName{"nginx", "latest"}));
  EXPECT_EQ(split_image("nginx:1"), (ImageName{"nginx", "1"}));
  EXPECT_EQ(split_image("host:5000/a/b"), (ImageName{"host:5000/a/b", "latest"}));
  EXPECT_EQ(split_image("host:5000/a/b:2"), (ImageName{"host:5000/a/b", "2"}));
  EXPECT_EQ(split_image("nginx:1@sha256:ab"), (ImageName{"nginx", "sha256:ab"}));
}

TEST(DockerJsonTest, APullErrorIsReadFromEitherField) {
  EXPECT_EQ(error_in_progress(R"({"errorDetail":{"message":"no such tag"}})"), "no such tag");
  EXPECT_EQ(error_in_progress(R"({"errorDetail":{"code":1},"error":"denied"})"), "denied");
  EXPECT_EQ(error_in_progress(R"({"status":"Downloading"})"), "");
}

TEST(DockerJsonTest, AFixedAddressIsRequestedOnlyInItsOwnNetwork) {
  ContainerConfig config;
  config.networks = {{"a", {}}, {"b", {}}, {"local", {"web"}}};
  config.addresses = {{"a", "10.84.0.17"}, {"b", "10.84.4.17"}};
  EXPECT_EQ(Json::parse(create_body(config))["NetworkingConfig"]["EndpointsConfig"],
            Json::parse(R"({"a": {"Aliases": [], "IPAMConfig": {"IPv4Address": "10.84.0.17"}}})"));
  EXPECT_EQ(Json::parse(connect_body("1f", config, "b"))["EndpointConfig"],
            Json::parse(R"({"Aliases": [], "IPAMConfig": {"IPv4Address": "10.84.4.17"}})"));
  EXPECT_EQ(Json::parse(connect_body("1f", config, "local")),
            Json::parse(R"({"Container": "1f", "EndpointConfig": {"Aliases": ["web"]}})"));
}

TEST(DockerJsonTest, OnlyANetworkWithASubnetConfiguresDockersAddressing) {
  ports::NetworkConfig config;
  EXPECT_FALSE(Json::parse(network_body(config)).contains("IPAM"));
  EXPECT_FALSE(Json::parse(network_body(config)).contains("EnableIPv6"));
  config.addressing = {"10.84.0.0/22", "10.84.0.0/28", "10.84.0.1", "10.84.0.2"};
  Json body = Json::parse(network_body(config));
  EXPECT_EQ(body["EnableIPv6"], false);
  EXPECT_EQ(body["IPAM"]["Config"], Json::parse(R"([{"Subnet": "10.84.0.0/22",
      "IPRange": "10.84.0.0/28", "Gateway": "10.84.0.1",
      "AuxiliaryAddresses": {"router": "10.84.0.2"}}])"));
}

TEST(RegistryLoginTest, TheRegistryIsTheFirstPartThatLooksLikeAHost) {
  EXPECT_EQ(registry_of("nginx"), "docker.io");
  EXPECT_EQ(registry_of("ann/web:1"), "docker.io");
  EXPECT_EQ(registry_of("localhost/web"), "localhost");
  EXPECT_EQ(registry_of("r.example:5000/a/web"), "r.example:5000");
}

TEST(DockerErrorTest, KnownMessagesGetATypedCause) {
  const auto cause = [](const std::string& message) {
    return adapters::docker::error_of(
               {.status = 500, .fields = {}, .body = R"({"message":")" + message + "\"}"})
        .cause;
  };
  EXPECT_EQ(cause("lchown /x: operation not permitted"), core::Cause::ownership_refused);
  EXPECT_EQ(cause("failed to chown /x: operation not supported"), core::Cause::ownership_refused);
  EXPECT_EQ(cause("mkdir /x: operation not permitted"), core::Cause::unspecified);
  EXPECT_EQ(cause("bind source path does not exist: /x"), core::Cause::bind_source_missing);
}

TEST(RegistryLoginTest, OnlyTheImagesOwnRegistryIsToldItsLogin) {
  const std::string config = R"({"auths": {"https://index.docker.io/v1/": {"auth": "YTpi"}}})";
  // {"password":"b","serveraddress":"https://index.docker.io/v1/","username":"a"}
  EXPECT_THAT(registry_login(config, "nginx"), testing::StartsWith("eyJwYXNzd29yZCI6ImIi"));
  EXPECT_EQ(registry_login(config, "r.example/web"), "");
  EXPECT_EQ(registry_login("", "nginx"), "");
  EXPECT_EQ(registry_login(R"({"auths": {"docker.io": {}}})", "nginx"), "");
}

}  // namespace
}  // namespace adapters
