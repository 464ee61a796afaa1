#include "containers/model/stream_stack/stream_stack.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace container::stream_stack {
namespace {

class StreamStackTest : public testing::Test {
 protected:
  /// The state after a first run.
  void deploy() {
    project_ = {.compose = "services: {} # STREAMS_ADMIN_ENDPOINTS\n" + project_marker("0123"),
                .variables = plan().variables,
                .password_fingerprint = "0123",
                .has_admin_token = true};
    cluster_.compose = project_.compose;
    cluster_.database = Database::present;
    cluster_.database_volume = "streams_database";
  }

  Plan plan() const { return plan_project(options_, cluster_, project_).value(); }

  testing::AssertionResult is_refused(const std::string& text) const {
    const auto planned = plan_project(options_, cluster_, project_);
    if (planned) return testing::AssertionFailure() << "the plan was accepted";
    if (planned.error().context.find(text) != std::string::npos) return testing::AssertionSuccess();
    return testing::AssertionFailure() << planned.error().context;
  }

  Options& options() { return options_; }
  Cluster& cluster() { return cluster_; }
  Project& project() { return project_; }

 private:
  Options options_{.name = "streams", .directory = "dir"};
  Cluster cluster_{.drive = "ceph",
                   .nodes = {{.id = 1, .name = "a", .address = "10.0.0.1:8421"},
                             {.id = 2, .name = "b", .address = "b.example:8421"},
                             {.id = 4, .name = "c", .address = "10.0.0.3:8421"}}};
  Project project_;
};

TEST_F(StreamStackTest, EachNodeAdvertisesItsOwnAddress) {
  EXPECT_EQ(plan().variables.at("STREAMS_ADDRESSES"), "1=10.0.0.1,2=b.example,4=10.0.0.3");
  EXPECT_EQ(plan().hosts, (std::vector<std::string>{"10.0.0.1", "b.example", "10.0.0.3"}));
  cluster().nodes[0].address = "[fd00::1]:8421";
  EXPECT_TRUE(is_refused("pass --advertise a=HOST"));
  options().advertise = {"a=a.example"};
  EXPECT_EQ(plan().hosts.front(), "a.example");
  options().advertise = {"d=d.example"};
  EXPECT_TRUE(is_refused("the cluster has no node d"));
}

TEST_F(StreamStackTest, ALaterRunKeepsTheValuesOfEarlierFlags) {
  const Options bare = options();
  options().image = "registry.example/node:1";
  options().postgres_image = "postgres:15";
  options().replicas = 2;
  options().advertise = {"a=a.example", "c=c.example"};
  deploy();
  options() = bare;
  EXPECT_EQ(plan().variables, project().variables);
  EXPECT_FALSE(plan().builds_image);
}

TEST_F(StreamStackTest, ALaterRunRebuildsTheImageThatTheCommandBuilt) {
  EXPECT_TRUE(plan().builds_image);
  deploy();
  project().variables["STREAMS_IMAGE"] = std::string(kBuiltImage) + "1234";
  EXPECT_TRUE(plan().builds_image);
}

TEST_F(StreamStackTest, OnlyANewStackWithABuiltImageDefaultsToRados) {
  const auto is_default = [this] { return defaults_to_rados(options(), cluster(), project()); };
  EXPECT_TRUE(is_default());
  options().image = "registry.example/node:1";
  EXPECT_FALSE(is_default());
  options().image.clear();
  deploy();
  EXPECT_FALSE(is_default());
  project() = {};
  EXPECT_FALSE(is_default());
  *cluster().compose += "secrets: [ceph-config]\n";
  EXPECT_TRUE(is_default());
  cluster().compose.reset();
  EXPECT_FALSE(is_default());
}

TEST_F(StreamStackTest, AnEarlierStackNeedsTheSecretAndTheFormatLevelForRados) {
  deploy();
  const auto earlier = project().compose;
  EXPECT_FALSE(plan().needs_pool || plan().lacks_ceph);
  options().wal = "rados";
  EXPECT_TRUE(plan().moves_to_pool && plan().lacks_ceph);
  *project().compose += "secrets: [ceph-config]\n";
  EXPECT_FALSE(plan().lacks_ceph);
  EXPECT_FALSE(check_stream_format(options(), 11));
  EXPECT_TRUE(check_stream_format(options(), 12));
  options().wal.clear();
  project().variables.merge(pool_variables("pool"));
  EXPECT_TRUE(plan().needs_pool && !plan().moves_to_pool && !plan().lacks_ceph);
  project().compose = earlier;
  EXPECT_TRUE(plan().lacks_ceph);
}

TEST_F(StreamStackTest, TheDomainStaysUntilItIsRemovedAndNeedsItsVariableInTheComposeFile) {
  deploy();
  EXPECT_FALSE(plan().lacks_domain);
  project().variables["STREAMS_DOMAIN"] = "streams.example.com";
  EXPECT_TRUE(plan().lacks_domain);
  *project().compose += "# ${STREAMS_DOMAIN}\n";
  EXPECT_FALSE(plan().lacks_domain);
  EXPECT_EQ(plan().variables.at("STREAMS_DOMAIN"), "streams.example.com");
  options().domain = "none";
  EXPECT_EQ(plan().variables.at("STREAMS_DOMAIN"), "");
  for (const char* invalid : {"streams", "a.test:443", "https://a.test"}) {
    options().domain = invalid;
    EXPECT_FALSE(check_options(options())) << invalid;
  }
}

TEST_F(StreamStackTest, TheWalAndItsIntervalChangeOnlyWithTheFlag) {
  EXPECT_FALSE(plan().variables.contains("STREAMS_WAL"));
  options().wal = "postgres";
  EXPECT_TRUE(plan().variables.at("STREAMS_WAL").starts_with("postgres://"));
  EXPECT_EQ(plan().variables.at("STREAMS_WAL_FLUSH_MS"), "0");
  options().wal = "s3";
  EXPECT_EQ(plan().variables.at("STREAMS_WAL"), "");
  EXPECT_EQ(plan().variables.at("STREAMS_WAL_FLUSH_MS"), "");
}

TEST_F(StreamStackTest, EachStreamNodeNeedsAMachine) {
  cluster().nodes.pop_back();
  EXPECT_TRUE(is_refused("3 stream nodes need as many machines, but the cluster has 2"));
}

TEST_F(StreamStackTest, AnExistingStackOrDatabaseNeverGetsNewSecrets) {
  deploy();
  const Project complete = project();
  for (const bool is_deployed : {true, false}) {
    if (!is_deployed) cluster().compose.reset();
    project() = {};
    EXPECT_TRUE(is_refused("does not have its files"));
    project() = complete;
    project().password_fingerprint.clear();
    EXPECT_TRUE(is_refused("does not have its files"));
    project() = complete;
    project().has_admin_token = false;
    EXPECT_TRUE(is_refused("does not have its files"));
  }
}

TEST_F(StreamStackTest, OnlyTheStacksOwnPasswordRecreatesItsDirectory) {
  deploy();
  project() = {.password_fingerprint = "0123", .has_admin_token = true};
  EXPECT_TRUE(plan_project(options(), cluster(), project()));
  project().password_fingerprint = "4567";
  EXPECT_TRUE(is_refused("does not have its files"));
  project().compose = project_marker("4567");
  EXPECT_TRUE(is_refused("does not have its files"));
}

TEST_F(StreamStackTest, OtherStacksAndProjectsAreLeftAlone) {
  project() = {.password_fingerprint = "0123", .has_admin_token = true};
  cluster().compose = "services: {}\n";
  EXPECT_TRUE(is_refused("this command did not create it"));
  cluster().compose.reset();
  project().compose = "services: {}\n";
  EXPECT_TRUE(is_refused("dir/compose.yaml belongs to another project"));
}

TEST_F(StreamStackTest, AMissingDatabaseIsNotReplaced) {
  deploy();
  cluster().database = Database::missing;
  EXPECT_TRUE(is_refused("`clouduler volume rm streams_database --forget`"));
}

TEST_F(StreamStackTest, ADatabaseIsNotPairedWithTheBucketOfOtherStorage) {
  deploy();
  Bucket bucket{.name = "streams", .port = 7480, .region = "default", .access_key = "OLD"};
  project().variables = plan_bucket(options(), cluster(), project(), bucket).value();
  EXPECT_TRUE(plan_bucket(options(), cluster(), project(), bucket));
  bucket.access_key = "NEW";
  EXPECT_FALSE(plan_bucket(options(), cluster(), project(), bucket));
  cluster().database = Database::none;
  EXPECT_TRUE(plan_bucket(options(), cluster(), project(), bucket));
}

TEST_F(StreamStackTest, SettingVariablesKeepsTheOtherLines) {
  EXPECT_EQ(with_variables("# note\nA=1\n\nAB='x y'", {{"A", "2"}, {"C", ""}}),
            "# note\nA=2\n\nAB='x y'\nC=\n");
}

}  // namespace
}  // namespace container::stream_stack
