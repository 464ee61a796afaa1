#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "base/core/check.h"
#include "base/core/random.h"
#include "containers/adapters/peers/tls_peers.h"
#include "containers/ports/peers.h"
#include "sim/base/timers.h"
#include "sim/containers/peers.h"
#include "tests/base/support/place.h"
#include "tests/base/support/wait_until.h"
#include "tests/containers/adapters/peers_fixture.h"

namespace {
namespace peers_contract_test {

using namespace std::chrono_literals;
using core::Errc;
using core::NodeId;
using ports::PeerTopic;
using Addresses = std::map<NodeId, std::string>;

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};
constexpr NodeId kThree{3};

/// Three nodes on one thread.
struct Twin {
  virtual ~Twin() = default;
  virtual tests::Place& place() = 0;
  virtual ports::Timers& timers() = 0;
  virtual ports::Peers& node(NodeId node) = 0;
  virtual Addresses addresses() = 0;
};

template <class Place, class Timers>
struct SimulatedTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::Timers& timers() override { return clock; }
  ports::Peers& node(NodeId node) override { return nodes.at(node); }
  Addresses addresses() override { return {{kOne, ""}, {kTwo, ""}, {kThree, ""}}; }

  SimulatedTwin() {
    for (const NodeId node : {kOne, kTwo, kThree}) {
      nodes.try_emplace(node, net, node, here.executor());
    }
  }
  Timers make_clock() {
    if constexpr (std::is_same_v<Timers, sim::SimTimers>) {
      return sim::SimTimers(here.world());
    } else {
      return Timers();
    }
  }

  Place here;
  Timers clock = make_clock();
  core::Random random{1};
  sim::PeerNet net{clock, random};
  std::map<NodeId, sim::SimPeers> nodes;
};

struct TlsTwin final : Twin {
  tests::Place& place() override { return here; }
  ports::Timers& timers() override { return clock; }
  ports::Peers& node(NodeId node) override { return nodes.at(node); }
  Addresses addresses() override { return known; }

  TlsTwin() {
    const tests::PeerCluster cluster(clock.wall_now());
    for (const NodeId node : {kOne, kTwo, kThree}) {
      adapters::TlsPeers& peers = nodes
                                      .try_emplace(node, here.executor(), clock,
                                                   cluster.member(node), adapters::PeerRoster())
                                      .first->second;
      const auto port = peers.listen("127.0.0.1", 0);
      CHECK(port);
      known[node] = "127.0.0.1:" + std::to_string(*port);
      peers.serve();
    }
  }

  tests::RealPlace here;
  adapters::AsioTimers clock;
  Addresses known;
  std::map<NodeId, adapters::TlsPeers> nodes;
};

using MakeTwin = std::unique_ptr<Twin> (*)();
template <class T>
std::unique_ptr<Twin> make_twin() {
  return std::make_unique<T>();
}

class PeersContract : public testing::TestWithParam<std::pair<const char*, MakeTwin>> {
 protected:
  PeersContract() {
    for (const NodeId node : {kOne, kTwo, kThree}) {
      twin_->node(node).set_members(twin_->addresses());
      twin_->node(node).on_ask(PeerTopic::probe, echo);
    }
  }

  static ports::Task<core::Result<std::string>> echo(NodeId from, std::string question) {
    co_return std::to_string(core::raw(from)) + " asked " + question;
  }

  static ports::Task<core::Result<std::string>> later(ports::Timers* timers) {
    co_await timers->sleep_until(timers->now() + 300ms);
    co_return "late";
  }

  ports::Peers& node(NodeId node) { return twin_->node(node); }

  core::Result<std::string> ask(NodeId from, NodeId to, std::string question,
                                core::Time timeout = 30s) {
    return twin_->place().run(node(from).ask(to, PeerTopic::probe, std::move(question), timeout));
  }

  /// Connections take their time: a question that was answered has one.
  void connect(NodeId from, NodeId to) {
    tests::wait_until([&] { return static_cast<bool>(ask(from, to, "there?")); });
  }

  bool wait_for(const std::function<bool()>& fact) { return twin_->place().run_until(fact); }

