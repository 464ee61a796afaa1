#include <gmock/gmock.h>

#include "sim/base/draw.h"
#include "streams/model/founding/database_marker.h"
#include "tests/streams/sim/recovery/recovery_world.h"

namespace sim {
namespace {
namespace founding_test {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

struct FoundingWorld : RecoveryWorld {
  FoundingWorld() { configure("prod", "db"); }

  void configure(const std::string& label, const std::string& database) {
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      node(i).options().label = label;
      node(i).options().founding.database = database;
    }
  }

  /// The nodes keep restarting afterwards.
  void restart_all_on_empty_database() {
    kill_all();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      node(i).use_database(new_log, new_lease);
      node(i).start();
    }
    world.run_for(seconds(1));
  }

  bool await_all_nodes() {
    return world.run_until([this] { return node(0).is_up() && node(1).is_up(); }, kLimit);
  }

  bool has_founded() const { return new_log.last() != core::Index{}; }
};

struct FoundingTest : ::testing::Test, FoundingWorld {};

/// Both nodes start at once, and crash at random moments of the founding.
void found_with_crashes(FoundingWorld& w, core::Random& random) {
  for (std::size_t i = 0; i < w.cluster.size(); ++i) {
    w.node(i).on_give_up = [&w](const core::Error& error) {
      if (&w.node(0).database() != &w.log) return;
      EXPECT_THAT(error.context, ::testing::Not(HasSubstr("refusing to create")));
    };
    w.object_link(i).delay = draw_time(random, core::Time(0), milliseconds(10));
    w.node(i).start();
  }
  for (std::uint64_t crashes = random.below(4); crashes > 0; --crashes) {
    w.world.run_for(draw_time(random, core::Time(1), milliseconds(60)));
    StreamNode& node = w.node(random.below(w.cluster.size()));
    node.crash();
    node.start();
  }
}

TEST(FoundingSimTest, RestartingNodesCreateOneClusterAndWaitForItsRecovery) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    core::Random random(seed);
    FoundingWorld w;
    w.store.faults().unavailable = w.store.faults().lost_answers = random.below(4);
    found_with_crashes(w, random);
    ASSERT_TRUE(w.await_all_nodes()) << w.node(0).last_error() << w.node(1).last_error();
    w.store.faults() = StoreFaults();
    w.world.run_for(seconds(3));
    ASSERT_TRUE(w.client.create("s"));
    ASSERT_TRUE(w.client.append("s", "one"));
    w.store.faults().unavailable = random.below(50);
    w.restart_all_on_empty_database();
    ASSERT_FALSE(w.has_founded());
    w.store.faults() = StoreFaults();
    const auto report = w.recover();
    ASSERT_TRUE(report) << report.error().context;
    ASSERT_TRUE(w.await_all_nodes()) << w.node(0).last_error() << w.node(1).last_error();
    w.world.run_for(seconds(3));
    EXPECT_EQ(w.client.text("s"), "one");
    EXPECT_EQ(w.count_objects("/database/"), 1U);
  }
}

TEST_F(FoundingTest, ANodeJoinsAClusterThatWasCreatedDuringItsSearch) {
  object_link(1).is_hung = true;
  node(1).start();
  world.run_for(milliseconds(100));
  ASSERT_TRUE(start(0));
  object_link(1).is_hung = false;
  ASSERT_TRUE(await_all_nodes());
  EXPECT_EQ(node(1).last_error(), "");
}

TEST_F(FoundingTest, NoClusterIsCreatedWhileAStoreCannotBeSearched) {
  object_link(0).is_cut = wal_link(1).is_cut = true;
  restart_all_on_empty_database();
  EXPECT_FALSE(has_founded());
  EXPECT_THAT(node(1).last_error(), HasSubstr("can be searched"));
  object_link(0) = wal_link(1) = LinkFaults();
  EXPECT_TRUE(await_all_nodes());
}

TEST_F(FoundingTest, AClusterWithoutAMarkerBlocksOnlyItsOwnName) {
  configure("prod", "");
  ASSERT_TRUE(start(0));
  world.run_for(seconds(3));
  configure("prod", "any");
  restart_all_on_empty_database();
  EXPECT_FALSE(has_founded());
  EXPECT_THAT(node(0).last_error(), HasSubstr("named prod; database unknown"));
  configure("staging", "any");
  EXPECT_TRUE(await_all_nodes());
}

TEST_F(FoundingTest, AnExistingClusterStartsWithoutItsMarkerAndWritesItLater) {
  configure("prod", "");
  ASSERT_TRUE(start(0));
  kill_all();
  configure("prod", "db");
  object_link(0).out_of_reach = wal_link(0).out_of_reach = "/database/";
  ASSERT_TRUE(start(0));
  world.run_for(seconds(10));
  EXPECT_EQ(count_objects("/database/"), 0U);
  object_link(0) = wal_link(0) = LinkFaults();
  world.run_for(seconds(10));
  EXPECT_EQ(count_objects("/database/"), 1U);
}

TEST_F(FoundingTest, ACorruptMarkerStillBlocksItsDatabaseAndNoOther) {
  ASSERT_TRUE(start(0));
  const core::ClusterIdentity identity = node(0).proposer()->view()->nodes.cluster.identity;
  store.flip(stream::database_marker_name(identity, {"prod", "db"}), 0);
  restart_all_on_empty_database();
  EXPECT_FALSE(has_founded());
  configure("prod", "other");
  EXPECT_TRUE(await_all_nodes());
}

TEST(DatabaseMarkerTest, StoredMarkersKeepTheirNameAndContent) {
  const stream::DatabaseMarker marker{"prod", "postgres:db?schema=clouduler"};
  const std::string name = "clusters/00000000000000010000000000000002/database/9f5b483b09f3eeeb";
  EXPECT_EQ(stream::database_marker_name({1, 2}, marker), name);
  EXPECT_EQ(stream::decode_database_marker({1, 2}, name, "prod\npostgres:db?schema=clouduler"),
            marker);
  for (const char* corrupt : {"", "prod", "prod\npostgres:db"}) {
    EXPECT_EQ(stream::decode_database_marker({1, 2}, name, corrupt), std::nullopt);
  }
}

}  // namespace founding_test
}  // namespace
}  // namespace sim
