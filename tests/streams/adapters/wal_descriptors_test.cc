#include <gtest/gtest.h>

#include <string>

#include "tests/base/support/no_descriptors.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace wal_descriptors_test {

using core::Errc;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};

// The next segment cannot be made: that is no damage, and no reason to end.
TEST(WalDescriptorsTest, WithoutDescriptorsAppendsAreRefusedAndNothingOfThemStays) {
  tests::FileWalTwin twin;
  tests::WalUser user{twin};
  const auto wal = user.create(kLife);
  const std::string payload(40'000, 'x');  // One fits into a segment.
  ASSERT_TRUE(user.append(*wal, payload));
  std::size_t written = 1;
  {
    tests::NoMoreDescriptors none;
    auto appended = user.append(*wal, payload);
    for (; appended; appended = user.append(*wal, payload)) {
      written += 1;
      none.take_all();  // A full segment is closed, and its thread may be quicker.
      ASSERT_LE(written, 1000u) << "there are always some left";
    }
    EXPECT_EQ(appended.error().code, Errc::unavailable);
  }
  const auto again = user.append(*wal, payload);
  ASSERT_TRUE(again);
  EXPECT_EQ(again->sequence, written);
}

}  // namespace wal_descriptors_test
}  // namespace
}  // namespace adapters
