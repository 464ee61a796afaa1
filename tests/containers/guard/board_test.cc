#include "containers/guard/board.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace guard {
namespace {

using namespace std::chrono_literals;
using core::Time;

class BoardTest : public testing::Test {
 protected:
  std::vector<std::string> doomed() const {
    std::vector<std::string> names;
    board.each([&](const Watched& run) {
      if (run.is_doomed != 0) names.emplace_back(run.run());
    });
    return names;
  }

  std::unique_ptr<Board> owner = std::make_unique<Board>();  // Too large for a stack.
  Board& board = *owner;
};

// Rule Q25.
TEST_F(BoardTest, NothingIsWatchedBeforeAnOpening) {
  EXPECT_FALSE(board.is_open(5s));
  EXPECT_EQ(board.watch("web.api.1-7", 0s, 5s), Verdict::fenced);
  EXPECT_EQ(board.renew(9s, false, 5s), Verdict::fenced);
  EXPECT_EQ(board.renew(9s, true, 5s), Verdict::done);
  EXPECT_EQ(board.watch("web.api.1-7", 0s, 5s), Verdict::done);
}

// Rule Q07.
TEST_F(BoardTest, WhatIsNotRenewedIsDoomedWhenItsGraceIsOver) {
  ASSERT_EQ(board.renew(10s, true, 1s), Verdict::done);
  ASSERT_EQ(board.watch("quick", 0s, 1s), Verdict::done);
  ASSERT_EQ(board.watch("slow", 3s, 1s), Verdict::done);
  EXPECT_EQ(board.next_due(), 10s);
  EXPECT_FALSE(board.pass(10s - 1us));
  EXPECT_TRUE(board.pass(10s));
  EXPECT_EQ(doomed(), std::vector<std::string>{"quick"});
  EXPECT_EQ(board.next_due(), 13s);
  EXPECT_TRUE(board.pass(99s));
  EXPECT_EQ(doomed(), (std::vector<std::string>{"quick", "slow"}));
  EXPECT_EQ(board.next_due(), std::nullopt);
}

// Rule Q23: a renewal that was under way for too long changes nothing.
TEST_F(BoardTest, ADeadlineThatHasPassedStaysPassedUntilAnOpening) {
  ASSERT_EQ(board.renew(10s, true, 1s), Verdict::done);
  EXPECT_EQ(board.renew(5s, true, 6s), Verdict::past);
  EXPECT_EQ(board.renew(20s, false, 10s), Verdict::fenced);
  EXPECT_EQ(board.deadline(), 10s);
  EXPECT_EQ(board.renew(20s, true, 10s), Verdict::done);
  EXPECT_TRUE(board.is_open(19s));
}

// Rule Q35.
TEST_F(BoardTest, AnOpeningSavesNothingThatWasDue) {
  ASSERT_EQ(board.renew(10s, true, 1s), Verdict::done);
  ASSERT_EQ(board.watch("due", 1s, 1s), Verdict::done);
  ASSERT_EQ(board.watch("in its grace", 9s, 1s), Verdict::invalid);
  ASSERT_EQ(board.watch("in-its-grace", 9s, 1s), Verdict::done);
  ASSERT_EQ(board.renew(30s, true, 12s), Verdict::done);
  EXPECT_EQ(doomed(), std::vector<std::string>{"due"});
  EXPECT_EQ(board.watch("due", 1s, 12s), Verdict::killed);
  EXPECT_EQ(board.watch("in-its-grace", 9s, 12s), Verdict::done);
}

TEST_F(BoardTest, AShorterDeadlineCounts) {
  ASSERT_EQ(board.renew(10s, true, 1s), Verdict::done);
  ASSERT_EQ(board.renew(4s, false, 2s), Verdict::done);
  EXPECT_FALSE(board.is_open(4s));
}

TEST_F(BoardTest, ReleasedRunsMakeRoom) {
  ASSERT_EQ(board.renew(10s, true, 1s), Verdict::done);
  for (std::size_t i = 0; i < kMostRuns; ++i) {
    ASSERT_EQ(board.watch("run" + std::to_string(i), 0s, 1s), Verdict::done);
  }
  EXPECT_EQ(board.watch("more", 0s, 1s), Verdict::full);
  EXPECT_EQ(board.release("run7"), Verdict::done);
  EXPECT_EQ(board.release("run7"), Verdict::not_found);
  EXPECT_EQ(board.watch("more", 0s, 1s), Verdict::done);
  EXPECT_EQ(board.find("run7"), nullptr);
}

TEST_F(BoardTest, ANameIsADirectoryOfItsOwn) {
  for (const char* good : {"a", "web.api.1-7-9f3c", "A_b"}) EXPECT_TRUE(Board::is_name(good));
  for (const char* bad : {"", ".", "..", "a/b", "-a", "a b"}) EXPECT_FALSE(Board::is_name(bad));
  EXPECT_TRUE(Board::is_name(std::string(kLongestRun, 'a')));
  EXPECT_FALSE(Board::is_name(std::string(kLongestRun + 1, 'a')));
}

}  // namespace
}  // namespace guard
