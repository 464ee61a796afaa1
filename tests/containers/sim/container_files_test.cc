#include "tests/containers/sim/container_node_world.h"

// What becomes of the configs of containers on simulated machines.

namespace sim {
namespace {

using container::FileUse;
using container::InstanceKey;
using core::NodeId;
using std::chrono::seconds;

const InstanceKey kWeb{"site", "web", 1};

class ContainerFilesTest : public ContainerNodeWorld {
 protected:
  /// A service with one config. Returns the node that runs it.
  std::uint32_t deploy(const std::string& content) {
    container::ServiceSpec web;
    web.name = "web";
    web.image = "good";
    web.restart.when = container::RestartWhen::always;
    web.files = {FileUse{.source = "page", .target = "/page", .uid = 5, .mode = 0400}};
    container::StackSpec stack;
    stack.services["web"] = web;
    stack.configs["page"].content = content;
    propose(container::DeployStack{.name = "site", .spec = stack, .source = {}, .variables = {}});
    EXPECT_TRUE(wait([&] { return where() != 0 && files(where()) == files_with(content); }));
    return where();
  }

  using Files = std::vector<std::vector<ports::MemoryFile>>;

  static Files files_with(const std::string& content) {
    return {{{.content = content, .uid = 5, .gid = 0, .mode = 0400}}};
  }

  /// Those of each container.
  Files files(std::uint32_t number) {
    Files all;
    for (const auto& [owner, its] : host(number).memory().files) all.push_back(its);
    return all;
  }
};

TEST_F(ContainerFilesTest, AConfigIsOnlyWhereItsInstanceIs) {
  start_all();
  const std::uint32_t before = deploy("one");
  const auto& mounts = host(before).machine().spans().back().config.mounts;
  ASSERT_EQ(mounts.size(), 1u);
  EXPECT_EQ(mounts[0].target, "/page");
  EXPECT_TRUE(mounts[0].read_only);

  const std::uint32_t after = other_than(before);
  propose(container::MoveInstance{
      .instance = kWeb, .epoch = view()->instances.at(kWeb).epoch, .to = NodeId{after}});
  ASSERT_TRUE(wait([&] { return runs(after) && !runs(before); }));
  EXPECT_TRUE(wait([&] { return files(before).empty(); }));
  EXPECT_EQ(files(after), files_with("one"));

  const std::uint32_t now = deploy("two");
  EXPECT_TRUE(wait([&] { return files(other_than(now)).empty(); }));
  propose(container::RemoveStack{.name = "site"});
  EXPECT_TRUE(wait([&] { return files(1).empty() && files(2).empty() && files(3).empty(); }));
}

TEST_F(ContainerFilesTest, ADaemonRemovesWhatAnEarlierOneLeftToContainersThatAreGone) {
  start_all();
  const std::uint32_t node = deploy("one");
  host(node).kill_daemon();
  host(node).memory().files["gone"] = {{.content = "old"}};
  host(node).start_daemon();
  EXPECT_TRUE(wait([&] { return files(node) == files_with("one"); }));
  world_.run_for(seconds(10));
  EXPECT_EQ(files(node), files_with("one"));
}

}  // namespace
}  // namespace sim
