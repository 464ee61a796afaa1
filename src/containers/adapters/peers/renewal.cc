#include "containers/adapters/peers/renewal.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "base/adapters/tls/keys.h"
#include "base/core/check.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/peers/connection.h"
#include "containers/adapters/peers/usher.h"

namespace adapters {

using core::Errc;

namespace {

namespace asio = boost::asio;

// A node that was just given a vote has its certificate to sign with soon after.
constexpr core::Time kLookInterval = std::chrono::seconds(5);
constexpr core::Time kRotationLook = std::chrono::milliseconds(500);
constexpr core::WallMs kDayMs = 86'400'000;

bool lacks_key(const PeerHub& hub) {
  const std::optional<KnownNode> self = hub.known(hub.identity.node);
  return self && self->is_voter && hub.identity.authority_key.empty();
}

/// What the node there would have this one be.
ports::Task<core::Result<NodeIdentity>> ask_voter(PeerHubPtr hub, core::NodeId node,
                                                  std::string address) {
  CO_TRY(std::string public_key, public_key_of(hub->identity.key));
  const auto connection = std::make_shared<PeerConnection>(asio::ip::tcp::socket(hub->executor),
                                                           hub->tls, hub->timers.wall_now());
  connection->expect_within(kHandshakeLimit);
  CO_TRY_VOID(co_await connection->connect(std::move(address)));
  CO_TRY_VOID(co_await connection->shake_hands(asio::ssl::stream_base::client));
  if (hub->is_stopped) co_return core::fail(Errc::unavailable, "this node is stopping");
  // A node that was removed still has a certificate, and may say anything.
  CO_TRY(const std::optional<PeerProof> proof, proof_of(connection->stream()));
  if (!proof || !hub->may_talk(node, proof->certificate.key)) {
    co_return core::fail(Errc::invalid, "a different node responded at the voter's address");
  }
  const PeerHello hello = hub->hello(PeerWish::renew, PeerLane::quick);
  CO_TRY(NodeIdentity given,
         co_await ask_for_identity(connection, hello, std::move(public_key), hub->identity.key));
  if (given.node == hub->identity.node) co_return given;
  co_return core::fail(Errc::invalid, "the voter returned a certificate for a different node");
}

/// What this node makes of what a voter gave it.
using Take = std::function<core::Result<NodeIdentity>(const NodeIdentity& given)>;

/// One node after the other, until a voter gives what is of use.
ports::Task<core::Result<NodeIdentity>> ask_voters(PeerHubPtr hub, Take take) {
  std::map<core::NodeId, std::string> others = hub->members;
  others.erase(hub->identity.node);
  std::string problems = "the cluster has no other node";
  for (const auto& [node, address] : others) {
    const core::Result<NodeIdentity> given = co_await ask_voter(hub, node, address);
    core::Result<NodeIdentity> taken = given.and_then(take);
    if (taken) co_return taken;
    if (hub->is_stopped) break;
    problems = name_of(node) + ": " + taken.error().context;
  }
  co_return core::fail(Errc::unavailable, problems);
}

/// `own` with the certificate that was given. It goes over to the next keys if who gave it has.
core::Result<NodeIdentity> certified(NodeIdentity own, const NodeIdentity& given) {
  const bool is_next = !given.authority.empty() && given.authority == own.next.certificate;
  if (is_next) own = using_next_keys(std::move(own));
  if (given.authority != own.authority) {
    return core::fail(Errc::invalid, "the voter returned a certificate from a different CA");
  }
  own.generation = given.generation;
  own.certificate = given.certificate;
  own.authority_key = given.authority_key;
  own.members = given.members;
  return own;
}

/// A voter signs for itself; a learner asks.
ports::Task<core::Result<NodeIdentity>> renew(PeerHubPtr hub, NodeIdentity own) {
  if (const std::optional<Authority> signer = own.signer()) {
    CO_TRY(const std::string public_key, public_key_of(own.key));
    const CertificateSubject subject{own.node, own.cluster, own.generation};
    CO_TRY(own.certificate,
           issue_certificate(*signer, subject, public_key, hub->timers.wall_now()));
    co_return own;
  }
  const Take take = [own, hub](const NodeIdentity& given) -> core::Result<NodeIdentity> {
    if (hub->is_stopped) return core::fail(Errc::unavailable, "this node is stopping");
    TRY(const CertificateFacts facts, read_certificate(given.certificate));
    if (!is_renewal_due(facts, hub->timers.wall_now())) return certified(own, given);
    return core::fail(Errc::invalid,
                      "the voter's clock and this node's clock differ by more than an hour");
  };
  co_return co_await ask_voters(hub, take);
}

/// This node after that step of a rotation. Of one that is long over, as a node hears of it that
/// replays the log, nobody has the keys: nothing comes of it.
ports::Task<core::Result<NodeIdentity>> change_keys(PeerHubPtr hub, KeyChange change) {
  NodeIdentity own = hub->identity;
  if (own.authority == change.authority) {
    own.former_authority.clear();
    co_return own;
  }
  if (own.next.certificate == change.authority) {
    co_return co_await renew(hub, using_next_keys(std::move(own)));
  }
  if (change.drawn) co_return trusting(std::move(own), *change.drawn);
  const Take take = [&](const NodeIdentity& given) -> core::Result<NodeIdentity> {
    if (given.next.certificate == change.authority) return trusting(own, next_keys_of(given));
    return core::fail(Errc::unavailable, "the voter does not have the new keys yet");
  };
  co_return co_await ask_voters(hub, take);
}

/// Asks the node that proved to be of a later generation for a place in it. A voter gets none: it
/// may have decided things since that this generation does not know.
ports::Task<core::Result<NodeIdentity>> ask_successor(PeerHubPtr hub) {
  const core::NodeId node = hub->successor->node;
  const auto member = hub->members.find(node);
  if (member == hub->members.end()) {
    co_return core::fail(Errc::unavailable, "the address of " + name_of(node) + " is unknown");
  }
  CO_TRY(const NodeIdentity given, co_await ask_voter(hub, node, member->second));
  if (given.generation > hub->identity.generation) co_return certified(hub->identity, given);
  co_return core::fail(Errc::invalid,
                       name_of(node) + " returned a certificate for an old cluster generation");
}

/// Whom to listen to, and whom `clouduler emergency` asks, if the log does not say so.
ports::Task<void> keep_members(PeerHubPtr hub, WorkerPool& disk, std::string data_dir) {
  NodeIdentity known = hub->identity;
  known.members = hub->members;
  const auto write = [data_dir, known] { return store_identity(data_dir, known); };
  const auto stored = co_await disk.run(write);  // Beats must not wait for a disk.
  if (stored) hub->identity.members = std::move(known.members);
}

/// Durable first, then in use. Keys and what they signed change together or not at all.
ports::Task<core::Result<void>> become(PeerHubPtr hub, WorkerPool& disk, std::string data_dir,
                                       ports::Task<core::Result<NodeIdentity>> making) {
  CO_TRY(const NodeIdentity made, co_await std::move(making));
  if (hub->is_stopped) co_return core::fail(Errc::unavailable, "this node is stopping");
  const bool has_other_keys = made.sealing_key != hub->identity.sealing_key;
  const auto write = [=] {
    return has_other_keys ? exchange_identity(data_dir, made) : store_identity(data_dir, made);
  };
  CO_TRY_VOID(co_await disk.run(write));
  co_return hub->adopt(made);
}

/// Takes the step that is due. False: no keys are being rotated.
ports::Task<bool> rotate(PeerHubPtr hub, WorkerPool& disk, std::string data_dir,
                         std::string& told) {
  const auto change = hub->roster.key_change ? hub->roster.key_change() : std::nullopt;
  if (!change) co_return false;
  if (!has_made(hub->identity, *change)) {
    const auto done = co_await become(hub, disk, data_dir, change_keys(hub, *change));
    if (hub->is_stopped) co_return false;
    if (!done && done.error().context != told) {
      told = done.error().context;
      spdlog::info("key rotation is waiting on this node: {}", told);
    }
  }
  co_await hub->roster.report_keys(hub->identity);
  co_return true;
}

}  // namespace

ports::Task<void> run_renewal(PeerHubPtr hub, ports::Signal& stopped, WorkerPool& disk,
                              std::string data_dir) {
  std::string told;
  std::string told_of_keys;
  while (!hub->is_stopped) {
    if (hub->successor && hub->roster.follow) {
      core::Result<NodeIdentity> given = co_await ask_successor(hub);
      if (hub->is_stopped) co_return;
      if (given) {
        hub->roster.follow(std::move(*given));
        co_return;
      }
      if (given.error().context != told) {
        told = given.error().context;
        spdlog::warn("this node cannot join cluster generation {} yet: {}",
                     hub->successor->generation, told);
      }
    }
    const auto facts = read_certificate(hub->identity.certificate);
    CHECK(facts);  // It is in use.
    const core::WallMs now = hub->timers.wall_now();
    if (is_renewal_due(*facts, now) || lacks_key(*hub)) {
      const auto done = co_await become(hub, disk, data_dir, renew(hub, hub->identity));
      if (hub->is_stopped) co_return;
      if (done) {
        spdlog::info("renewed this node's certificate");
      } else if (done.error().context != told) {
        told = done.error().context;
        const std::string expiry =
            facts->ends_ms < now
                ? "has expired according to this node's clock"
                : fmt::format("expires in {} days", (facts->ends_ms - now) / kDayMs);
        spdlog::warn("cannot renew this node's certificate, which {}: {}", expiry, told);
      }
    }
    if (!hub->members.empty() && hub->members != hub->identity.members) {
      co_await keep_members(hub, disk, data_dir);
      if (hub->is_stopped) co_return;
    }
    const bool is_rotating = co_await rotate(hub, disk, data_dir, told_of_keys);
    if (hub->is_stopped) co_return;
    const core::Time next_look = hub->timers.now() + (is_rotating ? kRotationLook : kLookInterval);
    co_await ports::first_of(stopped.wait(), hub->timers.sleep_until(next_look));
  }
}

}  // namespace adapters
