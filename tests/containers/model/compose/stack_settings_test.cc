#include "containers/model/compose/stack_settings.h"

#include <gtest/gtest.h>

#include "containers/model/compose/compose.h"

namespace container::compose {
namespace {

TEST(StackSettingsTest, TheEncodingIsThatOfEarlierReleases) {
  const StackSettings settings{
      "shared/shop", {"a.yaml", "b.yaml"}, {"prod.env"}, true, {{"web", "sha256:1"}}};
  Texts variables{{"TAG", "1"}};
  encode_settings(settings, variables);
  EXPECT_EQ(variables, (Texts{{"CLOUDULER_COMPOSE_ENV_FILES", "prod.env\n"},
                              {"CLOUDULER_COMPOSE_OVERRIDES", "a.yaml\nb.yaml\n"},
                              {"CLOUDULER_IMAGE_IDS", "web=sha256:1\n"},
                              {"CLOUDULER_SWARM", "true"},
                              {"CLOUDULER_VOLUMES", "shared/shop"},
                              {"TAG", "1"}}));
  EXPECT_EQ(decode_settings(variables), settings);
  encode_settings({}, variables);
  EXPECT_EQ(variables, (Texts{{"TAG", "1"}}));
}

TEST(StackSettingsTest, AnUnchangedSettingKeepsItsText) {
  const Texts given{{"CLOUDULER_COMPOSE_OVERRIDES", "a.yaml"},
                    {"CLOUDULER_SWARM", "0"},
                    {"CLOUDULER_VOLUMES", ""}};
  Texts variables = given;
  encode_settings(decode_settings(given), variables);
  EXPECT_EQ(variables, given);
}

TEST(StackSettingsTest, AnEnvFileSetsVolumesAndSwarmButSelectsNoFiles) {
  const ParsedStack parsed = parse_compose("services: {a: {image: x}}", {}, [](const std::string&) {
    return NearbyFile{
        "CLOUDULER_VOLUMES=d/x\nCLOUDULER_SWARM=true\nCLOUDULER_COMPOSE_OVERRIDES=b\n"
        "CLOUDULER_COMPOSE_ENV_FILES=c\nCLOUDULER_IMAGE_IDS=a=1\n"};
  });
  ASSERT_FALSE(parsed.has_errors());
  EXPECT_EQ(parsed.variables, (Texts{{"CLOUDULER_SWARM", "true"}, {"CLOUDULER_VOLUMES", "d/x"}}));
  EXPECT_TRUE(parsed.spec.services.at("a").replaces_unhealthy);
}

}  // namespace
}  // namespace container::compose
