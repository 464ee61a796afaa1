#include "sim/consensus.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "sim/draw.h"

namespace sim {

using core::Errc;
using core::fail;
using core::NodeId;
using core::Result;
using ports::Task;
using std::chrono::milliseconds;

namespace {

constexpr core::Time kTick = milliseconds(25);
// As of adapters::RaftOptions.
constexpr core::Time kElection = milliseconds(500);
constexpr core::Time kAnswerPatience = std::chrono::seconds(2);

bool is_same(const std::vector<ports::Member>& left, const std::map<NodeId, ports::Member>& right) {
  return std::equal(left.begin(), left.end(), right.begin(), right.end(),
                    [](const auto& a, const auto& b) { return a == b.second; });
}

}  // namespace

// ---- the group -------------------------------------------------------------------------------

SimGroup::SimGroup(SimWorld& world, PeerNet& net, SimLogStore& log)
    : world_(world), net_(net), log_(log) {
  world_.at(world_.now() + kTick, [this] { tick(); });
}

void SimGroup::begin(NodeId node) {
  members_[node] = {.node = node, .address = "", .is_voter = true};
}

void SimGroup::begin_from(NodeId node, ports::LogSnapshot snapshot) {
  begin(node);
  log_.begin_after(snapshot);
  seats_[node].stored = snapshot.index;
  seats_[node].snapshot = snapshot;
  base_ = std::move(snapshot);
}

std::optional<NodeId> SimGroup::leader() const {
  std::optional<NodeId> found;
  std::uint64_t term = 0;
  for (const auto& [node, seat] : seats_) {
    if (!is_awake(seat) || !seat.is_leader || seat.term <= term) continue;
    found = node;
    term = seat.term;
  }
  return found;
}

bool SimGroup::hear_each_other(NodeId one, NodeId other) {
  return one == other || (net_.carries(one, other) && net_.carries(other, one));
}

core::Time SimGroup::draw_patience() {
  return draw_time(world_.random(), kElection, 2 * kElection);
}

void SimGroup::notify(Seat& seat) {
  if (!is_awake(seat)) return;
  seat.process->committed_.notify_all();
  asio::post(seat.process->executor_, [process = seat.process] { process->listener_(); });
}

void SimGroup::tick() {
  world_.at(world_.now() + kTick, [this] { tick(); });
  for (auto& [node, seat] : seats_) {
    if (!is_awake(seat)) continue;
    seat.alive = world_.now();
    if (seat.is_leader) {
      lead(node, seat);
    } else if (world_.now() - seat.heard > seat.patience) {
      campaign(node, seat);
    }
  }
}

bool SimGroup::has_majority(NodeId self, const std::function<bool(const Seat&)>& backs) {
  std::size_t voters = 0;
  std::size_t votes = 0;
  for (const auto& [node, member] : members_) {
    if (!member.is_voter) continue;
    voters += 1;
    const Seat& seat = seats_[node];
    votes += is_awake(seat) && hear_each_other(self, node) && backs(seat);
  }
  return votes > voters / 2;
}

void SimGroup::lead(NodeId self, Seat& seat) {
  const auto follows = [&seat](const Seat& other) { return other.term <= seat.term; };
  if (has_majority(self, follows)) {
    seat.sure = world_.now();
  } else if (leaders_give_up && world_.now() - seat.sure > kElection) {
    return step_down(seat, seat.term);
  }
  for (auto& [node, other] : seats_) {
    if (node == self || !is_awake(other)) continue;
    if (other.term > seat.term) {
      if (net_.carries(node, self)) return step_down(seat, other.term);
      continue;
    }
    // A member that was removed is not spoken to any more.
    if (!members_.contains(node) || !net_.carries(self, node)) continue;
    const bool was_away = world_.now() - std::exchange(other.led, world_.now()) > kElection;
    if (was_away) other.fed_from = world_.now() + draw_time(world_.random(), {}, most_catch_up);
    const bool is_news = other.term != seat.term || other.leader != self ||
                         other.committed != seat.committed || !is_same(other.members, members_);
    other.term = seat.term;
    other.leader = self;
    other.is_leader = false;
    other.heard = world_.now();
    if (!net_.carries(node, self) || world_.now() < other.fed_from) continue;
    other.stored = seat.stored;
    other.committed = std::max(other.committed, seat.committed);
    other.members = seat.members;
    if (is_news) notify(other);
  }
  commit(self, seat);
}

/// With the votes of a majority that hears of no leader either and has no more than this one.
void SimGroup::campaign(NodeId self, Seat& seat) {
  seat.heard = world_.now();  // Again later, if it does not work.
  seat.patience = draw_patience();
  const auto member = members_.find(self);
  if (member == members_.end() || !member->second.is_voter) return;
  std::uint64_t term = seat.term;
  const auto votes = [&](const Seat& other) {
    const bool is_free = &other == &seat || world_.now() - other.heard > kElection / 2;
    if (is_free && other.stored <= seat.stored) term = std::max(term, other.term);
    return is_free && !other.is_leader && other.stored <= seat.stored;
  };
  if (!has_majority(self, votes)) return;
  elections_ += 1;
  for (const auto& [node, voter] : members_) {
    Seat& other = seats_[node];
    if (!voter.is_voter || !is_awake(other) || !hear_each_other(self, node) || !votes(other)) {
      continue;
    }
    other.term = term + 1;
    other.heard = world_.now();
    other.leader = node == self ? std::optional(self) : std::nullopt;
    notify(other);
  }
  seat.is_leader = true;
  seat.is_settled = false;
  seat.sure = world_.now();
  seat.pending.clear();
  seat.members.clear();
  for (const auto& [node, voter] : members_) seat.members.push_back(voter);
}

void SimGroup::step_down(Seat& seat, std::uint64_t term) {
  seat.term = term;
  seat.is_leader = seat.is_settled = false;
  seat.leader.reset();
  seat.heard = world_.now();
  seat.patience = draw_patience();
  seat.pending.clear();
  notify(seat);
}

/// All that waits, if a majority takes it at this moment.
void SimGroup::commit(NodeId self, Seat& seat) {
  const auto takes = [&seat](const Seat& other) { return other.term <= seat.term; };
  if (!has_majority(self, takes)) return;
  const bool was_settled = std::exchange(seat.is_settled, true);
  if (was_settled && seat.pending.empty()) return;
  for (const Pending& pending : std::exchange(seat.pending, {})) {
    *pending.answer = log_.append(pending.batch);
  }
  for (const auto& [node, member] : members_) {
    Seat& other = seats_[node];
    const bool has_it =
        member.is_voter && is_awake(other) && hear_each_other(self, node) && takes(other);
    if (has_it) other.stored = log_.last();
  }
  seat.stored = seat.committed = log_.last();
  notify(seat);
}

// ---- one process -----------------------------------------------------------------------------

SimConsensus::SimConsensus(SimGroup& group, NodeId self, asio::any_io_executor executor)
    : group_(group), self_(self), executor_(executor), committed_(std::move(executor)) {
  SimGroup::Seat& mine = group_.seats_[self];
  CHECK(mine.process == nullptr);
  mine.process = this;
  mine.is_leader = mine.is_settled = false;
  mine.leader.reset();
  mine.alive = group_.world_.now();
  mine.heard = mine.alive;
  mine.fed_from = mine.alive + draw_time(group_.world_.random(), {}, group_.most_catch_up);
  mine.patience = group_.draw_patience();
  mine.committed = {};  // Known again once a leader says so.
}

SimConsensus::~SimConsensus() {
  seat().process = nullptr;
  seat().is_leader = false;
  seat().pending.clear();
}

ports::Standing SimConsensus::standing() const {
  const SimGroup::Seat& mine = seat();
  return {.term = mine.term,
          .leader = mine.leader,
          .is_leader = mine.is_leader,
          .is_settled = mine.is_settled,
          .members = mine.members,
          .committed = mine.committed,
          .alive_at = mine.alive};
}

Task<Result<core::Index>> SimConsensus::append(std::vector<std::string> batch, ports::LogSpace) {
  SimWorld& world = group_.world_;
  const std::optional<NodeId> leader = seat().leader;
  co_await world.pass(draw_time(world.random(), milliseconds(0), milliseconds(2)));
  if (!leader || world.random().chance(group_.faults_.unavailable)) {
    co_return fail(Errc::unavailable, "no leader is known");
  }
  if (!group_.hear_each_other(self_, *leader) && world.random().chance(50)) {
    co_return fail(Errc::unavailable, "no connection to the leader");
  }
  auto answer = std::make_shared<std::optional<core::Index>>();
  const bool is_lost = world.random().chance(group_.faults_.lost_answers);
  const bool is_late = world.random().chance(group_.faults_.late);
  const core::Time late = draw_time(world.random(), milliseconds(1), group_.faults_.late_by);
  SimGroup& group = group_;
  world.at(world.now() + (is_late ? late : core::Time(0)),
           [&group, from = self_, to = *leader, batch = std::move(batch), answer] {
             SimGroup::Seat& seat = group.seats_[to];
             const bool arrives = from == to || group.net_.carries(from, to);
             if (!arrives || !group.is_awake(seat) || !seat.is_leader) return;
             seat.pending.push_back({batch, answer});
             group.commit(to, seat);
           });
  const core::Time until = world.now() + kAnswerPatience;
  while (!*answer && !is_late && world.now() < until && seat().leader == leader) {
    co_await world.pass(milliseconds(1));
  }
  if (!*answer || is_lost || is_late) co_return fail(Errc::unknown, "the leader did not answer");
  // The answer and the entries come together.
  while (seat().committed < **answer && world.now() < until) co_await world.pass(milliseconds(1));
  co_return **answer;
}

Task<Result<std::vector<ports::LogEntry>>> SimConsensus::read(core::Index after,
                                                              std::size_t limit) {
  std::vector<ports::LogEntry> entries;
  if (group_.base_ && after < group_.base_->index && after < seat().committed) {
    co_return fail(Errc::not_found, "the log begins behind a snapshot");
  }
  for (core::Index index = next(after); entries.size() < limit && index <= seat().committed;
       index = next(index)) {
    const ports::LogEntry* entry = group_.log_.find(index);
    CHECK(entry != nullptr);
    entries.push_back(*entry);
  }
  co_await group_.world_.pass(core::Time(100));
  co_return entries;
}

Task<Result<void>> SimConsensus::wait(core::Index after) {
  if (seat().committed <= after) co_await committed_.wait();
  co_return Result<void>();
}

Task<Result<std::optional<ports::LogSnapshot>>> SimConsensus::load_snapshot() {
  co_await group_.world_.pass(core::Time(100));
  const std::optional<ports::LogSnapshot>& base = group_.base_;
  if (!seat().snapshot && base && seat().committed >= base->index) co_return base;
  co_return seat().snapshot;
}

Task<Result<void>> SimConsensus::store_snapshot(ports::LogSnapshot snapshot) {
  co_await group_.world_.pass(core::Time(100));
  std::optional<ports::LogSnapshot>& stored = seat().snapshot;
  if (!stored || stored->index < snapshot.index) stored = std::move(snapshot);
  co_return Result<void>();
}

/// Each member's own affair, and here there is room.
Task<Result<void>> SimConsensus::truncate(core::Index) {
  co_await group_.world_.pass(core::Time(100));
  co_return Result<void>();
}

// ---- members ---------------------------------------------------------------------------------

Task<Result<void>> SimConsensus::change(std::function<Result<void>()> change) {
  co_await group_.world_.pass(milliseconds(1));
  SimGroup::Seat& mine = seat();
  const auto takes = [&mine](const SimGroup::Seat& other) { return other.term <= mine.term; };
  if (!mine.is_leader || !mine.is_settled) co_return fail(Errc::unavailable, "not the leader");
  if (!group_.has_majority(self_, takes)) co_return fail(Errc::unknown, "no majority answers");
  CO_TRY_VOID(change());
  mine.members.clear();
  for (const auto& [node, member] : group_.members_) mine.members.push_back(member);
  group_.notify(mine);
  co_return Result<void>();
}

Task<Result<void>> SimConsensus::add(NodeId node, std::string address) {
  return change([this, node, address = std::move(address)]() -> Result<void> {
    group_.members_.try_emplace(node, ports::Member{node, address, false});
    return {};
  });
}

Task<Result<void>> SimConsensus::set_vote(NodeId node, bool votes) {
  return change([this, node, votes]() -> Result<void> {
    const auto found = group_.members_.find(node);
    if (found == group_.members_.end()) return fail(Errc::not_found, "no such member");
    if (votes && group_.seats_[node].stored < seat().stored) {
      return fail(Errc::conflict, "it has not caught up");
    }
    found->second.is_voter = votes;
    return {};
  });
}

Task<Result<void>> SimConsensus::remove(NodeId node) {
  return change([this, node]() -> Result<void> {
    group_.members_.erase(node);
    return {};
  });
}

std::vector<ports::Consensus::Progress> SimConsensus::progress() const {
  std::vector<Progress> all;
  if (!seat().is_leader) return all;
  for (const auto& [node, member] : group_.members_) {
    if (node == self_) continue;
    all.push_back({node, core::raw(seat().stored) - core::raw(group_.seats_[node].stored)});
  }
  return all;
}

}  // namespace sim
