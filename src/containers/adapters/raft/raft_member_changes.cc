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

}  // namespace

ports::Standing RaftMember::standing() const {
  ports::Standing standing;
  standing.term = raft_.current_term;
  standing.is_leader = leads();
  standing.is_settled = is_settled();
  if (standing.is_leader) standing.leader = settings_.self;
  if (raft_.state == RAFT_FOLLOWER && raft_.follower_state.current_leader.id != 0) {
    standing.leader = NodeId{static_cast<std::uint32_t>(raft_.follower_state.current_leader.id)};
  }
  for (unsigned i = 0; i < raft_.configuration.n; ++i) {
    const raft_server& server = raft_.configuration.servers[i];
    standing.members.push_back(
        {NodeId{static_cast<std::uint32_t>(server.id)}, server.address, server.role == RAFT_VOTER});
  }
  std::sort(standing.members.begin(), standing.members.end(),
            [](const auto& one, const auto& other) { return one.node < other.node; });
  return standing;
}

std::vector<ports::Consensus::Progress> RaftMember::progress() const {
  std::vector<ports::Consensus::Progress> all;
  for (unsigned i = 0; leads() && i < raft_.configuration.n; ++i) {
    const raft_server& server = raft_.configuration.servers[i];
    if (server.id == raft_.id) continue;
    const std::uint64_t reached = raft_.leader_state.progress[i].match_index;
    const std::uint64_t last = io_.last_index();
    all.push_back({NodeId{static_cast<std::uint32_t>(server.id)}, last - std::min(last, reached)});
  }
  return all;
}

const raft_server* RaftMember::find(NodeId node) const {
  for (unsigned i = 0; i < raft_.configuration.n; ++i) {
    const raft_server& server = raft_.configuration.servers[i];
    if (server.id == core::raw(node)) return &server;
  }
  return nullptr;
}

void RaftMember::change(Change what, NodeId node, const std::string& address, Answer<void> answer) {
  // Rule Q47: before its barrier is applied it does not know which members were agreed on.
  if (!io_.is_alive() || !is_settled()) {
    return answer(core::fail(Errc::unavailable, "this node does not lead the log, or not yet"));
  }
  if (is_so(what, node)) return answer({});
  if (const auto allowed = may_change(what, node); !allowed) return answer(allowed);
  if (node == settings_.self) {
    // Its log would be the only one to say that it is out, and from then on it neither runs for the
    // lead nor votes: two voters would be stuck if it crashed now.
    answer(core::fail(Errc::unavailable,
                      "this node led the log until now; the next leader can do it"));
    return io_.resign();
  }
  change_answer_ = std::move(answer);
  if (const int status = begin_change(what, node, address); status != 0) end_change(status);
  io_.settle();
}

void RaftMember::end_change(int status) {
  is_changing_ = false;
  const raft_configuration& all = raft_.configuration;
  const bool has_new = std::any_of(all.servers, all.servers + all.n, [](const raft_server& server) {
    return server.role == RAFT_SPARE;
  });
  if (status == 0 && has_new) return;  // `give_log_to_new` does the rest.
  const Answer<void> answer = std::exchange(change_answer_, nullptr);
  if (!answer) return;
  status == 0 ? answer({}) : answer(tl::unexpected(error_of(status)));
}

/// The library takes in members that get nothing, not even the log. A leader may be gone before it
/// has changed that, so the next one does.
void RaftMember::give_log_to_new() {
  if (is_changing_ || !is_settled()) return;
  for (unsigned i = 0; i < raft_.configuration.n; ++i) {
    const raft_server& server = raft_.configuration.servers[i];
    if (server.role != RAFT_SPARE) continue;
    const NodeId node{static_cast<std::uint32_t>(server.id)};
    if (const int status = begin_change(Change::take_vote, node, ""); status != 0)
      end_change(status);
    return;
  }
}

bool RaftMember::is_so(Change what, NodeId node) const {
  const raft_server* member = find(node);
  switch (what) {
    case Change::add: return member != nullptr;
    case Change::give_vote: return member != nullptr && member->role == RAFT_VOTER;
    case Change::take_vote: return member != nullptr && member->role == RAFT_STANDBY;
    case Change::remove: return member == nullptr;
  }
  return false;
}

core::Result<void> RaftMember::may_change(Change what, NodeId node) const {
  if (is_changing_ || change_answer_)
    return core::fail(Errc::conflict, "another change of members is under way");
  const raft_server* member = find(node);
  if (what == Change::add) return {};
  if (member == nullptr) {
    return core::fail(Errc::not_found, fmt::format("node {} is no member", core::raw(node)));
  }
  if (what == Change::give_vote) {
    for (const auto& [other, behind] : progress()) {
      if (other != node || behind <= kMostBehind) continue;
      return core::fail(
          Errc::conflict,
          fmt::format("node {} lacks {} entries of the log, and may lack {} at most to "
                      "get a vote",
                      core::raw(node), behind, kMostBehind));
    }
    return {};
  }
  const raft_configuration& all = raft_.configuration;
  const auto voters =
      std::count_if(all.servers, all.servers + all.n,
                    [](const raft_server& server) { return server.role == RAFT_VOTER; });
  if (member->role == RAFT_VOTER && voters == 1) {
    return core::fail(Errc::conflict, fmt::format("node {} is the only one that votes: without it "
                                                  "nothing could be agreed on",
                                                  core::raw(node)));
  }
  return {};
}

int RaftMember::begin_change(Change what, NodeId node, const std::string& address) {
  is_changing_ = true;
  change_.data = this;
  const raft_id id = core::raw(node);
  const raft_change_cb done = [](raft_change* change, int status) {
    static_cast<RaftMember*>(change->data)->end_change(status);
  };
  switch (what) {
    case Change::add: return raft_add(&raft_, &change_, id, address.c_str(), done);
    case Change::give_vote: return raft_assign(&raft_, &change_, id, RAFT_VOTER, done);
    case Change::take_vote: return raft_assign(&raft_, &change_, id, RAFT_STANDBY, done);
    case Change::remove: return raft_remove(&raft_, &change_, id, done);
  }
  return RAFT_INVALID;
}

}  // namespace adapters
