#include <gtest/gtest.h>

#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/tls_peers.h"
#include "tests/base/support/place.h"
#include "tests/containers/adapters/peers_fixture.h"

namespace adapters {
namespace {
namespace peers_hostile_test {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using core::Errc;
using core::NodeId;
using ports::PeerTopic;
using tcp = asio::ip::tcp;

constexpr NodeId kOne{1};
constexpr NodeId kTwo{2};
constexpr NodeId kThree{3};

/// Node 1 listens; tests are what others may be.
class PeersHostileTest : public testing::Test {
 protected:
  PeersHostileTest() {
    const auto port = peers.listen("127.0.0.1", 0);
    CHECK(port);
    port_ = *port;
    peers.set_members({{kOne, here()}, {kTwo, here()}, {kThree, "127.0.0.1:1"}});
    peers.on_post(PeerTopic::beat,
                  [this](NodeId, std::string message) { heard.push_back(std::move(message)); });
    peers.serve();
  }
  ~PeersHostileTest() override {
    peers.stop();
    place.run(settle());  // Lets what was cut end.
  }
  static ports::Task<bool> settle() { co_return true; }

  std::string here() const { return "127.0.0.1:" + std::to_string(port_); }

  /// What node 1 says to a hello of `identity`.
  core::Result<PeerHello> greet(const NodeIdentity& identity, PeerHello hello) {
    return place.run(greet(here(), identity, hello, timers.wall_now(), &connection));
  }
  static ports::Task<core::Result<PeerHello>> greet(std::string address, NodeIdentity identity,
                                                    PeerHello hello, core::WallMs now,
                                                    std::shared_ptr<PeerConnection>* connection) {
    CO_TRY(const std::shared_ptr<TlsContext> context, make_member_context(identity));
    const auto executor = co_await asio::this_coro::executor;
    *connection = std::make_shared<PeerConnection>(tcp::socket(executor), context, now);
    const std::shared_ptr<PeerConnection> made = *connection;
    CO_TRY_VOID(co_await made->connect(address));
    CO_TRY_VOID(co_await made->shake_hands(asio::ssl::stream_base::client));
    co_return co_await exchange_hellos(made, hello);
  }

  PeerHello hello_of(const NodeIdentity& identity) const {
    PeerHello hello;
    hello.cluster = identity.cluster;
    hello.generation = identity.generation;
    hello.node = identity.node;
    return hello;
  }