  /// What `node` hears of `topic` from now on, as SENDER:MESSAGE.
  std::vector<std::string>& listen(NodeId node, PeerTopic topic) {
    std::vector<std::string>& heard = heard_.emplace_back();
    twin_->node(node).on_post(topic, [&heard](NodeId from, std::string message) {
      heard.push_back(std::to_string(core::raw(from)) + ":" + message);
    });
    return heard;
  }

  std::deque<std::vector<std::string>> heard_;
  std::unique_ptr<Twin> twin_ = GetParam().second();
};

TEST_P(PeersContract, AQuestionIsAnsweredToWhoAsked) {
  connect(kOne, kTwo);
  EXPECT_EQ(ask(kOne, kTwo, "this"), "1 asked this");
  connect(kTwo, kOne);
  EXPECT_EQ(ask(kTwo, kOne, "that"), "2 asked that");
}

TEST_P(PeersContract, WhatIsPostedOnOneTopicArrivesInOrder) {
  const std::vector<std::string>& beats = listen(kTwo, PeerTopic::beat);
  const std::vector<std::string>& raft = listen(kTwo, PeerTopic::raft);
  connect(kOne, kTwo);
  std::vector<std::string> expected;
  for (int i = 0; i < 500; ++i) {
    node(kOne).post(kTwo, PeerTopic::beat, std::to_string(i));
    node(kOne).post(kTwo, PeerTopic::raft, std::to_string(i));
    expected.push_back("1:" + std::to_string(i));
  }
  ASSERT_TRUE(wait_for([&] { return beats.size() >= 500 && raft.size() >= 500; }));
  EXPECT_EQ(beats, expected);
  EXPECT_EQ(raft, expected);
}

TEST_P(PeersContract, ALongMessageAndAnEmptyOneArriveWhole) {
  const std::vector<std::string>& heard = listen(kTwo, PeerTopic::snapshot);
  connect(kOne, kTwo);
  const std::string text(std::size_t{5} << 20, 'x');
  while (heard.empty()) {  // Its connection may take longer than a post waits.
    node(kOne).post(kTwo, PeerTopic::snapshot, "");
    (void)ask(kOne, kTwo, "there?");
  }
  node(kOne).post(kTwo, PeerTopic::snapshot, text);
  ASSERT_TRUE(wait_for([&] { return heard.back().size() > 2; }));
  EXPECT_EQ(heard.front(), "1:");
  EXPECT_TRUE(heard.back() == "1:" + text);
}

TEST_P(PeersContract, QuestionsDoNotWaitForEachOther) {
  node(kTwo).on_ask(PeerTopic::node,
                    [this](NodeId, std::string) { return later(&twin_->timers()); });
  connect(kOne, kTwo);
  std::optional<core::Result<std::string>> slow;
  twin_->place().start(node(kOne).ask(kTwo, PeerTopic::node, "", 60s),
                       [&slow](core::Result<std::string> answer) { slow = std::move(answer); });
  EXPECT_EQ(ask(kOne, kTwo, "quick"), "1 asked quick");
  EXPECT_FALSE(slow);
  ASSERT_TRUE(wait_for([&] { return slow.has_value(); }));
  EXPECT_EQ(*slow, "late");
}

TEST_P(PeersContract, AnErrorOfWhoAnswersComesAsItIs) {
  node(kTwo).on_ask(PeerTopic::probe,
                    [](NodeId, std::string) -> ports::Task<core::Result<std::string>> {
                      co_return core::fail(Errc::elsewhere, "10.0.0.9:8421");
                    });
  core::Result<std::string> answer = ask(kOne, kTwo, "");
  while (!answer && answer.error().code == Errc::unavailable) answer = ask(kOne, kTwo, "");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error(), (core::Error{Errc::elsewhere, "10.0.0.9:8421"}));
}

TEST_P(PeersContract, AQuestionWithoutAnAnswerInTimeIsUnknown) {
  connect(kOne, kTwo);
  node(kTwo).on_ask(PeerTopic::probe,
                    [this](NodeId, std::string) { return later(&twin_->timers()); });
  const core::Result<std::string> answer = ask(kOne, kTwo, "", 50ms);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::unknown);
}

