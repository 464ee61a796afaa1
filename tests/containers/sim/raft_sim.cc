#include "tests/containers/sim/raft_sim.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/check.h"
#include "sim/containers/raft_judge.h"

namespace tests {

using adapters::RaftMember;
using core::NodeId;

namespace {

constexpr unsigned kHeartbeatMs = 50;
constexpr unsigned kElectionMs = 300;

NodeId id_of(int member) {
  return NodeId{static_cast<std::uint32_t>(member)};
}

int member_of(NodeId node) {
  return static_cast<int>(core::raw(node));
}

}  // namespace

RaftSim::RaftSim(std::uint64_t seed, int voters, int members) : random_(seed) {
  std::vector<adapters::RaftServer> founders;
  for (int member = 1; member <= voters; ++member) {
    founders.push_back({core::raw(id_of(member)), std::to_string(member), adapters::kRaftVoter});
  }
  nodes_.resize(static_cast<std::size_t>(members));
  for (int member = 1; member <= members; ++member) {
    node(member).disk = std::make_unique<sim::MemoryDisk>([this] { return now_ms_; },
                                                          [this, member] { write_later(member); });
    if (member <= voters) node(member).disk->bootstrap(founders);
    start(member);
  }
}

RaftSim::~RaftSim() {
  for (int member = 1; member <= static_cast<int>(nodes_.size()); ++member) crash(member);
}

// ---- time ------------------------------------------------------------------------------------

void RaftSim::at(std::uint64_t ms, std::function<void()> event) {
  events_.emplace(std::max(ms, now_ms_), std::move(event));
}

bool RaftSim::run_until(const std::function<bool()>& fact, std::uint64_t limit_ms) {
  const std::uint64_t end = now_ms_ + limit_ms;
  while (!fact()) {
    if (events_.empty() || events_.begin()->first > end) {
      now_ms_ = end;
      return fact();
    }
    const auto next = events_.extract(events_.begin());
    now_ms_ = next.key();
    next.mapped()();
    for (int member = 1; member <= static_cast<int>(nodes_.size()); ++member) {
      if (node(member).is_dead) crash(member);
      if (runs(member)) check(member);
    }
  }
  return true;
}

void RaftSim::run_for(std::uint64_t ms) {
  run_until([] { return false; }, ms);
}

// ---- members ---------------------------------------------------------------------------------

void RaftSim::start(int member) {
  Node& started = node(member);
  CHECK(!started.member);
  ++started.life;
  started.checked = 0;
  started.is_dead = false;
  started.is_disk_due = false;
  started.log = std::make_unique<adapters::AppliedLog>();
  adapters::MemberSettings settings;
  settings.self = id_of(member);
  settings.election_ms = kElectionMs;
  settings.heartbeat_ms = kHeartbeatMs;
  settings.snapshot_entries = 20;
  settings.kept_entries = 5;
  settings.snapshot_bytes = 64 << 20;  // A large backlog is then sent as entries.
  settings.seed = random_.next();
  started.member =
      std::make_unique<RaftMember>(*started.disk, *started.log, settings, world_of(member), [] {});
  const auto begun = started.member->start();
  if (!begun && breach_.empty()) breach_ = begun.error().context;
  tick_later(member);
}

void RaftSim::crash(int member, std::size_t written) {
  Node& ended = node(member);
  if (!ended.member) return;
  ended.disk->crash(written);
  ++ended.life;
  ended.member->close([] {});
  ended.member.reset();
  ended.is_dead = false;
}

adapters::RaftWorld RaftSim::world_of(int member) {
  adapters::RaftWorld world;
  world.post = [this, member](NodeId to, const std::string& bytes) {
    send(member, member_of(to), [member, bytes](RaftMember& other) {
      const auto message = adapters::decode_raft_message(bytes);
      CHECK(message);
      other.receive(id_of(member), *message);
    });
  };
  world.send_snapshot = [this, member, life = node(member).life](
                            NodeId to, const adapters::SnapshotHead& head, const std::string& bytes,
                            const std::function<void(bool)>& done) {
    send(member, member_of(to), [member, head, bytes](RaftMember& other) {
      other.receive_snapshot(id_of(member), head, bytes);
    });
    const bool arrived = random_.chance(90);  // As far as it knows.
    at(now_ms_ + 5, [this, member, life, done, arrived] {
      if (runs(member) && node(member).life == life) done(arrived);
    });
  };
  world.retire = [](const std::string&) {};
  world.on_fatal = [this, member](const std::string& why) {
    deaths_.push_back(fmt::format("member {}: {}", member, why));
    node(member).is_dead = true;
  };
  return world;
}

void RaftSim::write_later(int member) {
  Node& writing = node(member);
  if (std::exchange(writing.is_disk_due, true)) return;
  at(now_ms_ + random_.below(writing.disk_ms + 1), [this, member, life = writing.life] {
    Node& written = node(member);
    if (written.life != life) return;
    written.is_disk_due = false;
    if (!written.member || written.is_dead || written.is_disk_stalled) return;
    written.disk->finish_one();
    if (written.disk->is_busy()) write_later(member);
  });
}

void RaftSim::wake_disk(int member) {
  node(member).is_disk_stalled = false;
  while (disk(member).is_busy()) disk(member).finish_one();
}

void RaftSim::tick_later(int member) {
  at(now_ms_ + kHeartbeatMs, [this, member, life = node(member).life] {
    if (!runs(member) || node(member).life != life) return;
    node(member).disk->tick();
    tick_later(member);
  });
}

// ---- the network -----------------------------------------------------------------------------

void RaftSim::send(int from, int to, std::function<void(RaftMember&)> arrive) {
  Link& link = links_[{from, to}];
  if (link.is_cut || random_.chance(lost_percent)) return;
  const auto deliver = [this, from, to, arrive = std::move(arrive)] {
    if (runs(to) && !node(to).is_dead && !links_[{from, to}].is_cut) arrive(*node(to).member);
  };
  if (random_.chance(doubled_percent)) at(now_ms_ + random_.below(doubled_after_ms + 5), deliver);
  if (link.is_held) {
    link.held.push_back(deliver);
    return;
  }
  link.last_due = std::max(link.last_due, now_ms_ + random_.below(5));
  at(link.last_due, deliver);
}

void RaftSim::deliver(int from, int to, const adapters::RaftMessage& message) {
  node(to).member->receive(id_of(from), message);
}

void RaftSim::let_go(int from, int to) {
  Link& link = links_[{from, to}];
  link.is_held = false;
  link.last_due = std::max(link.last_due, now_ms_);
  for (auto& message : std::exchange(link.held, {})) at(link.last_due, std::move(message));
}

void RaftSim::cut(int one, int other, bool is_cut) {
  links_[{one, other}].is_cut = is_cut;
  links_[{other, one}].is_cut = is_cut;
}

void RaftSim::isolate(int member, bool is_isolated) {
  for (int other = 1; other <= static_cast<int>(nodes_.size()); ++other) {
    if (other != member) cut(member, other, is_isolated);
  }
}

// ---- what is asked, and what came of it ------------------------------------------------------

int RaftSim::leader() const {
  int found = 0;
  std::uint64_t newest = 0;
  for (int member = 1; member <= static_cast<int>(nodes_.size()); ++member) {
    if (!runs(member)) continue;
    const ports::Standing own = standing(member);
    if (!own.is_leader || own.term < newest) continue;
    found = member;
    newest = own.term;
  }
  return found;
}

int RaftSim::elect() {
  CHECK(run_until([this] { return leader() != 0 && standing(leader()).is_settled; }));
  run_for(4 * kHeartbeatMs);
  return leader();
}

void RaftSim::propose(int member, std::size_t bytes) {
  const std::string payload =
      fmt::format("{} by {}", ++proposed_, member) + std::string(bytes, '.');
  node(member).member->propose(
      adapters::encode_batch({payload, payload}), [this, payload](core::Result<core::Index> first) {
        if (!first) return;
        ++acknowledged_;
        for (int member_now = 1; member_now <= static_cast<int>(nodes_.size()); ++member_now) {
          if (runs(member_now)) check(member_now);
        }
        const std::size_t at_index = core::raw(*first) - 1;
        const bool is_there = at_index + 1 < agreed_.size() && agreed_[at_index] == payload;
        if (!is_there && breach_.empty()) breach_ = "acknowledged, but not there: " + payload;
      });
}

void RaftSim::change(int member, RaftMember::Change what, int about) {
  node(member).member->change(what, id_of(about), std::to_string(about),
                              [this](const core::Result<void>& done) { changed_ += done ? 1 : 0; });
}

std::string RaftSim::describe() const {
  std::string all = fmt::format("{} ms, {} entries", now_ms_, agreed_.size());
  for (int member = 1; member <= static_cast<int>(nodes_.size()); ++member) {
    all += fmt::format("\nmember {}: ", member);
    if (!runs(member)) {
      all += "away";
      continue;
    }
    ports::Standing own = standing(member);
    own.committed = node(member).log->last();
    all += sim::describe(own);
  }
  return all;
}

/// Compares what is new in a member's log with what others had there.
void RaftSim::check(int member) {
  Node& checked = node(member);
  if (core::raw(checked.log->last()) <= checked.checked) return;
  const auto entries = checked.log->read(core::Index{checked.checked}, 1'000'000);
  CHECK(entries);
  for (const ports::LogEntry& entry : *entries) {
    const std::size_t at_index = core::raw(entry.index) - 1;
    if (at_index == agreed_.size()) agreed_.push_back(entry.payload);
    if (agreed_.at(at_index) != entry.payload && breach_.empty()) {
      breach_ =
          fmt::format("entry {} is \"{}\" for member {}, and was \"{}\" for another", at_index + 1,
                      entry.payload.substr(0, 20), member, agreed_[at_index].substr(0, 20));
    }
  }
  checked.checked = core::raw(checked.log->last());
}

}  // namespace tests
