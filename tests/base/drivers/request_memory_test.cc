#include "base/ports/request_memory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>

namespace ports::request_memory_test {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::size_t kMiB = 1 << 20;

class RequestMemoryTest : public testing::Test {
 protected:
  struct Request {
    MemoryHold hold;
    std::optional<MemoryStall> stall{};
  };

  /// The first letter of `name` is its client.
  Request& open(const std::string& name) {
    const MemoryAccount account(memory, name.substr(0, 1), [this, name] { ended.push_back(name); });
    requests.emplace_back().hold = MemoryHold(account);
    return requests.back();
  }
  Request& stalled(const std::string& name, std::size_t bytes) {
    Request& request = open(name);
    EXPECT_TRUE(request.hold.resize(bytes)) << name;
    request.stall.emplace(request.hold.account());
    return request;
  }

  core::Time now{0};
  std::shared_ptr<RequestMemory> memory =
      std::make_shared<RequestMemory>(64 * kMiB, [this] { return now; });
  std::vector<std::string> ended;
  std::deque<Request> requests;
};

TEST_F(RequestMemoryTest, OneClientCanUseAllAndEverythingIsGivenBack) {
  for (int i = 0; i < 64; ++i) stalled("a", kMiB);
  EXPECT_FALSE(open("a").hold.resize(kMiB));
  EXPECT_TRUE(open("a").hold.resize(100)) << "a small request is not counted";
  requests.clear();
  EXPECT_EQ(memory->stats().held_bytes, 0U);
  EXPECT_THAT(ended, IsEmpty());
}

TEST_F(RequestMemoryTest, TheOldestStallsOfTheClientThatHoldsMostEndFirst) {
  stalled("b1", 8 * kMiB);
  for (const char* name : {"a1", "a2", "a3", "a4", "a5", "a6", "a7"}) stalled(name, 8 * kMiB);
  now += RequestMemory::kShortStall;
  EXPECT_TRUE(open("c").hold.resize(10 * kMiB));
  EXPECT_THAT(ended, ElementsAre("a1", "a2"));
  EXPECT_FALSE(requests[1].hold.resize(9 * kMiB)) << "an ended request cannot grow";
  EXPECT_EQ(memory->stats().ended, 2U);
}

TEST_F(RequestMemoryTest, AClientEndsItsOwnRequestsOnlyAfterALongStall) {
  stalled("b", kMiB);
  stalled("a1", 31 * kMiB).stall.reset();
  stalled("a2", 32 * kMiB);
  now += RequestMemory::kShortStall;
  EXPECT_FALSE(open("a3").hold.resize(kMiB));
  now += RequestMemory::kLongStall;
  EXPECT_TRUE(open("a3").hold.resize(kMiB));
  EXPECT_THAT(ended, ElementsAre("a2"));
}

TEST_F(RequestMemoryTest, RequestsThatCannotBeEndedStarveNoSmallClient) {
  stalled("b", kMiB);
  ASSERT_TRUE(open("a").hold.resize(63 * kMiB));
  now += RequestMemory::kLongStall;
  EXPECT_FALSE(open("a").hold.resize(kMiB));
  EXPECT_TRUE(open("c").hold.resize(4 * kMiB));
  EXPECT_TRUE(open("d").hold.resize(4 * kMiB));
  EXPECT_FALSE(open("e").hold.resize(kMiB)) << "the overdraft has a limit";
  EXPECT_THAT(ended, IsEmpty());
}

TEST_F(RequestMemoryTest, ATokenIsOneClientOnAllAddresses) {
  stalled("a", 24 * kMiB);
  for (const char* name : {"b", "c"}) stalled(name, 20 * kMiB).hold.account().set_client("token");
  now += RequestMemory::kShortStall;
  EXPECT_TRUE(open("d").hold.resize(5 * kMiB));
  EXPECT_THAT(ended, ElementsAre("b"));
}

TEST_F(RequestMemoryTest, ARequestBeyondTheBudgetProceedsAlone) {
  stalled("a1", kMiB);
  EXPECT_FALSE(open("a2").hold.resize(100 * kMiB));
  requests.clear();
  EXPECT_TRUE(open("a2").hold.resize(100 * kMiB));
}

TEST_F(RequestMemoryTest, ReadsShrinkOnlyForTheClientThatFillsTheBudget) {
  const MemoryAccount greedy = open("a").hold.account();
  {
    const MemoryPromise first(greedy, 64 * kMiB);
    EXPECT_EQ(first.bytes(), 16 * kMiB);
    EXPECT_EQ(MemoryPromise(greedy, 64 * kMiB).bytes(), 12 * kMiB);
  }
  stalled("a", 64 * kMiB);
  EXPECT_EQ(MemoryPromise(greedy, 4 * kMiB).bytes(), RequestMemory::kMinReadBytes);
  EXPECT_EQ(MemoryPromise(open("b").hold.account(), 4 * kMiB).bytes(), 4 * kMiB);
}

TEST_F(RequestMemoryTest, AResponseKeepsItsBytesUntilItIsDropped) {
  std::vector<core::Bytes> parts;
  stalled("a", kMiB).hold.attach_to(parts);
  MemoryHold unsent(requests.back().hold.account());
  ASSERT_TRUE(unsent.cover(3 * kMiB));
  EXPECT_EQ(memory->stats().held_bytes, 3 * kMiB);
  unsent.release();
  requests.clear();
  EXPECT_EQ(memory->stats().held_bytes, kMiB);
  parts.clear();
  EXPECT_EQ(memory->stats().held_bytes, 0U);
}

}  // namespace ports::request_memory_test
