#include "base/cli/client/client_loop.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/drivers/admin/admin_client.h"

namespace app {
namespace {

TEST(ClientLoopTest, ARefusedTokenIsNotRetried) {
  for (const unsigned status : {401U, 403U, 503U}) {
    EXPECT_EQ(may_pass(drivers::admin_error({}, status, R"({"message":"why"})")), status == 503);
  }
}

TEST(ClientLoopTest, AMissingPathSuggestsAnotherReleaseButAMissingResourceDoesNot) {
  const auto text = [](const char* body) {
    return drivers::admin_error(drivers::kContainerApiName, 404, body).context;
  };
  EXPECT_THAT(text(R"({"message":"path /v1/notifications does not exist"})"),
              testing::HasSubstr("whose release supports this command"));
  EXPECT_EQ(text(R"({"message":"stack 'a' does not exist"})"), "stack 'a' does not exist");
}

}  // namespace
}  // namespace app
