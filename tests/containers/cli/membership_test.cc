#include "containers/cli/daemon/membership.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "tests/base/support/scratch.h"

namespace app {
namespace {

class MembershipTest : public testing::Test {
 protected:
  MembershipTest() {
    config_.name = "a";
    config_.address = {"127.0.0.1", 8421};
    config_.data_dir = scratch_.path() + "/data";
    std::filesystem::create_directory(config_.data_dir);
  }

  tests::Scratch scratch_;
  NodeConfig config_;
};

TEST_F(MembershipTest, ANodeBelongsToOneClusterForGood) {
  ASSERT_TRUE(found_cluster(config_));
  const auto again = found_cluster(config_);
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, core::Errc::conflict);
}

// Rule Q31: the first try was cut off at its very end, and the daemon has run since.
TEST_F(MembershipTest, ATryThatIsRepeatedLateLeavesTheLogAsItIs) {
  const auto founded = found_cluster(config_);
  ASSERT_TRUE(founded) << founded.error().context;
  const std::string log = raft_options(config_, *founded).directory;
  ASSERT_TRUE(adapters::replace_file(log, "written-since", "promises"));
  ASSERT_TRUE(adapters::replace_file(config_.data_dir, "joining", ""));

  const auto again = found_cluster(config_);
  ASSERT_TRUE(again) << again.error().context;
  EXPECT_EQ(*again, *founded);
  EXPECT_EQ(adapters::read_file(log + "/written-since").value(), "promises");
  EXPECT_FALSE(adapters::exists(config_.data_dir + "/joining").value());
}

}  // namespace
}  // namespace app
