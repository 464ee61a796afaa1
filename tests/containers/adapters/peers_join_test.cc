#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/tls/keys.h"
#include "containers/adapters/identity/join_token.h"
#include "containers/adapters/peers/join.h"
#include "containers/adapters/peers/tls_peers.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {
namespace peers_join_test {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using core::Errc;
using core::NodeId;

constexpr core::ClusterIdentity kCluster{1, 2};

/// The machine's clock, moved.
class MovedTimers final : public ports::Timers {
 public:
  core::Time now() const override { return clock_.now(); }
  core::WallMs wall_now() const override { return clock_.wall_now() + moved_ms; }
  ports::Task<void> sleep_until(core::Time wake_at) override { return clock_.sleep_until(wake_at); }

  core::WallMs moved_ms = 0;

 private:
  AsioTimers clock_;
};

constexpr core::WallMs kDayMs = 86'400'000;

/// What apply makes of IssueToken and AddNode.
struct Roster {
  struct Row {
    std::string name;
    std::string address;
    std::string token;
    KnownNode known;
  };
  std::map<NodeId, Row> nodes;
  std::set<std::string> tokens;
  bool makes_voters = true;
  std::uint64_t latest = 1;  // Generation.
  std::set<NodeId> asked_for;

  core::Result<Admission> add(const Applicant& applicant) {
    Admission admission;
    for (const auto& [node, row] : nodes) {
      // A repeat, or one that was left behind and has a new token.
      const auto may_return = [&, row = &row] {
        return row->token == applicant.token_hash ||
               (row->known.generation < latest && tokens.erase(applicant.token_hash) > 0);
      };
      if (row.known.key == applicant.key && may_return()) {
        admission.node = node;
      } else if (row.name == applicant.name) {
        return core::fail(Errc::conflict, "there is a node " + applicant.name + " already");
      }
    }
    if (admission.node == NodeId{}) {
      if (tokens.erase(applicant.token_hash) == 0) {
        return core::fail(Errc::not_found, "the token was used, revoked or has expired");
      }
      admission.node = NodeId{static_cast<std::uint32_t>(nodes.size() + 1)};
      nodes[admission.node] = {
          applicant.name, applicant.address, applicant.token_hash, {applicant.key, makes_voters}};
    }
    admission.is_voter = nodes.at(admission.node).known.is_voter;
    for (const auto& [node, row] : nodes) admission.members[node] = row.address;
    return admission;
  }

  PeerRoster asked() {
    PeerRoster roster;
    roster.admit = [this](Applicant applicant) { return answer(this, std::move(applicant)); };
    roster.find = [this](NodeId node) -> std::optional<KnownNode> {
      asked_for.insert(node);
      const auto found = nodes.find(node);
      return found == nodes.end() ? std::nullopt : std::optional(found->second.known);
    };
    return roster;
  }
  static ports::Task<core::Result<Admission>> answer(Roster* self, Applicant applicant) {
    co_return self->add(applicant);
  }
};

class PeersJoinTest : public testing::Test {
 protected:
  PeersJoinTest() {
    const auto founded = found_identity(scratch.path() + "/1", kCluster, "", timers.wall_now());
    EXPECT_TRUE(founded);
    first = begin(*founded);
    roster.nodes[NodeId{1}] = {
        "a", addresses[NodeId{1}], "", {fingerprint_of(*public_key_of(founded->key)), true}};
  }

  std::unique_ptr<TlsPeers> begin(const NodeIdentity& identity) {
    return begin(identity, roster.asked());
  }
  std::unique_ptr<TlsPeers> begin(const NodeIdentity& identity, PeerRoster asked) {
    auto peers = std::make_unique<TlsPeers>(place.executor(), timers, identity, std::move(asked));
    const auto port = peers->listen("127.0.0.1", 0);
    EXPECT_TRUE(port);
    addresses[identity.node] = "127.0.0.1:" + std::to_string(port.value_or(0));
    peers->serve();
    return peers;
  }

  JoinToken issue() {
    const auto token = make_join_token({addresses[NodeId{1}]}, first->identity().authority);
    EXPECT_TRUE(token);
    roster.tokens.insert(fingerprint_of(token->secret));
    return *token;
  }

  core::Result<NodeIdentity> join(const JoinToken& token, const std::string& name) {
    return place.run(join_cluster(timers, scratch.path() + "/" + name, token, name, "b:1"));
  }