  /// Node 2, with a certificate made at another time.
  NodeIdentity member_made(std::chrono::minutes from_now) const {
    tests::PeerCluster moved = cluster;
    moved.now += core::WallMs{60'000} * from_now.count();
    return moved.member(kTwo);
  }

  core::Result<void> write(const std::string& bytes) {
    std::vector<std::string> frames;
    frames.push_back(bytes);
    return place.run(connection->write(std::move(frames)));
  }
  static std::string beat(const std::string& text) {
    return make_frame(FrameHead{.kind = FrameKind::post, .topic = PeerTopic::beat}, text);
  }

  PeerRoster roster() {
    PeerRoster asked;
    asked.left_behind = [this](NodeId, std::uint64_t generation) { later.push_back(generation); };
    return asked;
  }

  std::vector<std::uint64_t> later;  // The generations that node 1 has come to believe in.
  tests::RealPlace place;
  AsioTimers timers;
  tests::PeerCluster cluster{timers.wall_now()};
  TlsPeers peers{place.executor(), timers, cluster.member(kOne), roster()};
  std::shared_ptr<PeerConnection> connection;
  std::vector<std::string> heard;

 private:
  std::uint16_t port_ = 0;
};

TEST_F(PeersHostileTest, AMemberIsGreetedAndHeard) {
  const NodeIdentity member = cluster.member(kTwo);
  const auto reply = greet(member, hello_of(member));
  ASSERT_TRUE(reply) << reply.error().context;
  EXPECT_EQ(reply->node, kOne);
  ASSERT_TRUE(write(beat("1") + beat("2")));
  EXPECT_TRUE(place.run_until([&] { return heard.size() == 2; }));
}

TEST_F(PeersHostileTest, ACertificateOfAnotherAuthorityIsRefusedInTheHandshake) {
  const tests::PeerCluster other(timers.wall_now());
  NodeIdentity stranger = other.member(kTwo);
  const auto reply = greet(stranger, hello_of(stranger));
  ASSERT_FALSE(reply);
  EXPECT_NE(reply.error().context.find("was not issued by this cluster"), std::string::npos);
  // Nor does node 1 take one that trusts everybody.
  stranger.authority = cluster.authority.certificate;
  const auto refused = greet(stranger, hello_of(stranger));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().context.find("another cluster"), std::string::npos)
      << refused.error().context;
}

TEST_F(PeersHostileTest, WhoCallsItselfAnotherNodeIsRefused) {
  const NodeIdentity member = cluster.member(kThree);
  PeerHello hello = hello_of(member);
  hello.node = kTwo;
  const auto reply = greet(member, hello);
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().context, "node 2 presented the certificate of node 3");
}

// Rule Q33.
TEST_F(PeersHostileTest, ANodeFromBeforeAnEmergencyIsRefused) {
  const NodeIdentity member = cluster.member(kTwo, true, 2);
  const auto reply = greet(member, hello_of(member));
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::fenced);
}

// Rule Q48: who believes it stops all that it runs, for good.
TEST_F(PeersHostileTest, ALaterGenerationIsBelievedOnlyIfTheAuthoritySignedIt) {
  const NodeIdentity member = cluster.member(kTwo);
  PeerHello boast = hello_of(member);
  boast.generation = 2;
  EXPECT_FALSE(greet(member, boast));
  EXPECT_TRUE(later.empty());

  const tests::PeerCluster namesake(timers.wall_now());
  NodeIdentity forged = namesake.member(kTwo, true, 3);
  forged.authority = cluster.authority.certificate;
  EXPECT_FALSE(greet(forged, hello_of(forged)));
  EXPECT_TRUE(later.empty());

  const NodeIdentity successor = cluster.member(kTwo, true, 4);
  EXPECT_FALSE(greet(successor, hello_of(successor)));
  EXPECT_EQ(later, std::vector<std::uint64_t>{4});
}

// Rule Q31: a copied data_dir is a second node of the same number.
TEST_F(PeersHostileTest, ANodeIsNotReachedByItsOwnNumber) {
  const NodeIdentity copy = cluster.member(kOne);
  const auto reply = greet(copy, hello_of(copy));
  ASSERT_FALSE(reply);
  EXPECT_EQ(reply.error().code, Errc::conflict);
}

TEST_F(PeersHostileTest, AnExpiredCertificateIsTold) {
  const NodeIdentity member = member_made(-100 * 24h);
  const auto reply = greet(member, hello_of(member));
  ASSERT_FALSE(reply);
  EXPECT_NE(reply.error().context.find("has expired"), std::string::npos) << reply.error().context;
}

TEST_F(PeersHostileTest, ClocksMayDifferByAnHour) {
  const NodeIdentity ahead = member_made(50min);
  EXPECT_TRUE(greet(ahead, hello_of(ahead)));
  const NodeIdentity too_far = member_made(70min);
  EXPECT_FALSE(greet(too_far, hello_of(too_far)));
}

// Rule Q17.
TEST_F(PeersHostileTest, ARemovedNodeIsCutAtOnce) {
  const NodeIdentity member = cluster.member(kTwo);
  ASSERT_TRUE(greet(member, hello_of(member)));
  ASSERT_TRUE(write(beat("1")));
  ASSERT_TRUE(place.run_until([&] { return heard.size() == 1; }));
  peers.set_members({{kOne, here()}});
  const auto end = place.run(connection->read(100));
  EXPECT_FALSE(end);
  const auto again = greet(member, hello_of(member));
  ASSERT_FALSE(again);
  EXPECT_NE(again.error().context.find("not in the member list"), std::string::npos);
}

TEST_F(PeersHostileTest, ASecondConnectionOfALaneReplacesTheFirst) {
  const NodeIdentity member = cluster.member(kTwo);
  ASSERT_TRUE(greet(member, hello_of(member)));
  const std::shared_ptr<PeerConnection> first = connection;
  ASSERT_TRUE(greet(member, hello_of(member)));
  EXPECT_FALSE(place.run(first->read(100)));
  ASSERT_TRUE(write(beat("new")));
  EXPECT_TRUE(place.run_until([&] { return heard.size() == 1; }));
}

TEST_F(PeersHostileTest, GarbageOfAMemberEndsItsConnection) {
  const NodeIdentity member = cluster.member(kTwo);
  ASSERT_TRUE(greet(member, hello_of(member)));
  ASSERT_TRUE(write("this is not a frame, whatever else it may be"));
  EXPECT_FALSE(place.run(connection->read(100)));
  EXPECT_TRUE(heard.empty());
}

/// A connection without TLS: what it reads until its end, after writing `bytes`.
ports::Task<std::string> talk_plainly(std::string address, std::string bytes) {
  constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);
  tcp::socket socket(co_await asio::this_coro::executor);
  const auto port = static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  const tcp::endpoint there(asio::ip::make_address("127.0.0.1"), port);
  co_await socket.async_connect(there, kAwait);
  co_await asio::async_write(socket, asio::buffer(bytes), kAwait);
  std::string answer;
  co_await asio::async_read(socket, asio::dynamic_buffer(answer), kAwait);
  co_return answer;
}

