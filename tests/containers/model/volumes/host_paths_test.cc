#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/model/schedule/drain.h"
#include "tests/containers/model/volumes/volume_deploys.h"

namespace container::host_paths_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

ServiceSpec user_of(const std::string& name, const std::string& path, bool is_read_only = false) {
  ServiceSpec service = tests::service(name);
  Mount& mount = service.mounts.emplace_back();
  mount.kind = MountKind::bind;
  mount.source = path;
  mount.target = "/data";
  mount.read_only = is_read_only;
  return service;
}

StackSpec new_stack(std::vector<ServiceSpec> services) {
  StackSpec spec = tests::stack(std::move(services));
  spec.resolved = resolve_behavior({.has_failover_defaults = true});
  return spec;
}

class HostPathTest : public volume_deploys::VolumeDeploys {
 protected:
  void fill(const std::string& node, const std::string& path = "/srv/db") {
    stored_[node][{"", path}] = {.exists = true};
  }

  /// The nodes that the scheduler gives to the instances, in their order.
  Words scheduled() const {
    State after = state();
    schedule_until_settled(after);
    Words nodes;
    for (const auto& [key, row] : after.instances) {
      nodes.push_back(row.node == core::NodeId{} ? "-" : after.nodes.at(row.node).name);
    }
    return nodes;
  }

  const StackSpec pair_ = new_stack({user_of("db", "/srv/db"), user_of("dump", "/srv/db", true)});
};

TEST_F(HostPathTest, TheWriterAndTheReaderGoToTheOnlyNodeWithData) {
  fill("b");
  stored_["c"][{"", "/srv/db"}] = {.exists = true, .is_empty = true};
  deploy(pair_);
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("b"));
  EXPECT_THAT(possible_nodes("shop.dump.1"), ElementsAre("b"));
}

TEST_F(HostPathTest, AmongSeveralNodesTheReceiverWinsAndIsNamed) {
  fill("b");
  fill("c");
  EXPECT_THAT(refusal(pair_), AllOf(HasSubstr("path /srv/db has data on nodes b, c"),
                                    HasSubstr("`node.name == b`")));
  receiver_ = "c";
  deploy(pair_);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("node c, which received the deploy")));
  EXPECT_THAT(scheduled(), ElementsAre("c", "c"));
}

TEST_F(HostPathTest, ASilentNodeStopsANewWriterUnlessTheChoiceDoesNotDependOnIt) {
  silent_ = "c";
  EXPECT_THAT(refusal(pair_), HasSubstr("may have data on node c, which did not respond"));
  fill("b");
  EXPECT_THAT(refusal(pair_), HasSubstr("`node.name == b`"));
  EXPECT_EQ(refusal(new_stack({user_of("dump", "/srv/db", true)})), "(accepted)");
  StackSpec constrained = pair_;
  constrained.services.at("db").constraints = {{.key = "node.name", .value = "b"}};
  EXPECT_EQ(refusal(constrained), "(accepted)");
  receiver_ = "b";
  EXPECT_EQ(refusal(pair_), "(accepted)");
}

TEST_F(HostPathTest, AnExistingPlacementWins) {
  deploy(new_stack({user_of("db", "/srv/db")}));
  start("shop.db.1", 3);
  fill("b");
  silent_ = "a";
  deploy(pair_);
  EXPECT_THAT(warnings_, IsEmpty());
  EXPECT_THAT(scheduled(), ElementsAre("c", "c"));
}

TEST_F(HostPathTest, AConstraintMovesAReaderToAnotherNodeWithData) {
  fill("a");
  fill("b");
  receiver_ = "a";
  ServiceSpec dump = user_of("dump", "/srv/db", true);
  deploy(new_stack({dump}));
  start("shop.dump.1", 1);
  dump.constraints = {{.key = "node.name", .value = "b"}};
  deploy(new_stack({dump}));
  EXPECT_THAT(possible_nodes("shop.dump.1"), ElementsAre("b"));
}

TEST_F(HostPathTest, ANewPathDoesNotStartEmptyBesideAnOlderOne) {
  ServiceSpec db = user_of("db", "/srv/db");
  deploy(new_stack({db}));
  start("shop.db.1", 3);
  fill("b", "/srv/logs");
  db.mounts.push_back(user_of("", "/srv/logs").mounts.front());
  EXPECT_THAT(refusal(new_stack({db})), HasSubstr("path /srv/logs has data on node b"));
}

TEST_F(HostPathTest, ReplicasAndNestedPathsFollowTheData) {
  fill("b");
  ServiceSpec reader = user_of("dump", "/srv/db/wal", true);
  reader.replicas = 2;
  deploy(new_stack({user_of("db", "/srv/db"), reader}));
  EXPECT_THAT(scheduled(), ElementsAre("b", "b", "b"));
}

TEST_F(HostPathTest, SystemFilesAndGlobalServicesPinNothing) {
  fill("b", "/etc/localtime");
  fill("b");
  ServiceSpec agent = user_of("agent", "/srv/db");
  agent.is_global = true;
  deploy(new_stack({agent, user_of("web", "/etc/localtime")}));
  start("shop.web.1", 1);
  world_.withdraw("shop.web.1");
  EXPECT_THAT(possible_nodes("shop.web.1"), ElementsAre("a", "b", "c"));
  EXPECT_THAT(possible_nodes("shop.agent.3"), ElementsAre("c"));
}

TEST_F(HostPathTest, AnEarlierStackIsNotAskedAbout) {
  fill("b");
  deploy(tests::stack({user_of("db", "/srv/db")}));
  EXPECT_THAT(possible_nodes("shop.db.1"), ElementsAre("a", "b", "c"));
}

TEST_F(HostPathTest, LocalDataAndLoopbackPortsShareANodeThatSuitsAll) {
  ServiceSpec proxy = tests::service("proxy");
  proxy.ports = {{.host_ip = "127.0.0.1", .host_port = 80, .container_port = 80}};
  ServiceSpec queue = user_of("queue", "/srv/queue");
  queue.constraints = {{.key = "node.name", .value = "c"}};
  deploy(new_stack({user_of("db", "/srv/db"), proxy, queue, tests::service("web")}));
  EXPECT_THAT(scheduled(), ElementsAre("c", "c", "c", "a"));
}

}  // namespace
}  // namespace container::host_paths_test