  tests::Scratch scratch;
  tests::RealPlace place;
  MovedTimers timers;
  Roster roster;
  std::map<NodeId, std::string> addresses;
  std::unique_ptr<TlsPeers> first;
};

TEST_F(PeersJoinTest, WhoHasATokenBecomesAMemberThatOthersTalkTo) {
  const auto joined = join(issue(), "b");
  ASSERT_TRUE(joined) << joined.error().context;
  EXPECT_EQ(joined->node, NodeId{2});
  EXPECT_EQ(joined->cluster, kCluster);
  EXPECT_EQ(joined->members.size(), 2U);
  EXPECT_EQ(joined->authority_key, first->identity().authority_key);  // Rule Q32.
  EXPECT_EQ(load_identity(scratch.path() + "/b"), *joined);

  const auto second = begin(*joined);
  first->set_members(addresses);
  second->set_members(addresses);
  first->on_ask(
      ports::PeerTopic::probe,
      [](NodeId, std::string) -> ports::Task<core::Result<std::string>> { co_return "welcome"; });
  core::Result<std::string> answer;
  do {
    answer = place.run(second->ask(NodeId{1}, ports::PeerTopic::probe, "", 30s));
  } while (!answer && answer.error().code == Errc::unavailable);
  EXPECT_EQ(answer, "welcome");
}

TEST_F(PeersJoinTest, ALearnerGetsNoKeyToSignWithUntilItIsAVoter) {
  roster.makes_voters = false;
  const auto joined = join(issue(), "b");
  ASSERT_TRUE(joined);
  EXPECT_TRUE(joined->authority_key.empty());
  EXPECT_EQ(joined->sealing_key, first->identity().sealing_key);

  const auto second = begin(*joined);
  first->set_members(addresses);
  second->set_members(addresses);
  roster.nodes[NodeId{2}].known.is_voter = true;
  asio::co_spawn(place.executor(), second->run_renewal(scratch.path() + "/b"), asio::detached);
  EXPECT_TRUE(place.run_until([&] { return !second->identity().authority_key.empty(); }));
  EXPECT_EQ(load_identity(scratch.path() + "/b"), second->identity());
}

TEST_F(PeersJoinTest, ATokenWorksOnceButARepeatedJoinGetsTheSameNumber) {
  const JoinToken token = issue();
  const auto lost = join(token, "b");
  ASSERT_TRUE(lost);
  // Its answer never arrived: all that is left is the node's key.
  std::filesystem::remove(scratch.path() + "/b/identity/node");
  const auto repeated = join(token, "b");
  ASSERT_TRUE(repeated) << repeated.error().context;
  EXPECT_EQ(repeated->node, lost->node);

  const auto other = join(token, "c");
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code, Errc::not_found);
  EXPECT_EQ(other.error().context, "the token was used, revoked or has expired");
  const auto present = join(issue(), "b");
  ASSERT_FALSE(present);
  EXPECT_EQ(present.error().code, Errc::conflict);
}

TEST_F(PeersJoinTest, ATakenNameIsSaid) {
  const auto joined = join(issue(), "a");
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error(), (core::Error{Errc::conflict, "there is a node a already"}));
}

// The secret is not told to somebody who only has the address.
TEST_F(PeersJoinTest, AnotherClusterIsNotAsked) {
  JoinToken token = issue();
  token.authority = fingerprint_of("another key");
  const auto joined = join(token, "b");
  ASSERT_FALSE(joined);
  EXPECT_EQ(joined.error().code, Errc::invalid);
  EXPECT_NE(joined.error().context.find("does not match the fingerprint in the join token"),
            std::string::npos);
  EXPECT_EQ(roster.nodes.size(), 1U);
}

TEST_F(PeersJoinTest, TheNextAddressIsTriedWhenOneDoesNotAnswer) {
  JoinToken token = issue();
  token.addresses.insert(token.addresses.begin(), "127.0.0.1:1");
  const auto joined = join(token, "b");
  EXPECT_TRUE(joined) << joined.error().context;
  const auto nobody = join(JoinToken{{"127.0.0.1:1"}, token.authority, "x"}, "c");
  ASSERT_FALSE(nobody);
  EXPECT_EQ(nobody.error().code, Errc::unavailable);
  EXPECT_NE(nobody.error().context.find("127.0.0.1:1: "), std::string::npos);
}

