#include "streams/engine/storage/block_reader.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/base/world.h"
#include "sim/streams/store.h"
#include "streams/model/object/builder.h"
#include "streams/model/record/record_batch.h"
#include "streams/ports/store_claim.h"

namespace drivers {
namespace {

constexpr core::NodeId kNode{1};
constexpr core::ObjectId kObject{5};
const stream::DataObject kDataObject{
    .cluster = {1, 2}, .life = {core::NodeId{1}, core::Epoch{3}}, .id = kObject};
constexpr core::StreamId kStream{7};

core::Bytes batch_at(core::Offset base) {
  const std::string value = "value " + std::to_string(base);
  const std::string_view view = value;
  stream::FramedBatch framed = stream::frame_batch({&view, 1}, 0);
  stream::set_place(framed.bytes, base, core::Epoch{7});
  return core::Bytes(std::move(framed.bytes));
}

class BlockReaderTest : public ::testing::Test {
 protected:
  /// Stores an object with the records [0, 1000) of one stream, too large to come with its index.
  BlockReaderTest() { store_records(1'000); }

  void store_records(core::Offset count) {
    stream::ObjectBuilder builder(kDataObject);
    std::vector<core::Bytes> batches;
    while (batches.size() < count) batches.push_back(batch_at(batches.size()));
    EXPECT_TRUE(builder.add(kStream, core::Epoch{1}, batches, stream::ProducerTable()));
    stream::BuiltObject built = builder.finish();
    extent = built.extents.front().second;
    size = built.size;
    EXPECT_TRUE(world.run(kNode, store.put_if_absent(name_of(kDataObject), built.parts)));
  }

  core::Result<std::vector<stream::BatchSlice>> read(core::Offset from, core::Offset until) {
    return world.run(kNode, reader.read({kStream, extent, from, until}, 1, 1u << 20));
  }

  sim::SimWorld world{1};
  sim::SimStore store{world};
  BlockReader reader{world.executor(kNode),
                     store,
                     [this](core::ObjectId) {
                       return StoredObject{kDataObject, size};
                     },
                     1u << 20,
                     {}};
  std::uint64_t size = 0;
  stream::Extent extent;
};

TEST_F(BlockReaderTest, RecordsAreCutToWhatWasAskedFor) {
  const auto slices = read(1, 2);
  ASSERT_TRUE(slices);
  ASSERT_EQ(slices->size(), 1u);
  EXPECT_EQ(slices->front().first, 1u);
  EXPECT_EQ(slices->front().end, 2u);
}

TEST_F(BlockReaderTest, ASecondReaderFindsTheBlockInMemory) {
  ASSERT_TRUE(read(0, 3));
  const std::uint64_t reads = store.counters().reads;
  ASSERT_TRUE(read(0, 3));
  EXPECT_EQ(store.counters().reads, reads);
  EXPECT_EQ(reader.stats().block_misses, 1u);
}

TEST_F(BlockReaderTest, WhatNobodyReadsForAMinuteIsLetGo) {
  using std::chrono::seconds;
  reader.forget_unread(seconds(100));
  ASSERT_TRUE(read(0, 3));
  reader.forget_unread(seconds(130));
  const std::uint64_t reads = store.counters().reads;
  ASSERT_TRUE(read(0, 3));
  reader.forget_unread(seconds(189));
  EXPECT_GT(reader.cached_bytes(), 0u) << "it was read after 130 seconds";
  EXPECT_EQ(store.counters().reads, reads);
  reader.forget_unread(seconds(191));
  EXPECT_EQ(reader.cached_bytes(), 0u);
  EXPECT_TRUE(read(0, 3));
}

TEST_F(BlockReaderTest, AnObjectThatIsGoneIsNotFound) {
  store.erase(name_of(kDataObject));
  EXPECT_EQ(read(0, 3).error().code, core::Errc::unavailable) << "the store has no marker";
  const ports::StoreClaim claim{core::StoreKind::objects, kDataObject.cluster, {3, 4}, true};
  ASSERT_TRUE(world.run(kNode, ports::claim_store(store, claim)));
  const auto slices = read(0, 3);
  ASSERT_FALSE(slices);
  EXPECT_EQ(slices.error().code, core::Errc::not_found);
}

TEST_F(BlockReaderTest, AFlippedBitIsCorruptAndNotRemembered) {
  store.flip(name_of(kDataObject), extent.position + 70);
  const auto slices = read(0, 3);
  ASSERT_FALSE(slices);
  EXPECT_EQ(slices.error().code, core::Errc::corrupt);
  store.flip(name_of(kDataObject), extent.position + 70);
  EXPECT_TRUE(read(0, 3));
}

TEST_F(BlockReaderTest, AStoreThatIsAwayIsUnavailable) {
  store.faults().is_down = true;
  const auto slices = read(0, 3);
  ASSERT_FALSE(slices);
  EXPECT_EQ(slices.error().code, core::Errc::unavailable);
  store.faults().is_down = false;
  EXPECT_TRUE(read(0, 3));
}

}  // namespace
}  // namespace drivers
