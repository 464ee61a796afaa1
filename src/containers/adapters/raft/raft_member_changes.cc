#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/adapters/raft/raft_member.h"

namespace adapters {

// Who is a member, of RaftMember.

using core::Errc;
using core::NodeId;

namespace {

// Who lacks more has not caught up: giving it a vote would hold up the log.
constexpr std::uint64_t kMostBehind = 1'000;
// Election timeouts that a promotion waits for the member to catch up. It blocks other changes.
constexpr std::uint64_t kCatchUpElections = 4;

bool is_so(const RaftConfiguration& configuration, RaftMember::Change what, NodeId node) {
  const RaftServer* member = configuration.find(node);
  switch (what) {
    case RaftMember::Change::add: return member != nullptr;
    case RaftMember::Change::give_vote: return member != nullptr && member->role == kRaftVoter;
    case RaftMember::Change::take_vote: return member != nullptr && member->role == kRaftStandby;
    case RaftMember::Change::remove: return member == nullptr;
  }
  return false;
}

/// Keeps the order of the servers: the library tracks their progress by position.
std::vector<RaftServer> servers_after(std::vector<RaftServer> servers, RaftMember::Change what,
                                      NodeId node, const std::string& address) {
  const auto member = std::ranges::find(servers, core::raw(node), &RaftServer::id);
  switch (what) {
    case RaftMember::Change::add:
      servers.push_back({core::raw(node), address, kRaftStandby});
      break;
    case RaftMember::Change::give_vote: member->role = kRaftVoter; break;
    case RaftMember::Change::take_vote: member->role = kRaftStandby; break;
    case RaftMember::Change::remove: servers.erase(member); break;
  }
  return servers;
}

}  // namespace

ports::Standing RaftMember::standing() const {
  ports::Standing standing;
  standing.term = replica_.core().vote().term;
  standing.is_leader = leads();
  standing.is_settled = is_settled();
  standing.leader = replica_.core().leader();
  for (const RaftServer& server : replica_.entries().configuration().servers) {
    standing.members.push_back({node_of(server), server.address, server.role == kRaftVoter});
  }
  std::sort(standing.members.begin(), standing.members.end(),
            [](const auto& one, const auto& other) { return one.node < other.node; });
  return standing;
}

void RaftMember::resign() {
  if (replica_.is_alive() && standing().is_leader) replica_.resign();
}

std::vector<ports::Consensus::Progress> RaftMember::progress() const {
  std::vector<ports::Consensus::Progress> all;
  if (!leads()) return all;
  const std::uint64_t last = replica_.entries().last_index();
  for (const RaftServer& server : replica_.entries().configuration().servers) {
    const NodeId node = node_of(server);
    if (node != settings_.self) all.push_back({node, last - replica_.core().match_index(node)});
  }
  return all;
}

void RaftMember::change(Change what, NodeId node, const std::string& address, Answer<void> answer) {
  // Rule Q47: before its barrier is applied it does not know which members were agreed on.
  if (!replica_.is_alive() || !is_settled()) {
    return answer(core::fail(Errc::unavailable,
                             "this node is not the leader, or has only just been elected"));
  }
  const RaftEntries& entries = replica_.entries();
  if (is_so(entries.configuration(), what, node) &&
      is_so(entries.configuration_at(replica_.applied_index()), what, node)) {
    return answer({});
  }
  if (const auto allowed = may_change(what, node); !allowed) return answer(allowed);
  if (node == settings_.self) {
    // Its log would be the only one to say that it is out, and from then on it neither runs for the
    // lead nor votes: two voters would be stuck if it crashed now.
    answer(core::fail(
        Errc::unavailable,
        "this node is giving up leadership so that the next leader can make the change"));
    return replica_.resign();
  }
  auto servers = servers_after(entries.configuration().servers, what, node, address);
  if (!are_distinct(servers)) {
    return answer(core::fail(Errc::conflict, "another member has this address"));
  }
  change_ = {std::move(servers), std::move(answer), node,
             what == Change::give_vote ? entries.last_index() : 0,
             replica_.now_ms() + kCatchUpElections * settings_.election_ms};
  replica_.settle();
}

core::Result<void> RaftMember::may_change(Change what, NodeId node) const {
  const RaftConfiguration& configuration = replica_.entries().configuration();
  if (change_ || configuration.index > replica_.applied_index()) {
    return core::fail(Errc::conflict, "another membership change is in progress");
  }
  if (what == Change::add) return {};
  if (configuration.find(node) == nullptr) {
    return core::fail(Errc::not_found,
                      fmt::format("node {} is not a member of the Raft group", core::raw(node)));
  }
  if (what == Change::give_vote) {
    for (const auto& [other, behind] : progress()) {
      if (other != node || behind <= kMostBehind) continue;
      return core::fail(
          Errc::conflict,
          fmt::format("node {} is {} log entries behind; a new voter may be at most {} behind",
                      core::raw(node), behind, kMostBehind));
    }
    return {};
  }
  if (configuration.has_vote(node) && configuration.voters() == 1) {
    return core::fail(Errc::conflict,
                      fmt::format("node {} is the only voter, and the cluster needs at least one",
                                  core::raw(node)));
  }
  return {};
}

void RaftMember::advance_change() {
  if (!change_) return;
  if (change_->index != 0) {
    if (replica_.applied_index() >= change_->index) end_change({});
  } else if (replica_.core().match_index(change_->node) >= change_->catch_up_index) {
    change_->index = replica_.entries().last_index() + 1;
    replica_.submit(kRaftConfiguration, {encode_servers(change_->servers)});
  } else if (replica_.now_ms() >= change_->deadline_ms) {
    end_change(core::fail(Errc::conflict, "the node did not catch up with the Raft log in time"));
  }
}

void RaftMember::end_change(core::Result<void> result) {
  const Answer<void> answer = std::move(change_->answer);
  change_.reset();
  answer(std::move(result));
}

/// Earlier releases add a member as a spare, which receives no log, and promote it in a second
/// step. Their leader may have stopped in between.
void RaftMember::promote_spare() {
  if (change_ || !is_settled()) return;
  std::vector<RaftServer> servers = replica_.entries().configuration().servers;
  const auto spare = std::ranges::find(servers, kRaftSpare, &RaftServer::role);
  if (spare == servers.end()) return;
  spare->role = kRaftStandby;
  change_ = {std::move(servers), [](const core::Result<void>&) {}};
}

}  // namespace adapters