TEST_P(PeersContract, ATopicThatNobodyAnswersIsUnavailable) {
  connect(kOne, kTwo);
  const auto answer = twin_->place().run(node(kOne).ask(kTwo, PeerTopic::proposal, "", 30s));
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::unavailable);
}

// Rule Q17: whoever is left out needs no say in it.
TEST_P(PeersContract, ANodeThatIsLeftOutIsNeitherReachedNorHeard) {
  const std::vector<std::string>& heard = listen(kTwo, PeerTopic::beat);
  connect(kOne, kTwo);
  connect(kThree, kTwo);
  Addresses others = twin_->addresses();
  others.erase(kOne);
  node(kTwo).set_members(others);

  node(kOne).post(kTwo, PeerTopic::beat, "from outside");
  const core::Result<std::string> outside = ask(kOne, kTwo, "let me in", 3s);
  EXPECT_FALSE(outside);
  const core::Result<std::string> outward = ask(kTwo, kOne, "are you there", 3s);
  ASSERT_FALSE(outward);
  EXPECT_EQ(outward.error().code, Errc::unavailable);
  EXPECT_EQ(ask(kThree, kTwo, "still here"), "3 asked still here");
  EXPECT_TRUE(heard.empty());

  node(kTwo).set_members(twin_->addresses());
  connect(kOne, kTwo);
}

// Whoever joined while a node was away may lead by now, and must be able to tell it so.
TEST_P(PeersContract, ANodeThatJoinedSinceIsHeardAndAnswered) {
  const std::vector<std::string>& heard = listen(kTwo, PeerTopic::raft);
  const std::vector<std::string>& answers = listen(kThree, PeerTopic::raft);
  Addresses old = twin_->addresses();
  old.erase(kThree);
  node(kTwo).set_members(old);
  node(kTwo).set_newest(kTwo);
  while (heard.empty()) {
    node(kThree).post(kTwo, PeerTopic::raft, "I lead");
    (void)ask(kThree, kTwo, "there?");
  }
  node(kTwo).post(kThree, PeerTopic::raft, "so be it");
  EXPECT_TRUE(wait_for([&] { return !answers.empty(); }));

  // Then the log says that it was removed again.
  node(kTwo).set_newest(kThree);
  EXPECT_FALSE(ask(kThree, kTwo, "there?", 3s));
}

TEST_P(PeersContract, AQuestionToNobodyIsNotSent) {
  const core::Result<std::string> answer = ask(kOne, NodeId{9}, "", 100ms);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::unavailable);
  node(kOne).post(NodeId{9}, PeerTopic::beat, "lost");
}

INSTANTIATE_TEST_SUITE_P(
    All, PeersContract,
    testing::Values(std::pair("simulated",
                              &make_twin<SimulatedTwin<tests::SimPlace, sim::SimTimers>>),
                    std::pair("in_one_process",
                              &make_twin<SimulatedTwin<tests::RealPlace, adapters::AsioTimers>>),
                    std::pair("tls", &make_twin<TlsTwin>)),
    [](const auto& twin) { return std::string(twin.param.first); });

// Nobody else could tell: who is not reached does not follow the log.
TEST(TlsPeersTest, AMemberThatMovedIsReachedWhereItSaysThatItIs) {
  TlsTwin twin;
  Addresses before = twin.addresses();
  before[kTwo] = "127.0.0.1:1";
  twin.node(kOne).set_members(before);
  twin.node(kTwo).set_members(twin.addresses());
  std::string heard;
  twin.node(kTwo).on_post(PeerTopic::raft, [&](NodeId, std::string message) { heard = message; });
  bool has_knocked = false;
  twin.node(kOne).on_post(PeerTopic::beat, [&](NodeId, std::string) { has_knocked = true; });
  twin.node(kOne).post(kTwo, PeerTopic::raft, "nobody is there");
  twin.node(kTwo).post(kOne, PeerTopic::beat, "");
  ASSERT_TRUE(twin.place().run_until([&] { return has_knocked; }));
  twin.node(kOne).post(kTwo, PeerTopic::raft, "there?");
  EXPECT_TRUE(twin.place().run_until([&] { return heard == "there?"; }));
}

}  // namespace peers_contract_test
}  // namespace
