#include <gmock/gmock.h>

#include "base/core/encoding/codec.h"
#include "containers/model/secret/volume_options.h"
#include "tests/containers/service/api/api_fixture.h"

namespace drivers {
namespace {
namespace docker_options_test {

using container::Mount;
using core::HttpMethod;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kFormerlyIgnored = R"(
services:
  web:
    image: nginx
    cpu_quota: 50000
    memswap_limit: 1g
    healthcheck: {start_interval: 1s}
    volumes: ["/:/host:ro,rslave", "scratch:/scratch"]
volumes:
  scratch: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,uid=7"}}
)";

constexpr const char* kSubpaths = R"(
services:
  one: {image: nginx, volumes: [{type: volume, source: data, target: /d, volume: {subpath: a}}]}
  two: {image: nginx, volumes: [{type: volume, source: data, target: /d, volume: {subpath: b}}]}
volumes: {data: }
)";

constexpr const char* kShare = R"(
services: {web: {image: nginx, volumes: ["share:/share", "more:/more"]}}
volumes:
  share: {driver_opts: {type: cifs, device: //nas/share, o: "password=${PASSWORD}"}}
  more: {driver: plugin}
)";

class DockerOptionsTest : public ContainerApiTest {
 protected:
  DockerOptionsTest() {
    upgrade_nodes();
    service.world.apply(container::SetFormatLevel{.level = 9});
    service.digests["nginx"] = "sha256:1";
  }

  void raise_level() {
    service.world.apply(container::SetFormatLevel{.level = container::kNewestFormat});
  }

  /// Returns the status and the response.
  std::string deploy(const std::string& compose, ApiJson body = ApiJson::object()) {
    body["compose"] = compose;
    const auto response = call(HttpMethod::put, "/v1/stacks/shop", body.dump());
    return std::to_string(response.status) + " " + json_of(response).dump();
  }

  container::StackSpec spec() { return service.view()->stacks.at("shop").spec; }
  Mount mount_of(const std::string& name) { return spec().services.at(name).mounts.back(); }
};

TEST_F(DockerOptionsTest, FormerlyIgnoredKeysApplyOnlyAfterTheOptIn) {
  EXPECT_THAT(deploy(kFormerlyIgnored),
              HasSubstr("cpu_quota, memswap_limit, healthcheck.start_interval, rslave at /host"));
  const container::StackSpec old = spec();
  EXPECT_EQ(old.services.at("web").engine, container::EngineOptions());
  EXPECT_EQ(mount_of("web").tmpfs_bytes, 1U << 20U);
  EXPECT_THAT(old.volumes, testing::IsEmpty());

  raise_level();
  EXPECT_THAT(deploy(kFormerlyIgnored), HasSubstr("each container gets its own tmpfs"));
  EXPECT_EQ(spec(), old);

  EXPECT_THAT(deploy(kFormerlyIgnored, {{"compose_defaults", true}}), Not(HasSubstr("ignored")));
  EXPECT_EQ(spec().services.at("web").engine.cpu_quota_us, 50'000);
  EXPECT_EQ(spec().services.at("web").mounts.front().propagation, "rslave");
  EXPECT_EQ(spec().volumes.at("scratch").driver, "local");
}

TEST_F(DockerOptionsTest, NewMountsNeedLevelTen) {
  for (const char* compose :
       {kSubpaths, kShare, "services: {web: {image: nginx, tmpfs: '/run:exec'}}",
        "services: {a: {image: nginx, volumes: [/a]}, b: {image: nginx, volumes_from: [a]}}"}) {
    EXPECT_THAT(deploy(compose), testing::StartsWith("200"));  // Only a real node checks the level.
    container::DeployStack command;
    command.spec = spec();
    EXPECT_EQ(format_of(command), 10U) << compose;
  }
}

TEST_F(DockerOptionsTest, DriverOptionsAreStoredEncryptedAndWarnedOfOnce) {
  raise_level();
  const std::string response = deploy(kShare, {{"variables", {{"PASSWORD", "hunter2"}}}});
  EXPECT_THAT(response, HasSubstr("do not fail over: shop_more, shop_share;"));
  EXPECT_EQ(response.find("cannot be fenced"), response.rfind("cannot be fenced"));
  EXPECT_THAT(
      response + get("/v1/stacks/shop").dump() + core::encoded(service.view()->stacks.at("shop")),
      Not(HasSubstr("hunter2")));

  const container::SecretBox secrets(kSealingKey);
  const auto options = volume_options_of(secrets, "shop_share", spec().volumes.at("share"));
  EXPECT_EQ(options.value().at("o"), "password=hunter2");
}

TEST_F(DockerOptionsTest, AnErrorOfDockerLosesTheValuesOfTheOptions) {
  raise_level();
  deploy(kShare, {{"variables", {{"PASSWORD", "hunter2"}}}});
  EXPECT_EQ(hide_volume_options(container::SecretBox(kSealingKey), "shop", spec(),
                                spec().services.at("web"), "data: ip=1,pass=hunter2: refused"),
            "data: ip=1,pass=***: refused");
}

TEST_F(DockerOptionsTest, AGlobalServiceKeepsItsOwnTmpfs) {
  raise_level();
  EXPECT_THAT(deploy("services: {web: {image: nginx, deploy: {mode: global}, volumes: ['t:/t']}}\n"
                     "volumes: {t: {driver_opts: {type: tmpfs, device: tmpfs}}}"),
              testing::StartsWith("200"));
  EXPECT_EQ(mount_of("web").kind, container::MountKind::tmpfs);
}

TEST_F(DockerOptionsTest, ASubpathOnTheDefaultDriveIsPartOfItsVolume) {
  raise_level();
  EXPECT_THAT(deploy(kSubpaths, {{"variables", {{"CLOUDULER_VOLUMES", "shared/shop"}}}}),
              testing::StartsWith("200"));
  EXPECT_EQ(mount_of("one").path, "shop/data");
  EXPECT_EQ(mount_of("one").subpath, "a");
  run("shop.one.1", 1);
  run("shop.two.1", 1);
  EXPECT_EQ(service.world.row("shop.two.1").claims.back().path, "shop/data/b");
}

TEST_F(DockerOptionsTest, ASubpathThatWasAVolumeOfItsOwnStaysOne) {
  const ApiJson body{{"variables", {{"CLOUDULER_VOLUMES", "shared/shop"}}}};
  deploy(kSubpaths, body);
  EXPECT_EQ(mount_of("one").path, "shop/data/a");
  const container::StackSpec old = spec();
  raise_level();
  EXPECT_THAT(deploy(kSubpaths, body), testing::StartsWith("200"));
  EXPECT_EQ(spec(), old);
}

}  // namespace docker_options_test
}  // namespace
}  // namespace drivers
