#include <gmock/gmock.h>

#include "containers/cli/daemon/node_config.h"
#include "containers/cli/images/local_docker.h"

namespace app {
namespace {

using testing::ElementsAre;

TEST(BuildArgumentsTest, EveryValueIsOneArgumentAndTheDockerfileIsInTheContext) {
  const container::compose::BuildSpec build{.context = "-web",
                                            .dockerfile = "prod/Dockerfile",
                                            .args = {{"A", "$(x) y"}},
                                            .target = "last",
                                            .platform = "linux/arm64",
                                            .no_cache = true};
  EXPECT_THAT(
      build_arguments(build, "shop-web", "/p", "/home/ann"),
      ElementsAre("build", "--tag=shop-web", "--file=/p/-web/prod/Dockerfile", "--target=last",
                  "--platform=linux/arm64", "--no-cache", "--build-arg=A=$(x) y", "--", "/p/-web"));
}

TEST(BuildArgumentsTest, AContextMayBeAUrlOrStartInTheHomeDirectory) {
  EXPECT_EQ(build_arguments({.context = "~/web"}, "t", "/p", "/home/ann").back(), "/home/ann/web");
  EXPECT_EQ(build_arguments({.context = "https://h/r.git"}, "t", "/p", "").back(),
            "https://h/r.git");
}

TEST(ImageCleanupConfigTest, TheThresholdIsAPercentageOrOff) {
  const auto parse = [](const std::string& images) {
    return parse_node_config("node: {name: a}\nimages: {" + images + "}\n", "c.yaml");
  };
  EXPECT_EQ(parse("").value().image_cleanup.threshold_percent, 85U);
  EXPECT_EQ(parse("cleanup_threshold: 70%, cleanup_min_age: 2m").value().image_cleanup,
            (container::CleanupPolicy{70, 120'000}));
  EXPECT_FALSE(parse("cleanup_threshold: off").value().image_cleanup.threshold_percent);
  for (const char* bad :
       {"cleanup_threshold: 100%", "cleanup_threshold: 0.8", "cleanup_min_age: 0s"}) {
    EXPECT_THAT(parse(bad).error().context, testing::StartsWith("c.yaml:2: images.cleanup_"));
  }
}

}  // namespace
}  // namespace app
