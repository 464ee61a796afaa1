#include "base/cli/client/client_loop.h"

#include <gtest/gtest.h>

#include "base/drivers/admin/admin_client.h"

namespace app {
namespace {

TEST(ClientLoopTest, ARefusedTokenIsNotRetried) {
  for (const unsigned status : {401U, 403U, 503U}) {
    EXPECT_EQ(may_pass(drivers::admin_error({}, status, R"({"message":"why"})")), status == 503);
  }
}

}  // namespace
}  // namespace app
