#include "streams/adapters/s3/aws_settings.h"

#include <gtest/gtest.h>

#include <map>

namespace adapters::s3 {
namespace {

using Texts = std::map<std::string, std::string>;

LookUp in(const Texts& texts) {
  return [texts](const std::string& name) -> std::optional<std::string> {
    const auto found = texts.find(name);
    if (found == texts.end()) return {};
    return found->second;
  };
}

std::string refusal(const Texts& environment, const Texts& files) {
  const auto settings = read_aws_settings(in(environment), in(files));
  return settings ? "accepted" : settings.error().context;
}

const Texts kFiles{{"/h/.aws/credentials",
                    "[default]\naws_access_key_id = AK\naws_secret_access_key=SK==\n"
                    "# a comment\n[other]\naws_access_key_id=AK2\naws_secret_access_key=SK2\n"
                    "aws_session_token=T2\n"},
                   {"/h/.aws/config",
                    "[default]\nregion = eu-west-1\ns3 =\n  region = nested\n"
                    "[profile other]\nregion=us-west-2\nendpoint_url=https://e\n"
                    "[profile sso]\nsso_start_url=https://x\n"}};

TEST(AwsSettingsTest, VariablesComeFirst) {
  const Texts environment{{"HOME", "/h"},
                          {"AWS_ACCESS_KEY_ID", "A"},
                          {"AWS_SECRET_ACCESS_KEY", "S"},
                          {"AWS_SESSION_TOKEN", "T"},
                          {"AWS_REGION", "r"},
                          {"AWS_CA_BUNDLE", "/ca.pem"}};
  EXPECT_EQ(*read_aws_settings(in(environment), in(kFiles)),
            (AwsSettings{{"A", "S", "T"}, "r", "", "/ca.pem"}));
}

TEST(AwsSettingsTest, ThenTheProfileOfTheSharedFiles) {
  EXPECT_EQ(*read_aws_settings(in({{"HOME", "/h"}}), in(kFiles)),
            (AwsSettings{{"AK", "SK==", ""}, "eu-west-1", "", ""}));
  EXPECT_EQ(*read_aws_settings(in({{"HOME", "/h"}, {"AWS_PROFILE", "other"}}), in(kFiles)),
            (AwsSettings{{"AK2", "SK2", "T2"}, "us-west-2", "https://e", ""}));
  EXPECT_EQ(
      read_aws_settings(in({{"AWS_SHARED_CREDENTIALS_FILE", "/h/.aws/credentials"}}), in(kFiles))
          ->credentials.access_key,
      "AK");
}

TEST(AwsSettingsTest, WhatIsMissingIsNamed) {
  EXPECT_NE(refusal({{"HOME", "/x"}}, {}).find("profile default to /x/.aws/credentials"),
            std::string::npos);
  const std::string half = refusal({{"AWS_SECRET_ACCESS_KEY", "hidden"}}, {});
  EXPECT_NE(half.find("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set"),
            std::string::npos);
  EXPECT_EQ(half.find("hidden"), std::string::npos);
}

TEST(AwsSettingsTest, OtherWaysToCredentialsAreNamedAsNotSupported) {
  EXPECT_NE(refusal({{"HOME", "/h"}, {"AWS_PROFILE", "sso"}}, kFiles)
                .find("sso_start_url of profile sso are not supported"),
            std::string::npos);
  EXPECT_NE(refusal({{"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}}, {}).find("are not supported"),
            std::string::npos);
}

}  // namespace
}  // namespace adapters::s3
