#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/files/wal_front.h"
#include "tests/base/support/golden.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace wal_golden_test {

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};
const WalOwner kOwner{tests::kCluster, kLife};

TEST(WalGoldenTest, ASegmentIsWrittenAndReadAsItAlwaysWas) {
  std::string written;
  {
    tests::FileWalTwin twin(16 << 10);
    tests::WalUser user(twin);
    const auto wal = user.create(kLife);
    for (const char* payload : {"first", "", "third"}) ASSERT_TRUE(user.append(*wal, payload));
    written = tests::read_file(twin.segment(kLife, 0));
  }
  const std::string stored = tests::golden("streams/wal_segment_2.wal", written);
  EXPECT_TRUE(stored == written);

  tests::FileWalTwin twin;
  tests::WalUser user(twin);
  (void)user.create(kLife);
  tests::write_file(twin.segment(kLife, 0), stored);
  EXPECT_EQ(user.content(kLife), "0:first 1: 2:third");
}

TEST(WalGoldenTest, AFrontIsWrittenAndReadAsItAlwaysWas) {
  const tests::Scratch scratch;
  const std::string folder = scratch.path("life");
  std::filesystem::create_directories(folder);
  const WalFront front{3, 4711};
  ASSERT_TRUE(create_front(folder, kOwner));
  ASSERT_TRUE(update_front(folder, kOwner, front));
  const std::string written = tests::read_file(folder + "/front");
  const std::string stored = tests::golden("streams/wal_front_2.bin", written);
  EXPECT_TRUE(stored == written);
  tests::write_file(folder + "/front", stored);
  EXPECT_EQ(read_front(folder, kOwner), front);
}

TEST(WalGoldenTest, AChainIsWrittenAndReadAsItAlwaysWas) {
  std::string written;
  {
    tests::SimChainTwin twin;
    tests::WalUser user(twin);
    const auto wal = user.create(kLife);
    ASSERT_TRUE(user.append(*wal, "first"));
    ASSERT_TRUE(user.append(*wal, "second"));
    ASSERT_TRUE(user.run(twin.store().take_over(kLife)));
    written = twin.objects.find(chain_origin_name(kOwner))->view();
    for (std::uint64_t number = 0; number < 3; ++number) {
      written += twin.objects.find(chain_name(kOwner, number))->view();
    }
  }
  const std::string stored = tests::golden("streams/chain_objects_2.bin", written);
  EXPECT_TRUE(stored == written);

  tests::SimChainTwin twin;
  tests::WalUser user(twin);
  const core::Bytes all(stored);
  std::size_t at = 0;
  const auto put = [&](const std::string& name, std::size_t size) {
    ASSERT_TRUE(user.run(twin.objects.put_if_absent(name, {all.slice(at, size)})));
    at += size;
  };
  put(chain_origin_name(kOwner), 56);
  put(chain_name(kOwner, 0), 5 + 2 * kChainHeader);
  put(chain_name(kOwner, 1), 6 + 2 * kChainHeader);
  put(chain_name(kOwner, 2), 2 * kChainHeader);
  EXPECT_EQ(at, stored.size());
  EXPECT_EQ(user.content(kLife), "0:first 1:second");
}

}  // namespace wal_golden_test
}  // namespace
}  // namespace adapters
