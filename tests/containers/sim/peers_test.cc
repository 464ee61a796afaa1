#include "sim/containers/peers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/base/timers.h"
#include "sim/base/world.h"

namespace sim {
namespace {

using namespace std::chrono_literals;
using core::Errc;
using core::NodeId;
using ports::PeerTopic;

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};

// What both sides do whatever the network is like:
// tests/containers/adapters/peers_contract_test.cc.
class PeerNetTest : public testing::Test {
 protected:
  explicit PeerNetTest(std::uint64_t seed = 1) : world(seed) {
    begin(one, kOne);
    begin(two, kTwo);
  }

  void begin(std::unique_ptr<SimPeers>& peers, NodeId self) {
    peers = std::make_unique<SimPeers>(net, self, world.executor(self));
    peers->set_members({{kOne, ""}, {kTwo, ""}});
    peers->on_post(PeerTopic::beat,
                   [this](NodeId, std::string message) { heard.push_back(std::stoi(message)); });
    peers->on_ask(PeerTopic::probe,
                  [this](NodeId, std::string) -> ports::Task<core::Result<std::string>> {
                    return answer(&asked);
                  });
  }
  static ports::Task<core::Result<std::string>> answer(int* asked) {
    *asked += 1;
    co_return "here";
  }

  void post(int from, int upto) {
    for (int i = from; i <= upto; ++i) one->post(kTwo, PeerTopic::beat, std::to_string(i));
  }
  core::Result<std::string> ask() {
    return world.run(kOne, one->ask(kTwo, PeerTopic::probe, "", 5s));
  }

  SimWorld world;
  SimTimers timers{world};
  PeerNet net{timers, world.random()};
  std::vector<int> heard;
  int asked = 0;
  std::unique_ptr<SimPeers> one;
  std::unique_ptr<SimPeers> two;
};

TEST_F(PeerNetTest, ACutInOneDirectionLeavesTheOther) {
  net.faults(kOne, kTwo).is_cut = true;
  post(1, 3);
  two->post(kOne, PeerTopic::beat, "10");
  world.run_for(1s);
  EXPECT_EQ(heard, std::vector{10});

  net.set_cut(kOne, kTwo, false);
  post(4, 4);
  world.run_for(1s);
  EXPECT_EQ(heard, (std::vector{10, 4}));
}

TEST_F(PeerNetTest, WhatIsUnderWayWhenALinkIsCutIsLost) {
  net.faults(kOne, kTwo).least_latency = net.faults(kOne, kTwo).most_latency = 100ms;
  post(1, 1);
  world.run_for(50ms);
  net.set_isolated(kTwo, true);
  world.run_for(1s);
  net.set_isolated(kTwo, false);
  world.run_for(1s);
  EXPECT_TRUE(heard.empty());
}

TEST_F(PeerNetTest, SomeAreLostAndSomeComeTwiceButNoneOvertakesAnother) {
  PeerFaults& way = net.faults(kOne, kTwo);
  way.lost = 30;
  way.doubled = 30;
  way.most_latency = 200ms;
  for (int i = 0; i < 200; ++i) {
    post(i, i);
    world.run_for(1ms);
  }
  world.run_for(1s);
  EXPECT_TRUE(std::is_sorted(heard.begin(), heard.end()));
  const std::set<int> different(heard.begin(), heard.end());
  EXPECT_LT(different.size(), 200U);
  EXPECT_LT(different.size(), heard.size());
}

TEST_F(PeerNetTest, AQuestionWhoseAnswerIsLostIsUnknown) {
  net.faults(kTwo, kOne).lost = 100;
  const core::Result<std::string> lost = ask();
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code, Errc::unknown);
  EXPECT_EQ(asked, 1);
}

TEST_F(PeerNetTest, AQuestionThroughACutLinkIsNeverAnsweredAndNeverAsked) {
  net.set_cut(kOne, kTwo, true);
  std::set<Errc> seen;
  for (int i = 0; i < 20; ++i) {
    const core::Result<std::string> lost = ask();
    ASSERT_FALSE(lost);
    seen.insert(lost.error().code);
  }
  EXPECT_TRUE(seen.contains(Errc::unknown));
  EXPECT_EQ(asked, 0);
}

TEST_F(PeerNetTest, APausedNodeHearsLaterAndADeadOneNever) {
  world.pause(kTwo);
  post(1, 2);
  world.run_for(5s);
  EXPECT_TRUE(heard.empty());
  world.resume(kTwo);
  world.run_for(1s);
  EXPECT_EQ(heard, (std::vector{1, 2}));

  post(3, 3);
  world.kill(kTwo);
  two.reset();
  world.run_for(1s);
  const core::Result<std::string> gone = ask();
  ASSERT_FALSE(gone);
  EXPECT_EQ(gone.error().code, Errc::unavailable);

  begin(two, kTwo);
  post(4, 4);
  world.run_for(1s);
  EXPECT_TRUE(ask());
  EXPECT_EQ(heard, (std::vector{1, 2, 4}));
}

TEST_F(PeerNetTest, ANodeMayDieWhileItAsks) {
  net.faults(kTwo, kOne).is_cut = true;
  bool is_answered = false;
  asio::co_spawn(
      world.executor(kOne), one->ask(kTwo, PeerTopic::probe, "", 5s),
      [&](const std::exception_ptr&, const core::Result<std::string>&) { is_answered = true; });
  world.run_for(1s);
  world.kill(kOne);
  one.reset();
  world.run_for(10s);
  EXPECT_FALSE(is_answered);
}

}  // namespace
}  // namespace sim
