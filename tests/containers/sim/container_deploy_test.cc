#include <gmock/gmock.h>

#include "containers/model/state/run_status.h"
#include "containers/service/modules/logs/log_texts.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim {
namespace {

using container::RunState;
using core::NodeId;
using drivers::PullStatus;
using std::chrono::milliseconds;
using std::chrono::seconds;

class ContainerDeployTest : public ContainerNodeWorld {
 protected:
  /// A service with `restart: always` on the second node.
  static container::ServiceSpec on_second(const std::string& image) {
    container::ServiceSpec spec;
    spec.name = "writer";
    spec.image = image;
    spec.restart.when = container::RestartWhen::always;
    spec.constraints.push_back({.key = "node.id", .value = "2"});
    return spec;
  }
  void deploy(const container::ServiceSpec& spec) {
    container::StackSpec stack;
    stack.services["writer"] = spec;
    propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  }
  container::Seen seen() { return view()->instances.at(kWriter).seen; }
  PullStatus pull_on_second(const std::string& image) {
    const container::ImageRequest request{.image = image};
    return world_.run(NodeId{1}, host(1).daemon()->pull(NodeId{2}, request)).value();
  }
};

TEST_F(ContainerDeployTest, ANodeReportsAServiceWhoseLocalImageWasRetagged) {
  start_all();
  deploy(on_second("good"));
  ASSERT_TRUE(wait([&] { return is_stable(seen()); }));
  const auto retagged = [this](const std::string& stack) {
    return world_.run(NodeId{1}, host(1).daemon()->retagged_services(NodeId{2}, stack)).value();
  };
  EXPECT_EQ(retagged("shop"), container::Words());
  host(2).machine().retags["good"] = 1;
  EXPECT_EQ(retagged("shop"), container::Words{"writer"});
  EXPECT_EQ(retagged("other"), container::Words());
  host(2).machine().images.erase("good");
  EXPECT_EQ(retagged("shop"), container::Words()) << "no image has the name";
}

TEST_F(ContainerDeployTest, AContainerIsStableAfterFiveSecondsAndIsNotReportedAgain) {
  start_all();
  deploy(on_second("good"));
  ASSERT_TRUE(wait([&] { return is_stable(seen()); }));
  const core::Time ran_for = world_.now() - host(2).machine().spans().at(0).began;
  EXPECT_GE(ran_for, seconds(5));
  EXPECT_LT(ran_for, seconds(6));
  const core::Index applied = view()->applied;
  world_.run_for(seconds(30));
  EXPECT_EQ(view()->applied, applied);
}

TEST_F(ContainerDeployTest, AContainerIsNotStableWhileItsEngineHangs) {
  start_all();
  deploy(on_second("good"));
  ASSERT_TRUE(wait([&] { return seen().state == RunState::running; }));
  host(2).machine().hang();
  EXPECT_FALSE(world_.run_until([&] { return is_stable(seen()); }, seconds(20)));
}

TEST_F(ContainerDeployTest, AContainerWithoutAProcessIsNotStableUntilDockerHasListedItForAMinute) {
  start_all();
  host(2).machine().hides_exits = true;
  deploy(on_second("good"));
  ASSERT_TRUE(wait([&] { return seen().state == RunState::running; }));
  host(2).machine().end(seen().container, 3);
  EXPECT_FALSE(world_.run_until([&] { return is_stable(seen()); }, seconds(55)));
  EXPECT_TRUE(world_.run_until([&] { return is_stable(seen()); }, seconds(15)));
}

TEST_F(ContainerDeployTest, AnyNodeReturnsTheLogOfAContainerThatARestartHasRemoved) {
  start_all();
  deploy(on_second("good"));
  ASSERT_TRUE(wait([&] { return is_stable(seen()); }));
  drivers::LogTexts client(host(1).daemon()->module_context(),
                           host(1).daemon()->reconciler().exit_logs());
  drivers::LogTexts server(host(2).daemon()->module_context(),
                           host(2).daemon()->reconciler().exit_logs());
  const auto logs = [&](bool exited) {
    return world_.run(NodeId{1}, client.current(kWriter, 10, exited));
  };
  const std::string first = logs(false).value();
  EXPECT_FALSE(logs(true));
  host(2).machine().end(seen().container, 3);
  world_.run_for(seconds(3));
  EXPECT_NE(logs(false).value(), first);
  EXPECT_EQ(logs(true).value(), first);
}

TEST_F(ContainerDeployTest, AContainerThatCannotBeStartedIsReportedWithTheError) {
  start_all();
  host(2).machine().programs["good"].cannot_start = true;
  deploy(on_second("good"));
  ASSERT_TRUE(world_.run_until([&] { return start_failures(seen()) >= 5; }, seconds(6)));
  EXPECT_NE(seen().why, "");
}

TEST_F(ContainerDeployTest, APinnedImageThatIsPresentNeedsNoRegistryEvenIfAlwaysPulled) {
  start_all();
  container::ServiceSpec spec = on_second("web");
  spec.digest = "sha256:aa";
  spec.pull_policy = "always";
  host(2).machine().images.insert("web@sha256:aa");
  deploy(spec);
  EXPECT_TRUE(wait([&] { return runs(2); }));
}

TEST_F(ContainerDeployTest, ANodePullsForAnotherOneAndRetriesAfterAFailure) {
  start_all();
  host(2).machine().pull_takes = milliseconds(1500);
  EXPECT_EQ(pull_on_second("new").state, PullStatus::State::pulling);
  EXPECT_THAT(pull_on_second("new").error, testing::HasSubstr("not found"));
  host(2).machine().registry.insert("new");
  EXPECT_EQ(pull_on_second("new").state, PullStatus::State::pulling);
  EXPECT_EQ(pull_on_second("new").state, PullStatus::State::present);
  EXPECT_TRUE(host(2).machine().images.contains("new"));
}

}  // namespace
}  // namespace sim
