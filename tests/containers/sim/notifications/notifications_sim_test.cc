#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <set>

#include "containers/service/modules/notifications/notifications_module.h"
#include "sim/containers/modules/webhook_receivers.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::notifications_sim_test {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

class NotificationsSimTest : public ContainerNodeWorld {
 protected:
  void SetUp() override {
    for (std::uint32_t i = 1; i <= 3; ++i) host(i).webhooks = &receivers_;
    ASSERT_NO_FATAL_FAILURE(start_all());
    add("ops");
  }

  static std::string encrypted(const std::string& name, const std::string& url) {
    return container::SecretBox(kSealingKey).seal(drivers::place_of_webhook(name), url);
  }

  SimWebhookReceivers::Receiver& add(const std::string& name) {
    propose(container::SetWebhook{name, {.encrypted_url = encrypted(name, name)}});
    return receivers_.at[name];
  }

  SimWebhookReceivers::Receiver& add_heartbeat() {
    propose(container::SetHeartbeat{encrypted("", "beat"), 10'000});
    return receivers_.at["beat"];
  }

  SimWebhookReceivers::Receiver& ops() { return receivers_.at["ops"]; }
  const container::WebhookRow& row(std::uint32_t at = 1) {
    return view(at)->notifications.webhooks.at("ops");
  }

  /// The distinct messages of the webhook `ops`, each as its changes.
  container::Words messages() {
    container::Words lines;
    std::set<std::string> ids;
    for (const auto& arrival : ops().arrivals) {
      const auto body = nlohmann::json::parse(arrival.request.body);
      if (!ids.insert(body["id"]).second) continue;
      std::string& line = lines.emplace_back();
      for (const auto& one : body["problems"]) {
        line += one.value("change", "") + " " + one.value("id", "") + ";";
      }
    }
    return lines;
  }

  /// Returns when the node was marked unreachable.
  core::Time fail_node(std::uint32_t number) {
    host(number).cut_power();
    const auto is_marked = [&] {
      return !view(other_than(number))->nodes.at(core::NodeId{number}).is_reachable;
    };
    EXPECT_TRUE(wait(is_marked));
    return world_.now();
  }

  /// The leader restarts at once, so that the cluster keeps its quorum.
  void crash_leader() {
    const std::uint32_t number = leader();
    host(number).kill_daemon();
    host(number).start_daemon();
  }

  void expect_one_message_for_node_3() {
    world_.run_for(minutes(3));
    EXPECT_THAT(messages(), ElementsAre(testing::HasSubstr("began node-unreachable:n3;")));
    EXPECT_THAT(row().outbox, IsEmpty());
  }

  SimWebhookReceivers receivers_{world_};
};

TEST_F(NotificationsSimTest, ADeadLeaderIsAnnouncedWithin30SecondsWithTheDefaultSettings) {
  propose(container::SetFailoverSettings{});
  world_.run_for(minutes(2));
  EXPECT_THAT(messages(), IsEmpty());
  const std::uint32_t dead = leader();
  const core::Time marked = fail_node(dead);
  world_.run_for(minutes(10));
  ASSERT_THAT(messages(), ElementsAre(testing::HasSubstr("began node-unreachable:n")));
  EXPECT_LT(ops().arrivals[0].at - marked, seconds(26));
  host(dead).restore_power();
  world_.run_for(minutes(2));
  EXPECT_THAT(messages(), ElementsAre(testing::_, testing::HasSubstr("ended node-unreachable:n")));
}

TEST_F(NotificationsSimTest, ALostQuorumIsAnnouncedAfterItsReturn) {
  fail_node(3);
  world_.run_for(minutes(2));
  host(2).cut_power();
  world_.run_for(minutes(2));
  host(2).restore_power();
  world_.run_for(minutes(3));
  EXPECT_THAT(messages(),
              ElementsAre(testing::HasSubstr("began node-unreachable:n3;"),
                          "began quorum-interrupted:n1;", "ended quorum-interrupted:n1;"));
}

TEST_F(NotificationsSimTest, ANodeThatWasCutOffIsNotAnnouncedAgainAfterItsReturn) {
  net_.set_isolated(core::NodeId{3}, true);
  world_.run_for(minutes(2));
  net_.set_isolated(core::NodeId{3}, false);
  world_.run_for(minutes(3));
  EXPECT_THAT(messages(), ElementsAre(testing::HasSubstr("began node-unreachable:n3;"),
                                      testing::HasSubstr("ended node-unreachable:n3;")));
}

TEST_F(NotificationsSimTest, ALeaderCrashBeforeTheDeliveryLosesNoMessage) {
  ops().response.status = 503;
  fail_node(3);
  ASSERT_TRUE(wait([&] { return !ops().arrivals.empty(); }));
  crash_leader();
  ops() = {};
  expect_one_message_for_node_3();
}

TEST_F(NotificationsSimTest, ALeaderCrashDuringTheWindowLosesNoMessage) {
  fail_node(3);
  world_.run_for(seconds(15));
  crash_leader();
  expect_one_message_for_node_3();
}

TEST_F(NotificationsSimTest, ALeaderCrashDuringTheDeliveryRepeatsTheMessageWithItsId) {
  ops().responds_after = seconds(2);
  fail_node(3);
  ASSERT_TRUE(wait([&] { return !ops().arrivals.empty(); }));
  crash_leader();
  expect_one_message_for_node_3();
  ASSERT_EQ(ops().arrivals.size(), 2U);
  EXPECT_EQ(ops().arrivals[0].request.body, ops().arrivals[1].request.body);
}

TEST_F(NotificationsSimTest, ALeaderCrashAfterTheDeliveryRepeatsNothing) {
  fail_node(3);
  ASSERT_TRUE(wait([&] { return !ops().arrivals.empty() && row().outbox.empty(); }));
  crash_leader();
  expect_one_message_for_node_3();
  EXPECT_EQ(ops().arrivals.size(), 1U);
}

TEST_F(NotificationsSimTest, HungReceiversDelayNoOtherAndBecomeProblems) {
  for (char name = 'a'; name < 'h'; ++name) add({name}).responds_after = minutes(9);
  const auto& beats = add_heartbeat().arrivals;
  const core::Time marked = fail_node(3);
  world_.run_for(minutes(5));
  EXPECT_LT(ops().arrivals.at(0).at - marked, seconds(26));
  EXPECT_THAT(messages(), ElementsAre(testing::_, testing::HasSubstr("began webhook-failing:g;")));
  for (std::size_t i = 1; i < beats.size(); ++i)
    EXPECT_LT(beats[i].at - beats[i - 1].at, seconds(11));
  receivers_.at["g"] = {};
  world_.run_for(minutes(3));
  EXPECT_EQ(messages().back(), "ended webhook-failing:g;");
}

TEST_F(NotificationsSimTest, ARefusedMessageMakesWayForTheNextOne) {
  ops().response.status = 400;
  fail_node(3);
  world_.run_for(minutes(5));
  EXPECT_EQ(row().failure, "HTTP status 400");
  host(3).restore_power();
  world_.run_for(minutes(3));
  ASSERT_EQ(messages().size(), 2U);
  EXPECT_THAT(ops().arrivals.back().request.body, testing::HasSubstr(R"("dropped":1)"));
  ops().response.status = 204;
  world_.run_for(minutes(2));
  EXPECT_EQ(row().failure, "");
}

TEST_F(NotificationsSimTest, ARetryWaitsForRetryAfter) {
  ops().response = {429, seconds(100)};
  fail_node(3);
  world_.run_for(seconds(200));
  ASSERT_EQ(ops().arrivals.size(), 2U);
  EXPECT_GE(ops().arrivals[1].at - ops().arrivals[0].at, seconds(100));
}

TEST_F(NotificationsSimTest, TheHeartbeatNeedsAQuorumAndItsFailureIsAProblem) {
  auto& monitor = add_heartbeat();
  world_.run_for(seconds(95));
  EXPECT_EQ(monitor.arrivals.size(), 10U);
  monitor.response.status = 404;
  world_.run_for(minutes(2));
  monitor.response.status = 200;
  world_.run_for(minutes(2));
  EXPECT_THAT(messages(), ElementsAre("began heartbeat-failing;", "ended heartbeat-failing;"));
  const std::uint32_t first = other_than(leader());
  host(first).cut_power();
  host(other_than(first)).cut_power();
  const core::Time lost = world_.now();
  world_.run_for(minutes(2));
  EXPECT_LT(monitor.arrivals.back().at, lost + seconds(2));
}

}  // namespace
}  // namespace sim::notifications_sim_test
