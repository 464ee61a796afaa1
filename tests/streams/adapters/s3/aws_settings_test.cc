#include "streams/adapters/s3/aws_settings.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <map>

namespace adapters::s3::aws_settings_test {
namespace {

using Texts = std::map<std::string, std::string>;

LookUp look_up_in(const Texts& texts) {
  return [texts](const std::string& name) -> std::optional<std::string> {
    const auto found = texts.find(name);
    if (found == texts.end()) return {};
    return found->second;
  };
}

AwsSettings settings(Texts environment, const std::string& profile = "") {
  const Texts files{{"/h/.aws/config",
                     "[default]\nregion = eu-west-1\ns3 =\n  region = nested\n"
                     "[profile other]\nregion=us-west-2\nendpoint_url=https://e\n"}};
  environment["HOME"] = "/h";
  return settings_of(look_up_in(environment),
                     Profile(profile, look_up_in(environment), look_up_in(files)))
      .value();
}

TEST(AwsSettingsTest, VariablesComeFirst) {
  EXPECT_EQ(settings({{"AWS_REGION", "r"}, {"AWS_CA_BUNDLE", "/ca.pem"}}),
            (AwsSettings{{}, "r", "", "/ca.pem"}));
}

TEST(AwsSettingsTest, ThenTheProfileOfTheSharedFiles) {
  EXPECT_EQ(settings({}), (AwsSettings{{}, "eu-west-1", "", ""}));
  EXPECT_EQ(settings({{"AWS_PROFILE", "other"}}), (AwsSettings{{}, "us-west-2", "https://e", ""}));
}

TEST(AwsSettingsTest, TheProfileOfAUrlComesBeforeVariables) {
  EXPECT_EQ(settings({{"AWS_REGION", "r"}, {"AWS_ENDPOINT_URL", "https://x"}}, "other"),
            (AwsSettings{{}, "us-west-2", "https://e", ""}));
}

TEST(AwsSettingsTest, TestProgramsRunWithInstanceMetadataDisabled) {
  EXPECT_STREQ(std::getenv("AWS_EC2_METADATA_DISABLED"), "true");
  EXPECT_EQ(std::getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), nullptr);
  EXPECT_EQ(std::getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI"), nullptr);
}

}  // namespace
}  // namespace adapters::s3::aws_settings_test