// Rule Q17: a certificate that ran out while its machine was off is renewed, and the node stays who
// it is.
TEST_F(PeersJoinTest, AnExpiredCertificateIsGoodForNothingButItsRenewal) {
  roster.makes_voters = false;
  const auto joined = join(issue(), "b");
  ASSERT_TRUE(joined);
  const auto second = begin(*joined);
  first->set_members(addresses);
  second->set_members(addresses);

  timers.moved_ms = 100 * kDayMs;
  asio::co_spawn(place.executor(), first->run_renewal(scratch.path() + "/1"), asio::detached);
  const std::string old = first->identity().certificate;
  ASSERT_TRUE(place.run_until([&] { return first->identity().certificate != old; }));
  const auto refused = place.run(second->ask(NodeId{1}, ports::PeerTopic::probe, "", 5s));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::unavailable);
  EXPECT_NE(refused.error().context.find("has expired"), std::string::npos)
      << refused.error().context;

  asio::co_spawn(place.executor(), second->run_renewal(scratch.path() + "/b"), asio::detached);
  ASSERT_TRUE(
      place.run_until([&] { return second->identity().certificate != joined->certificate; }));
  EXPECT_EQ(second->identity().node, joined->node);
  EXPECT_EQ(second->identity().key, joined->key);
  core::Result<std::string> answer;
  do {  // Nobody answers this topic, but the node is heard.
    answer = place.run(second->ask(NodeId{1}, ports::PeerTopic::probe, "", 5s));
  } while (!answer && answer.error().context.find("does not handle this type of request") ==
                          std::string::npos);
}

TEST_F(PeersJoinTest, ALearnerRenewsAFutureCertificateAtAVoterWithACorrectClock) {
  const NodeIdentity voter = join(issue(), "b").value();
  roster.makes_voters = false;
  NodeIdentity learner = join(issue(), "c").value();
  timers.moved_ms = 30 * kDayMs;  // Only node 1 uses this clock.
  learner.certificate = issue_certificate(*voter.signer(), {learner.node, kCluster, 1},
                                          *public_key_of(learner.key), timers.wall_now())
                            .value();
  AsioTimers correct;
  TlsPeers second(place.executor(), correct, voter, roster.asked());
  TlsPeers third(place.executor(), correct, learner, roster.asked());
  addresses[voter.node] = "127.0.0.1:" + std::to_string(second.listen("127.0.0.1", 0).value());
  addresses[learner.node] = "c:1";
  second.serve();
  for (TlsPeers* peers : {first.get(), &second, &third}) peers->set_members(addresses);
  asio::co_spawn(place.executor(), third.run_renewal(scratch.path() + "/c"), asio::detached);
  ASSERT_TRUE(place.run_until([&] { return third.identity().certificate != learner.certificate; }));
  EXPECT_LT(read_certificate(third.identity().certificate)->begins_ms, correct.wall_now());
}

TEST_F(PeersJoinTest, AClusterThatWasCreatedWithAWrongClockAdmitsNodes) {
  for (const core::WallMs days : {-100, 4000}) {  // The CA is not valid yet, or has expired.
    timers.moved_ms = days * kDayMs;
    const std::string name = "n" + std::to_string(days);
    const auto refused = join(issue(), name);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().context.find("check the clocks"), std::string::npos);
    const NodeIdentity stored = first->identity();
    first = begin(stored);
    asio::co_spawn(place.executor(), first->run_renewal(scratch.path() + "/1"), asio::detached);
    ASSERT_TRUE(place.run_until([&] { return first->identity() != stored; }));
    const auto joined = join(issue(), name);
    EXPECT_TRUE(joined) << joined.error().context;
    first = begin(first->identity());  // Ends the renewals.
  }
}

/// An emergency has made node 2 the first of a later generation.
class PeersAfterEmergencyTest : public PeersJoinTest {
 protected:
  static constexpr std::uint64_t kNext = 1'000'002;

  PeersAfterEmergencyTest() {
    roster.makes_voters = false;
    old = join(issue(), "b").value();
    roster.makes_voters = true;
    NodeIdentity survivor = join(issue(), "c").value();
    survivor.generation = kNext;
    survivor.certificate =
        issue_certificate(*survivor.signer(), {survivor.node, survivor.cluster, kNext},
                          *public_key_of(survivor.key), timers.wall_now())
            .value();
    third = begin(survivor);
    roster.nodes.at(survivor.node).known.generation = roster.latest = kNext;
  }

