#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "tests/containers/support/raft_group.h"

namespace adapters {
namespace {

using core::NodeId;
using tests::RaftGroup;

constexpr int kMembers = 3;

void small_and_quick(RaftOptions& options) {
  options.election_timeout = std::chrono::milliseconds(200);
  options.heartbeat = std::chrono::milliseconds(40);
  options.snapshot_entries = 30;
  options.kept_entries = 5;
  options.segment_bytes = std::size_t{64} << 10;
}

/// All members in one process that does not end by itself: they append, and again and again a
/// leader is cut off with entries that the others do not have, so that these are truncated later.
/// Writes the number of each entry that was acknowledged.
[[noreturn]] void run_members(const std::string& root, int first, int acknowledged_to) {
  RaftGroup group(small_and_quick, root);
  if (std::filesystem::exists(root + "/3")) {
    group.start(2);
    group.start(3);
  } else {
    group.grow(kMembers);
  }
  for (int number = first;; ++number) {
    const int leader = group.leader();
    const auto appended = group.append_at(leader, std::to_string(number));
    if (appended && ::write(acknowledged_to, &number, sizeof number) != sizeof number) ::_exit(1);
    if (number % 10 != 0) continue;
    group.net().set_isolated(NodeId{static_cast<std::uint32_t>(leader)}, true);
    static_cast<void>(group.append_at(leader, "leftover of " + std::to_string(number)));
    static_cast<void>(group.leader(leader));
    group.net().set_isolated(NodeId{static_cast<std::uint32_t>(leader)}, false);
  }
}

// Real files, real kills: whatever was being written, the next start reads what was acknowledged.
TEST(RaftKillTest, WhatWasAcknowledgedIsThereAfterAnyKill) {
  const tests::Scratch scratch;
  core::Random random(1);
  std::vector<std::string> acknowledged;
  for (int life = 0; life < 8; ++life) {
    int pipe[2];
    ASSERT_EQ(::pipe(pipe), 0);
    const int first = 1000 * (life + 1);
    const pid_t child = ::fork();
    if (child == 0) run_members(scratch.path(), first, pipe[1]);
    ::close(pipe[1]);
    int number = 0;
    for (std::uint64_t left = 1 + random.below(25); left > 0; --left) {
      ASSERT_EQ(::read(pipe[0], &number, sizeof number), sizeof number) << "in life " << life;
      acknowledged.push_back(std::to_string(number));
    }
    ::kill(child, SIGKILL);
    while (::read(pipe[0], &number, sizeof number) == sizeof number) {
      acknowledged.push_back(std::to_string(number));
    }
    ::waitpid(child, nullptr, 0);
    ::close(pipe[0]);
  }

  RaftGroup group(small_and_quick, scratch.path());
  group.start(2);
  group.start(3);
  const std::vector<std::string> log = group.log_of(group.leader());
  for (int member = 1; member <= kMembers; ++member) EXPECT_EQ(group.log_of(member), log);
  auto at = log.begin();
  for (const std::string& payload : acknowledged) {
    at = std::find(at, log.end(), payload);
    ASSERT_NE(at, log.end()) << payload << " is lost, or out of order";
  }
}

}  // namespace
}  // namespace adapters
