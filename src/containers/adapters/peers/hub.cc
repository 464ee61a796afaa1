#include "containers/adapters/peers/hub.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>

#include "base/core/check.h"

namespace adapters {

using core::Errc;
using ports::PeerTopic;

PeerLane lane_of(PeerTopic topic) {
  switch (topic) {
    case PeerTopic::beat:
    case PeerTopic::probe: return PeerLane::quick;
    case PeerTopic::raft:
    case PeerTopic::proposal: return PeerLane::raft;
    case PeerTopic::snapshot:
    case PeerTopic::node: break;
  }
  return PeerLane::bulk;
}

std::string name_of(core::NodeId node) {
  return fmt::format("node {}", core::raw(node));
}

PeerHub::PeerHub(ports::asio::any_io_executor runs_on, ports::Timers& clock, NodeIdentity self,
                 PeerRoster asked)
    : executor(std::move(runs_on)), timers(clock), roster(std::move(asked)) {
  CHECK(adopt(std::move(self)));  // load_identity has looked at it.
}

core::Result<void> PeerHub::adopt(NodeIdentity renewed) {
  TRY(tls, make_member_context(renewed));
  identity = std::move(renewed);
  return {};
}

PeerHello PeerHub::hello(PeerWish wish, PeerLane lane) const {
  PeerHello hello;
  hello.wish = wish;
  hello.lane = static_cast<std::uint8_t>(lane);
  hello.cluster = identity.cluster;
  hello.generation = identity.generation;
  hello.node = identity.node;
  hello.address = own_address;
  return hello;
}

const std::string* PeerHub::address_of(core::NodeId node) const {
  const auto member = members.find(node);
  if (member == members.end()) return nullptr;
  const auto now = moved.find(node);
  return now == moved.end() ? &member->second : &now->second;
}

std::optional<KnownNode> PeerHub::known(core::NodeId node) const {
  return roster.find ? roster.find(node) : std::nullopt;
}

void PeerHub::note(core::NodeId node, const std::string& address, const std::string& problem) {
  // The errors of one outage alternate, for example between a timeout and "no route to host".
  constexpr std::size_t kMaxProblemsPerOutage = 16;
  std::set<std::string>& logged = problems_[node];
  if (problem.empty()) {
    if (!logged.empty()) spdlog::info("connected to {} at {}", name_of(node), address);
    logged.clear();
  } else if (logged.size() < kMaxProblemsPerOutage && logged.insert(problem).second) {
    spdlog::warn("no connection to {} at {}: {}", name_of(node), address, problem);
  }
}

void PeerHub::hear(core::NodeId from, PeerTopic topic, std::string message) const {
  const auto found = readers.find(topic);
  if (found == readers.end()) return;
  const ports::Peers::Reader reader = found->second;  // It may take itself off.
  reader(from, std::move(message));
}

bool PeerHub::belongs(core::NodeId node) const {
  return node != identity.node && (members.contains(node) || node > newest);
}

bool PeerHub::may_talk(core::NodeId node, const std::string& key) const {
  const std::optional<KnownNode> state = known(node);
  return belongs(node) && (!state || state->key == key);
}

void PeerHub::notice(const std::optional<PeerProof>& proof) {
  if (!proof) return;
  const CertificateSubject& other = proof->certificate.subject;
  const std::uint64_t latest = successor ? successor->generation : identity.generation;
  if (other.cluster != identity.cluster || other.generation <= latest) return;
  successor = other;
  if (roster.left_behind) roster.left_behind(other.node, other.generation);
}

/// A node of an earlier generation that the state counts among those of this one: it wants to know.
bool PeerHub::may_follow(const PeerHello& hello, const CertificateSubject& subject) const {
  const std::optional<KnownNode> state = known(hello.node);
  return hello.wish == PeerWish::renew && subject.generation < identity.generation && state &&
         state->generation == identity.generation;
}

core::Result<void> PeerHub::check(const PeerHello& hello,
                                  const std::optional<PeerProof>& proof) const {
  const std::string name = name_of(hello.node);
  if (!proof) {
    return core::fail(Errc::invalid,
                      name + " presented no certificate, which is allowed only when joining");
  }
  const CertificateSubject& subject = proof->certificate.subject;
  if (hello.cluster != identity.cluster || subject.cluster != identity.cluster) {
    return core::fail(Errc::invalid,
                      fmt::format("{} belongs to cluster {}, not to cluster {}", name,
                                  text_of(hello.cluster), text_of(identity.cluster)));
  }
  if (subject.node != hello.node) {
    return core::fail(Errc::invalid, fmt::format("{} presented the certificate of {}", name,
                                                 name_of(subject.node)));
  }
  const bool is_of_this =
      hello.generation == identity.generation && subject.generation == identity.generation;
  if (!is_of_this && !may_follow(hello, subject)) {
    return core::fail(
        Errc::fenced,
        fmt::format(
            "{} is in cluster generation {}, but {} is in generation {}. After a forced quorum "
            "recovery, the node with the older generation must rejoin with `clouduler join`",
            name, hello.generation, name_of(identity.node), identity.generation));
  }
  if (hello.node == identity.node) {
    return core::fail(Errc::conflict, name +
                                          " is also this node's ID; a data_dir was copied, or this "
                                          "node is connecting to its own address");
  }
  if (!belongs(hello.node)) {
    return core::fail(Errc::invalid, fmt::format("{} is not in the member list of {}", name,
                                                 name_of(identity.node)));
  }
  if (!may_talk(hello.node, proof->certificate.key)) {
    return core::fail(
        Errc::invalid,
        name + " presented a certificate for a different key than the one it joined with");
  }
  if (proof->is_not_yet_valid && hello.wish != PeerWish::renew) {
    return core::fail(Errc::invalid,
                      name + "'s certificate is not valid yet; check the clocks of both nodes");
  }
  if (proof->is_expired && hello.wish != PeerWish::renew) {
    return core::fail(Errc::invalid, name + "'s certificate has expired and must be renewed first");
  }
  return {};
}

}  // namespace adapters
