#include <gmock/gmock.h>

#include <string>

#include "tests/containers/service/logs/observed_cluster.h"

namespace tests::problem_reader_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr const char* kDatabaseDown =
    R"({"problems":[{"kind":"node-down","severity":"warning","subject":"1","text":"it is down"}]})";

/// shop.web.1 on node a reports the problems of shop.db, which runs on node b.
class ProblemReaderTest : public ObservedClusterTest {
 protected:
  ProblemReaderTest() {
    container::ServiceSpec web = service("web");
    web.labels["clouduler.problems"] = "db";
    for (Node* node : {&a, &b}) {
      node->service.world = ContainerWorld(2);
      ContainerWorld& cluster = node->service.world;
      cluster.upgrade();
      cluster.deploy("shop", stack({web, service("db")}));
      for (const auto& [instance, id] : {std::pair("shop.web.1", 1U), std::pair("shop.db.1", 2U)}) {
        const container::Run run = cluster.place(instance, id);
        container::Seen seen;
        seen.state = container::RunState::running;
        cluster.apply(container::ReportInstances{cluster.life(id), {{run, seen}}});
      }
    }
    start(a, "shop.web.1", "web");
  }

  void print(const std::string& output) {
    a.stats->containers["web"].health = {
        "healthy", 0, {{container::ns_of_wall(timers.wall_now()), 0, output}}};
    world.run_for(5s);
  }

  static cluster::Problem only_problem(Node& node) {
    const cluster::Problems problems = node.stats_module->find_problems();
    EXPECT_EQ(problems.size(), 1U);
    return problems.empty() ? cluster::Problem() : problems.front();
  }
};

TEST_F(ProblemReaderTest, AReportedProblemNamesItsInstanceAndEndsWithItsReport) {
  print(kDatabaseDown);
  EXPECT_EQ(only_problem(a).id(), "reported-node-down:shop.db.1");
  EXPECT_EQ(only_problem(a).severity, cluster::Severity::warning);
  EXPECT_TRUE(b.stats_module->find_problems().empty());
  print(R"({"problems":[]})");
  EXPECT_TRUE(a.stats_module->find_problems().empty());
}

TEST_F(ProblemReaderTest, AProblemOfAnInstanceOnAFailedMachineIsAConsequence) {
  print(kDatabaseDown);
  EXPECT_TRUE(only_problem(a).is_consequence) << "the leader may not have noticed the failure yet";
  world.run_for(20s);
  print(kDatabaseDown);
  EXPECT_FALSE(only_problem(a).is_consequence);
  a.service.world.set_reachable(2, false);
  EXPECT_TRUE(only_problem(a).is_consequence);
}

TEST_F(ProblemReaderTest, AMissingOrStaleReportIsUnknown) {
  EXPECT_EQ(only_problem(a).id(), "report-missing:shop.web.1");
  print(R"({"problems":[]})");
  world.run_for(3min);
  EXPECT_THAT(only_problem(a).text, HasSubstr("latest health check is 3 min"));
  EXPECT_EQ(only_problem(a).severity, cluster::Severity::unknown);
  b.service.world.set_reachable(1, false);
  EXPECT_THAT(only_problem(b).text, HasSubstr("it is not up"));
  EXPECT_TRUE(only_problem(b).is_consequence);
}

TEST_F(ProblemReaderTest, AMalformedReportIsUnknown) {
  std::string many = R"({"problems":[)";
  for (int i = 0; i < 33; ++i) many += R"({"kind":"k","severity":"notice","text":""},)";
  many.back() = ']';
  for (const std::string& output : std::vector<std::string>{
           "", "{}", "sh: not found", many + "}", std::string(5'000, ' ') + kDatabaseDown,
           R"({"problems":[{"kind":"a:b","severity":"warning","text":""}]})"}) {
    print(output);
    EXPECT_THAT(only_problem(a).text, HasSubstr("is malformed")) << output;
  }
}

TEST_F(ProblemReaderTest, ReportedTextIsShortenedToOneLine) {
  print(R"({"problems":[{"kind":"k","severity":"new","text":"a\n\u001b\u009bb{})" +
        std::string(1'000, 'x') + R"("}]})");
  EXPECT_EQ(only_problem(a).text, "shop: a   b{}" + std::string(390, 'x') + "...");
  EXPECT_EQ(only_problem(a).severity, cluster::Severity::unknown);
}

}  // namespace
}  // namespace tests::problem_reader_test