TEST_F(PeersHostileTest, WhoSpeaksNoTlsIsHungUpOn) {
  const std::string answer = place.run(talk_plainly(here(), "GET / HTTP/1.1\r\nHost: a\r\n\r\n"));
  EXPECT_LT(answer.size(), 10U);  // An alert of TLS at most.
}

TEST_F(PeersHostileTest, WhoSaysNothingIsHungUpOnAndHoldsUpNobody) {
  bool is_over = false;
  place.start(talk_plainly(here(), ""), [&](const std::string&) { is_over = true; });
  const NodeIdentity member = cluster.member(kTwo);
  ASSERT_TRUE(greet(member, hello_of(member)));
  EXPECT_FALSE(is_over);
  EXPECT_TRUE(place.run_until([&] { return is_over; }));
}

// A node that was stopped, or hangs: its kernel takes what fits and then nothing more.
TEST_F(PeersHostileTest, APeerThatStopsReadingHoldsUpNobodyElse) {
  asio::io_context elsewhere;
  TlsPeers hanging(elsewhere.get_executor(), timers, cluster.member(kThree), PeerRoster());
  const auto port = hanging.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  const std::map<NodeId, std::string> members{
      {kOne, here()}, {kTwo, here()}, {kThree, "127.0.0.1:" + std::to_string(*port)}};
  hanging.set_members(members);
  hanging.serve();
  peers.set_members(members);
  std::thread runs([&elsewhere] { elsewhere.run(); });
  core::Result<std::string> asked;
  do {
    asked = place.run(peers.ask(kThree, PeerTopic::beat, "", 60s));
  } while (asked.error().context.find("does not handle this type of request") == std::string::npos);
  elsewhere.stop();
  runs.join();

  const std::string long_message(std::size_t{1} << 20, 'x');
  for (int i = 0; i < 100; ++i) peers.post(kThree, PeerTopic::beat, long_message);
  const NodeIdentity member = cluster.member(kTwo);
  ASSERT_TRUE(greet(member, hello_of(member)));
  ASSERT_TRUE(write(beat("1")));
  EXPECT_TRUE(place.run_until([&] { return heard.size() == 1; }));
  asked = place.run(peers.ask(kThree, PeerTopic::beat, "", 60s));
  ASSERT_FALSE(asked);
  EXPECT_EQ(asked.error().code, Errc::unavailable);  // Within a second: rule Q41.
}

// Rule Q41: evidence that waited for a connection is worth nothing.
TEST_F(PeersHostileTest, WhatHasWaitedForASecondIsNotSentAnyMore) {
  TlsPeers late(place.executor(), timers, cluster.member(kThree), PeerRoster());
  const auto port = late.listen("127.0.0.1", 0);
  ASSERT_TRUE(port);
  const std::map<NodeId, std::string> members{{kOne, here()},
                                              {kThree, "127.0.0.1:" + std::to_string(*port)}};
  late.set_members(members);
  late.on_post(PeerTopic::beat,
               [this](NodeId, std::string message) { heard.push_back(std::move(message)); });
  peers.set_members(members);
  peers.post(kThree, PeerTopic::beat, "old");
  for (int i = 0; i < 2; ++i) {  // A second each.
    const auto asked = place.run(peers.ask(kThree, PeerTopic::beat, "", 60s));
    ASSERT_FALSE(asked);
    EXPECT_EQ(asked.error().code, Errc::unavailable);
  }
  late.serve();
  while (heard.empty()) {
    peers.post(kThree, PeerTopic::beat, "new");
    (void)place.run(peers.ask(kThree, PeerTopic::beat, "", 60s));
  }
  EXPECT_EQ(heard.front(), "new");
}

TEST_F(PeersHostileTest, APeerThatNeverAnswersAHelloHoldsUpNobodyElse) {
  tcp::acceptor deaf(place.executor(), tcp::endpoint(asio::ip::make_address("127.0.0.1"), 0));
  const NodeIdentity member = cluster.member(kTwo);
  const std::string there = "127.0.0.1:" + std::to_string(deaf.local_endpoint().port());
  peers.set_members({{kOne, here()}, {kThree, there}, {kTwo, here()}});
  const std::string long_message(std::size_t{1} << 20, 'x');
  for (int i = 0; i < 300; ++i) peers.post(kThree, PeerTopic::beat, long_message);

  ASSERT_TRUE(greet(member, hello_of(member)));
  ASSERT_TRUE(write(beat("1")));
  EXPECT_TRUE(place.run_until([&] { return heard.size() == 1; }));
  const auto asked = place.run(peers.ask(kThree, PeerTopic::beat, "", 60s));
  ASSERT_FALSE(asked);
  EXPECT_EQ(asked.error().code, Errc::unavailable);  // Within a second: rule Q41.
}

}  // namespace peers_hostile_test
}  // namespace
}  // namespace adapters