  /// The learner, with what it is told.
  void begin_second() {
    PeerRoster asked;
    asked.left_behind = [this](NodeId node, std::uint64_t generation) {
      left_behind = {node, generation};
    };
    asked.follow = [this](const NodeIdentity& identity) { followed = identity; };
    second = begin(old, std::move(asked));
    for (TlsPeers* peers : {second.get(), third.get()}) peers->set_members(addresses);
    asio::co_spawn(place.executor(), second->run_renewal(scratch.path() + "/b"), asio::detached);
    third->post(old.node, ports::PeerTopic::beat, "");
  }

  NodeIdentity old;
  std::unique_ptr<TlsPeers> second;
  std::unique_ptr<TlsPeers> third;
  std::pair<NodeId, std::uint64_t> left_behind;
  std::optional<NodeIdentity> followed;
};

// Rule Q48.
TEST_F(PeersAfterEmergencyTest, ALearnerGetsAPlaceInTheNextGeneration) {
  roster.nodes.at(old.node).known.generation = kNext;
  begin_second();
  ASSERT_TRUE(place.run_until([&] { return followed.has_value(); }));
  EXPECT_EQ(left_behind, std::pair(third->identity().node, kNext));
  EXPECT_EQ(followed->node, old.node);
  EXPECT_EQ(followed->key, old.key);
  EXPECT_EQ(followed->generation, kNext);
  ASSERT_TRUE(exchange_identity(scratch.path() + "/b", *followed));
  EXPECT_EQ(load_identity(scratch.path() + "/b"), *followed);
}

TEST_F(PeersAfterEmergencyTest, WhoWasLeftBehindIsRefusedUntilItJoinsAgain) {
  begin_second();
  ASSERT_TRUE(place.run_until([&] { return left_behind.second == kNext; }));
  const auto refused =
      place.run(second->ask(third->identity().node, ports::PeerTopic::probe, "", 5s));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().context.find("must rejoin"), std::string::npos)
      << refused.error().context;
  EXPECT_FALSE(followed);

  JoinToken token = issue();
  token.addresses = {addresses[third->identity().node]};
  const auto again = place.run(rejoin_cluster(timers, old, token, "b", "b:1"));
  ASSERT_TRUE(again) << again.error().context;
  EXPECT_EQ(again->node, old.node);
  EXPECT_EQ(again->generation, kNext);
  EXPECT_EQ(again->key, old.key);
}

TEST_F(PeersJoinTest, AMemberCannotJoinAgain) {
  const auto joined = join(issue(), "b");
  ASSERT_TRUE(joined);
  const std::size_t members = roster.nodes.size();
  const auto again = place.run(rejoin_cluster(timers, *joined, issue(), "b", "b:1"));
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code, Errc::conflict);

  roster.nodes.erase(joined->node);
  EXPECT_FALSE(place.run(rejoin_cluster(timers, *joined, issue(), "b", "b:1")));
  EXPECT_EQ(roster.nodes.size(), members - 1) << "a refused join has added a node";

  NodeIdentity foreign = *joined;
  foreign.cluster = {5, 6};
  const auto elsewhere = place.run(rejoin_cluster(timers, foreign, issue(), "b", "b:1"));
  ASSERT_FALSE(elsewhere);
  EXPECT_NE(elsewhere.error().context.find("the peer belongs to cluster"), std::string::npos);
}

// Rule Q17.
TEST_F(PeersJoinTest, ARemovedNodeGetsNoCertificate) {
  roster.makes_voters = false;
  const auto joined = join(issue(), "b");
  ASSERT_TRUE(joined);
  const auto second = begin(*joined, PeerRoster());
  first->set_members(addresses);
  second->set_members(addresses);
  roster.nodes.erase(NodeId{2});
  roster.asked_for.clear();
  timers.moved_ms = 61 * kDayMs;
  asio::co_spawn(place.executor(), second->run_renewal(scratch.path() + "/b"), asio::detached);
  ASSERT_TRUE(place.run_until([&] { return roster.asked_for.contains(NodeId{2}); }));
  // What the refusal left to do is done before the next answer comes.
  (void)place.run(second->ask(NodeId{1}, ports::PeerTopic::probe, "", 5s));
  EXPECT_EQ(second->identity().certificate, joined->certificate);
}

}  // namespace peers_join_test
}  // namespace
}  // namespace adapters
