#include "containers/adapters/peers/usher.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/adapters/tls/keys.h"
#include "base/core/encoding/codec.h"

namespace adapters {

using core::Errc;

namespace {

// A request holds names and a key; an answer the addresses of all nodes.
constexpr std::size_t kLongestRequest = std::size_t{64} << 10;
constexpr std::size_t kLongestAnswer = std::size_t{4} << 20;
// The log may be between two leaders.
constexpr core::Time kAnswerLimit = std::chrono::seconds(30);

core::Result<GivenIdentity> give(const PeerHub& hub, const Admission& admission,
                                 std::string_view public_key) {
  const std::optional<Authority> signer = hub.identity.signer();
  if (!signer) return core::fail(Errc::unavailable, "this node can no longer sign certificates");
  const CertificateSubject subject{admission.node, hub.identity.cluster, hub.identity.generation};
  GivenIdentity given;
  TRY(given.certificate, issue_certificate(*signer, subject, public_key, hub.timers.wall_now()));
  given.node = subject.node;
  given.cluster = subject.cluster;
  given.generation = subject.generation;
  given.authority = signer->certificate;
  if (admission.is_voter) given.authority_key = signer->key;
  given.members = admission.members;
  given.sealing_key = hub.identity.sealing_key;
  given.next.certificate = hub.identity.next.certificate;
  if (admission.is_voter) given.next.key = hub.identity.next.key;
  given.former_authority = hub.identity.former_authority;
  return given;
}

ports::Task<core::Result<GivenIdentity>> take_in(PeerHubPtr hub, std::string payload) {
  const auto request = core::decoded<JoinRequest>(payload);
  if (!request) {
    co_return core::fail(Errc::invalid,
                         "the join request is malformed or from an unsupported release");
  }
  Applicant applicant;
  applicant.token_hash = fingerprint_of(request->secret);
  applicant.name = request->name;
  applicant.address = request->address;
  applicant.key = fingerprint_of(request->public_key);
  const core::Result<Admission> admission = co_await hub->roster.admit(std::move(applicant));
  if (!admission) co_return std::unexpected<core::Error>(admission.error());
  if (hub->is_stopped) {
    co_return core::fail(Errc::unknown, "the node that received the join request is stopping");
  }
  spdlog::info("{} is joining as {} with address {}", request->name, name_of(admission->node),
               request->address);
  co_return give(*hub, *admission, request->public_key);
}

/// For the key that the node has proved to hold: an expired certificate does not change who it is.
core::Result<GivenIdentity> serve_renewal(const PeerHub& hub, const PeerProof& proof,
                                          std::string_view public_key) {
  const core::NodeId node = proof.certificate.subject.node;
  const std::optional<KnownNode> known = hub.known(node);
  if (!known || known->key != proof.certificate.key ||
      fingerprint_of(public_key) != proof.certificate.key) {
    return core::fail(Errc::invalid,
                      fmt::format("{} is not registered with this key", name_of(node)));
  }
  return give(hub, Admission{node, known->is_voter, hub.members}, public_key);
}

}  // namespace

ports::Task<void> usher_in(PeerHubPtr hub, std::shared_ptr<PeerConnection> connection,
                           PeerWish wish, std::optional<PeerProof> proof) {
  connection->expect_within(kHandshakeLimit);
  core::Result<PeerFrame> request = co_await connection->read(kLongestRequest);
  connection->relax();
  if (!request || hub->is_stopped) co_return;

  core::Result<GivenIdentity> given =
      core::fail(Errc::unavailable,
                 fmt::format("{} is not a voter and cannot sign certificates; contact a voter",
                             name_of(hub->identity.node)));
  if (hub->identity.signer() && wish == PeerWish::renew) {
    given = serve_renewal(*hub, *proof, request->payload);
  } else if (hub->identity.signer() && hub->roster.admit) {
    given = co_await take_in(hub, std::move(request->payload));
  }
  const FrameHead head{.kind = given ? FrameKind::answer : FrameKind::failure};
  std::vector<std::string> frames;
  frames.push_back(make_frame(head, given ? core::encoded(*given) : encode_failure(given.error())));
  (void)co_await connection->write(std::move(frames));
}

ports::Task<core::Result<NodeIdentity>> ask_for_identity(std::shared_ptr<PeerConnection> connection,
                                                         PeerHello hello, std::string request,
                                                         std::string key) {
  CO_TRY(const PeerHello there, co_await exchange_hellos(connection, hello));
  if (hello.cluster.is_known() && there.cluster != hello.cluster) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("the peer belongs to cluster {}, but this node belongs to cluster {}",
                    text_of(there.cluster), text_of(hello.cluster)));
  }
  connection->expect_within(kAnswerLimit);
  std::vector<std::string> frames;
  frames.push_back(make_frame(FrameHead{.kind = FrameKind::question}, request));
  CO_TRY_VOID(co_await connection->write(std::move(frames)));
  CO_TRY(const PeerFrame frame, co_await connection->read(kLongestAnswer));
  if (frame.head.kind == FrameKind::failure) {
    co_return std::unexpected<core::Error>(parse_failure(frame.payload));
  }
  CO_TRY(const GivenIdentity given, core::decoded<GivenIdentity>(frame.payload));
  NodeIdentity identity;
  identity.node = given.node;
  identity.cluster = given.cluster;
  identity.generation = given.generation;
  identity.key = std::move(key);
  identity.certificate = given.certificate;
  identity.authority = given.authority;
  identity.authority_key = given.authority_key;
  identity.members = given.members;
  identity.sealing_key = given.sealing_key;
  identity.next = given.next;
  identity.former_authority = given.former_authority;
  co_return identity;
}

}  // namespace adapters
