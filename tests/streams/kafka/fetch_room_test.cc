#include "streams/kafka/fetch_room.h"

#include <gtest/gtest.h>

#include <string>

namespace drivers {
namespace {

TEST(FetchRoomTest, AnswersGetSmallerAsLongAsOthersAreNotTaken) {
  constexpr std::int32_t kWanted = 1 << 20;
  constexpr std::int32_t kLeast = 64 * 1024;
  constexpr int kClients = 50;
  const core::Bytes stored(std::string(kWanted, 'x'));
  FetchRoom room(4 * kWanted);
  EXPECT_EQ(room.allow(kWanted), kWanted);
  EXPECT_EQ(room.allow(1), 1);
  EXPECT_EQ(room.allow(-1), 0);
  std::vector<std::vector<core::Bytes>> answers;
  for (int i = 0; i < kClients; ++i) {  // None of these clients reads.
    const auto size = static_cast<std::size_t>(room.allow(kWanted));
    answers.push_back({stored.slice(0, size)});
    room.charge(answers.back());
  }
  EXPECT_LE(room.held(), std::size_t{4 * kWanted + kClients * kLeast});
  EXPECT_EQ(room.allow(kWanted), kLeast);
  answers.clear();
  EXPECT_EQ(room.held(), 0u);
  EXPECT_EQ(room.allow(kWanted), kWanted);
}

}  // namespace
}  // namespace drivers
