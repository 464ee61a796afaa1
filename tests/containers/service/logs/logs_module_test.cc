#include <gmock/gmock.h>

#include "tests/containers/service/logs/observed_cluster.h"

namespace tests::logs_module_test {
namespace {

using namespace std::chrono_literals;
using drivers::ExitLogs;
using testing::ElementsAre;
using testing::HasSubstr;

class LogsModuleTest : public ObservedClusterTest {
 protected:
  LogsModuleTest() {
    start(a, "shop.web.1", "web");
    start(b, "shop.db.1", "db");
  }

  /// Writes the next numbers, and remembers them in `written`.
  void count(Node& node, const std::string& id, int lines) {
    for (int line = 0; line < lines; ++line) {
      written.push_back(std::to_string(written.size()));
      write(node, id, written.back());
    }
  }

  std::vector<std::string> written;
};

TEST_F(LogsModuleTest, TheLogsOfAllNodesAreMergedByTime) {
  for (int turn = 0; turn < 100; ++turn) {
    count(a, "web", 30);
    count(b, "db", 50);
  }
  EXPECT_EQ(get("/v1/stacks/shop/logs").texts(), written);
  EXPECT_THAT(get("/v1/stacks/shop/logs?tail=1").texts(), ElementsAre("7949", "7999"));
  EXPECT_THAT(get("/v1/services/shop.web/logs?tail=1").texts(), ElementsAre("7949"));
  world.run_for(1min);
  write(b, "db", "recent");
  EXPECT_THAT(get("/v1/stacks/shop/logs?since=10s").texts(), ElementsAre("recent"));
}

TEST_F(LogsModuleTest, AFollowerGetsEveryLineOnceAcrossCrashesAndAMove) {
  write(b, "db", "before the request");
  const StreamingClient& client = request("/v1/services/shop.db/logs?follow=1&tail=0");
  world.run_for(1s);
  count(b, "db", 300);
  world.run_for(1s);
  count(b, "db", 3);
  remove(b, "db");
  world.run_for(100ms);
  start(b, "shop.db.1", "short-lived");
  count(b, "short-lived", 2);
  remove(b, "short-lived");
  world.run_for(1s);
  start(a, "shop.db.1", "moved");
  count(a, "moved", 5);
  world.run_for(1s);
  EXPECT_EQ(client.texts(), written);
}

TEST_F(LogsModuleTest, AnUnreachableNodeGivesANoticeAndItsLinesFollowLater) {
  const StreamingClient& client = request("/v1/services/shop.db/logs?follow=1");
  count(b, "db", 2);
  world.run_for(1s);
  net.faults(kB, kA).is_cut = true;
  count(b, "db", 500);
  write(a, "web", "still readable");
  EXPECT_THAT(get("/v1/stacks/shop/logs").texts(),
              ElementsAre("still readable", HasSubstr("cannot read logs from node b")));
  EXPECT_THAT(get("/v1/services/shop.web/logs").texts(), ElementsAre("still readable"));
  world.run_for(6s);
  net.faults(kB, kA).is_cut = false;
  world.run_for(10s);
  std::vector<std::string> texts = client.texts();
  ASSERT_GT(texts.size(), 4U);
  EXPECT_THAT(texts[2], HasSubstr("cannot read logs from node b"));
  EXPECT_EQ(texts[3], "reading logs from node b again");
  texts.erase(texts.begin() + 2, texts.begin() + 4);
  EXPECT_EQ(texts, written);
}

TEST_F(LogsModuleTest, AStalledClientStopsTheReadingAndLosesNothing) {
  count(b, "db", 30'000);
  StreamingClient& client = request("/v1/services/shop.db/logs?follow=1");
  world.run_until([&client] { return !client.body.empty(); });
  client.is_stalled = true;
  world.run_for(2min);
  EXPECT_LT(b.logs.files["db"]->records_read, 10'000U);
  EXPECT_EQ(b.logs.files["db"]->open_count, 0);
  client.is_stalled = false;
  world.run_for(10s);
  EXPECT_EQ(client.texts(), written);
  EXPECT_EQ(b.logs.files["db"]->open_count, 1);
  client.is_gone = true;
  world.run_for(1s);
  EXPECT_EQ(b.logs.files["db"]->open_count, 0);
}

TEST_F(LogsModuleTest, AFloodIsFollowedWithoutPauses) {
  const StreamingClient& client = request("/v1/services/shop.db/logs?follow=1");
  world.run_for(1s);
  for (int line = 0; line < 2000; ++line) write(b, "db", std::string(2000, 'x'));
  world.run_for(700ms);
  EXPECT_EQ(client.texts().size(), 2000U);
}

TEST_F(LogsModuleTest, LinesThatWereRemovedUnreadGiveANotice) {
  count(b, "db", 1);
  const StreamingClient& client = request("/v1/services/shop.db/logs?follow=1");
  world.run_for(1s);
  net.set_cut(kA, kB, true);
  count(b, "db", 5000);
  remove(b, "db");
  world.run_for(10s);
  net.set_cut(kA, kB, false);
  world.run_for(10s);
  EXPECT_THAT(client.texts(), testing::Contains(HasSubstr("earlier lines may be missing")));
  EXPECT_EQ(client.texts().back(), "5000");
}

TEST_F(LogsModuleTest, BadRequestsAndUnreadableLogsAreExplained) {
  b.logs.files["db"]->is_readable = false;
  EXPECT_THAT(get("/v1/stacks/shop/logs").texts(), ElementsAre(HasSubstr("unreadable driver")));
  EXPECT_THAT(get("/v1/stacks/shop/logs?tail=-1").text(), HasSubstr("tail '-1' must be"));
  EXPECT_THAT(get("/v1/stacks/shop/logs?follow=yes").text(), HasSubstr("follow 'yes' must be"));
  EXPECT_THAT(get("/v1/stacks/shop/logs?previous=1").text(), HasSubstr("only to an instance"));
  EXPECT_THAT(get("/v1/services/web/logs").text(), HasSubstr("STACK.SERVICE"));
  EXPECT_EQ(get("/v1/services/shop.cache/logs").answer.status, 404U);
  for (int client = 0; client < 32; ++client) request("/v1/services/shop.web/logs?follow=1");
  EXPECT_THAT(get("/v1/stacks/shop/logs").text(), HasSubstr("already streams logs to 32 clients"));
}

TEST_F(LogsModuleTest, LogsComeAsText) {
  count(b, "db", 3);
  EXPECT_EQ(get("/v1/instances/shop.db.1/logs?lines=2").text(), "1\n2\n");
  remove(b, "db");
  EXPECT_EQ(get("/v1/instances/shop.db.1/logs?exited=1&lines=2").text(), "1\n2\n");
  EXPECT_THAT(get("/v1/instances/shop.db.1/logs").text(), HasSubstr("has no container yet"));
  const StreamingClient& malformed = get("/v1/instances/shop.db.1/logs?lines=x");
  EXPECT_EQ(malformed.answer.status, 400U);
  EXPECT_THAT(malformed.text(), HasSubstr("lines must be a number from 0 to 100000"));
  const StreamingClient& missing = get("/v1/instances/shop.x.1/logs");
  EXPECT_EQ(missing.answer.status, 404U);
  EXPECT_THAT(missing.text(), HasSubstr("instance 'shop.x.1' does not exist"));
}

TEST_F(LogsModuleTest, ThePreviousLogOutlivesItsRunButNotItsService) {
  EXPECT_EQ(get("/v1/instances/shop.db.1/logs?previous=1").answer.status, 404U);
  count(b, "db", 3);
  remove(b, "db");
  b.service.world.withdraw("shop.db.1");
  b.exit_logs.prune(b.service.world.state(), kB);
  EXPECT_EQ(get("/v1/instances/shop.db.1/logs?previous=1&lines=2").text(), "1\n2\n");
  b.exit_logs.prune(container::State(), kB);
  EXPECT_TRUE(b.exit_logs.saved().empty());
}

TEST_F(LogsModuleTest, SavedLogsAreBoundedPerContainerInstanceAndNode) {
  for (int crash = 0; crash < 100; ++crash) {
    const std::string id = std::to_string(crash);
    start(a, "shop.web.1", id);
    if (crash >= 10) a.found.back().run.instance.slot = static_cast<std::uint64_t>(crash);
    for (int line = 0; line < 20; ++line) write(a, id, std::string(16'000, 'x'));
    remove(a, id);
    if (crash == 9) {
      EXPECT_EQ(a.exit_logs.saved().size(), ExitLogs::kMaxPerInstance);
    }
  }
  std::size_t total = 0;
  for (const drivers::SavedLog& log : a.exit_logs.saved()) total += log.lines.bytes();
  EXPECT_LE(total, ExitLogs::kMaxTotalBytes);
  EXPECT_LE(a.exit_logs.saved().back().lines.bytes(), ExitLogs::kMaxBytes);
  EXPECT_EQ(a.exit_logs.saved().back().container_id, "99");
}

}  // namespace
}  // namespace tests::logs_module_test
