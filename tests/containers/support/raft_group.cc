#include "tests/containers/support/raft_group.h"

#include <gtest/gtest.h>

#include <mutex>

#include "base/core/check.h"

namespace tests {

using core::NodeId;

namespace {

constexpr int kMostMembers = 9;

NodeId id_of(int member) {
  return NodeId{static_cast<std::uint32_t>(member)};
}

std::string address_of(int member) {
  return "member" + std::to_string(member) + ":1";
}

/// What happens on other threads wakes nobody here.
ports::Task<bool> look_until(ports::Timers& timers, std::function<bool()> fact) {
  const core::Time deadline = timers.now() + std::chrono::seconds(60);
  while (!fact() && timers.now() < deadline) {
    co_await timers.sleep_until(timers.now() + std::chrono::milliseconds(2));
  }
  co_return fact();
}

}  // namespace

RaftGroup::RaftGroup(Change change, std::string root)
    : change_(std::move(change)), root_(root.empty() ? scratch_.path() : std::move(root)) {
  const bool is_new = !std::filesystem::exists(options(1).directory);
  if (is_new) CHECK(adapters::RaftLog::bootstrap(options(1), address_of(1)));
  start(1);
}

adapters::RaftOptions RaftGroup::options(int member) const {
  adapters::RaftOptions options;
  options.directory = root_ + "/" + std::to_string(member);
  options.cluster = {1, 2};
  options.self = id_of(member);
  options.seed = static_cast<std::uint64_t>(member);
  options.on_fatal = [member](const std::string& why) {
    ADD_FAILURE() << "member " << member << ": " << why;
  };
  options.segment_bytes = std::size_t{1} << 20;
  options.reserve_bytes = std::size_t{1} << 20;
  change_(options);
  return options;
}

void RaftGroup::start(int member) {
  const adapters::RaftOptions chosen = options(member);
  if (!std::filesystem::exists(chosen.directory)) {
    CHECK(adapters::RaftLog::prepare_to_join(chosen));
  }
  auto peers = std::make_unique<sim::SimPeers>(net_, id_of(member), place_.executor());
  std::map<NodeId, std::string> others;
  for (int other = 1; other <= kMostMembers; ++other) others[id_of(other)] = address_of(other);
  peers->set_members(std::move(others));
  auto opened = adapters::RaftLog::open(place_.executor(), *peers, timers_, chosen);
  if (!opened) ADD_FAILURE() << opened.error().context;
  members_[member] = Running{std::move(peers), std::move(*opened)};
}

bool RaftGroup::wait_for(const std::function<bool()>& fact) {
  return place_.run(look_until(timers_, fact));
}

void RaftGroup::join(int member) {
  start(member);
  const auto added = run(at(leader()).add(id_of(member), address_of(member)));
  ASSERT_TRUE(added) << added.error().context;
}

void RaftGroup::grow(int count) {
  for (int member = 2; member <= count; ++member) {
    join(member);
    give_vote(member);
  }
}

void RaftGroup::catch_up(int member) {
  const core::Index wanted = at(leader()).standing().committed;
  CHECK(wait_for([&] {
    const ports::Standing standing = at(member).standing();
    return standing.leader && standing.committed >= wanted;
  }));
}

void RaftGroup::give_vote(int member) {
  const int leads = leader();
  ASSERT_TRUE(wait_for([&] {
    for (const auto& [node, behind] : at(leads).progress()) {
      if (node == id_of(member)) return behind < 10;
    }
    return false;
  }));
  const auto voted = run(at(leads).set_vote(id_of(member), true));
  ASSERT_TRUE(voted) << voted.error().context;
}

int RaftGroup::leader(int but) {
  int found = 0;
  CHECK(wait_for([&] {
    for (const auto& [member, running] : members_) {
      if (member != but && running.log->standing().is_settled) found = member;
    }
    return found != 0;
  }));
  return found;
}

core::Result<core::Index> RaftGroup::append_at(int member, const std::string& payload) {
  return run(at(member).append(std::vector<std::string>{payload}, ports::LogSpace::ordinary));
}

void RaftGroup::append(const std::string& payload) {
  for (int tries = 0; tries < 100; ++tries) {
    if (append_at(leader(), payload)) return;
  }
  FAIL() << "nobody takes " << payload;
}

std::vector<std::string> RaftGroup::log_of(int member) {
  catch_up(member);
  const auto snapshot = run(at(member).load_snapshot());
  CHECK(snapshot);
  const core::Index after = *snapshot ? (*snapshot)->index : core::Index{0};
  const auto entries = run(at(member).read(after, 1'000'000));
  if (!entries) ADD_FAILURE() << entries.error().context;
  std::vector<std::string> payloads;
  for (const ports::LogEntry& entry : *entries) payloads.push_back(entry.payload);
  return payloads;
}

}  // namespace tests
