#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "base/core/encoding/crc32c.h"
#include "sim/base/world.h"
#include "sim/streams/store.h"
#include "streams/engine/storage/block_reader.h"
#include "streams/model/object/builder.h"

// How concurrent reads share requests and memory.

namespace drivers {
namespace {
namespace block_loading_test {

constexpr core::NodeId kNode{1};
constexpr std::size_t kMiB = 1U << 20;
const stream::DataObject kObject{{1, 2}, {kNode, core::Epoch{3}}, core::ObjectId{5}};
using Slices = core::Result<std::vector<stream::BatchSlice>>;

/// A simulated store with the interface of a directory.
class GatheringStore final : public ports::ObjectStore, public ports::CheckedReads {
 public:
  explicit GatheringStore(sim::SimStore& store) : store_(store) {}

  ports::Task<core::Result<Content>> get_checked(std::string name,
                                                 std::vector<Range> ranges) override {
    CO_TRY(const core::Bytes all, co_await store_.get_range(name, 0, 1U << 30));
    Content content;
    std::string bytes;
    for (const Range& range : ranges) {
      bytes += all.view().substr(range.position, range.length);
      content.crc32c.push_back(core::crc32c(all.view().substr(range.position, range.length)));
    }
    content.bytes = core::Bytes(std::move(bytes));
    co_return content;
  }
  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override {
    return store_.put_if_absent(name, parts);
  }
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override {
    return store_.get_range(name, position, length);
  }
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override {
    return store_.head(name);
  }
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override {
    return store_.list(prefix);
  }
  ports::Task<core::Result<void>> remove(std::string name) override { return store_.remove(name); }

 private:
  sim::SimStore& store_;
};

class BlockLoadingTest : public ::testing::Test {
 protected:
  static core::Bytes batch_at(core::Offset base, std::size_t bytes) {
    const std::string value(bytes, 'v');
    const std::string_view view = value;
    stream::FramedBatch framed = stream::frame_batch({&view, 1}, 0);
    stream::set_place(framed.bytes, base, core::Epoch{1});
    return core::Bytes(std::move(framed.bytes));
  }

  /// Stores an object with one block for each stream.
  void store_streams(std::uint64_t streams, std::size_t records, std::size_t record_bytes) {
    std::vector<core::Bytes> batches;
    while (batches.size() < records) batches.push_back(batch_at(batches.size(), record_bytes));
    stream::ObjectBuilder builder(kObject);
    for (std::uint64_t id = 1; id <= streams; ++id) {
      ASSERT_TRUE(builder.add(core::StreamId{id}, core::Epoch{1}, batches, {}));
    }
    put(builder.finish());
  }

  /// Stores a segment object in which the batches of one stream have gaps between them.
  void store_segment(std::size_t records) {
    std::string segment;
    stream::ObjectBuilder builder(kObject, records * kStride);
    builder.begin();
    for (std::size_t i = 0; i < records; ++i) {
      const core::Bytes batch = batch_at(i, 4'000);
      ASSERT_TRUE(builder.refer(core::StreamId{1}, batch.view(), segment.size()));
      segment.append(batch.view()).resize((i + 1) * kStride);
    }
    builder.end(core::StreamId{1}, core::Epoch{1}, {});
    stream::BuiltObject object = builder.finish();
    object.parts.emplace(object.parts.begin(), std::move(segment));
    put(std::move(object));
  }

  void put(stream::BuiltObject object) {
    built = std::move(object);
    ASSERT_TRUE(world.run(kNode, store.put_if_absent(name_of(kObject), built.parts)));
  }
  void open(ports::ObjectStore& on, std::size_t cache_bytes) {
    const auto lookup = [this](core::ObjectId) { return StoredObject{kObject, built.size}; };
    reader.emplace(world.executor(kNode), on, lookup, cache_bytes, ReadOptions{});
  }
  stream::StoredRange range_of(std::size_t stream, core::Offset from = 0) {
    const auto& [id, extent] = built.extents.at(stream);
    return {id, extent, from, extent.end};
  }
  /// Reads the streams concurrently, and keeps the results as slow clients would.
  std::vector<std::optional<Slices>> read_together(const std::vector<std::size_t>& streams) {
    std::vector<std::optional<Slices>> results(streams.size());
    for (std::size_t i = 0; i < streams.size(); ++i) {
      world.spawn(kNode,
                  ports::store_result(reader->read(range_of(streams[i]), 1, kMiB), results[i]));
    }
    EXPECT_TRUE(world.run_until([&] {
      peak_bytes = std::max(peak_bytes, reader->cached_bytes());
      return std::ranges::all_of(results, [](const auto& one) { return one.has_value(); });
    }));
    return results;
  }

  static constexpr std::size_t kStride = 8'192;
  sim::SimWorld world{1};
  sim::SimStore store{world};
  GatheringStore directory{store};
  stream::BuiltObject built;
  std::optional<BlockReader> reader;
  std::uint64_t peak_bytes = 0;
};

TEST_F(BlockLoadingTest, NearBlocksShareARequestAndDistantOnesDoNot) {
  store_streams(20, 1, 100'000);
  open(store, 64 * kMiB);
  for (const auto& result : read_together({0, 2, 2, 3, 19})) EXPECT_TRUE(*result);
  EXPECT_EQ(store.counters().reads, 3U) << "the index, the first four blocks and the last one";
  EXPECT_LT(reader->cached_bytes(), 450'000U) << "the gap is not kept";
}

TEST_F(BlockLoadingTest, ACorruptBlockDoesNotAffectTheOthersInItsRequest) {
  store_streams(3, 1, 100'000);
  store.flip(name_of(kObject), built.extents[1].second.position + 100);
  for (ports::ObjectStore* on : std::vector<ports::ObjectStore*>{&store, &directory}) {
    open(*on, 64 * kMiB);
    const auto results = read_together({0, 1, 2});
    EXPECT_TRUE(*results[0] && *results[2]);
    ASSERT_FALSE(*results[1]);
    EXPECT_EQ(results[1]->error().code, core::Errc::corrupt);
    EXPECT_EQ(reader->damaged().find(kObject.id)->blocks.size(), 1U);
  }
}

TEST_F(BlockLoadingTest, ASmallObjectIsReadWithItsIndexButStillVerified) {
  store_streams(2, 1, 100);
  store.flip(name_of(kObject), built.extents[1].second.position + 100);
  open(store, kMiB);
  EXPECT_TRUE(*read_together({0})[0]);
  EXPECT_EQ(store.counters().reads, 1U);
  EXPECT_FALSE(*read_together({1})[0]);
}

TEST_F(BlockLoadingTest, SlowReadersHoldNoMoreThanTheCachesLimit) {
  std::vector<std::size_t> all(100);
  std::iota(all.begin(), all.end(), 0);
  store_streams(all.size(), 100, 10'000);
  open(store, 32 * kMiB);
  std::size_t held = 0;
  for (const auto& result : read_together(all)) {
    ASSERT_TRUE(*result);
    held += (*result)->at(0).batches.size();
  }
  EXPECT_LE(peak_bytes, 32 * kMiB);
  EXPECT_LE(held, 20 * kMiB);
}

TEST_F(BlockLoadingTest, ADirectoryReadsTheBatchesOfASegmentTogether) {
  store_segment(100);
  open(directory, 64 * kMiB);
  const auto slices = *read_together({0})[0];
  ASSERT_EQ(slices.value().size(), 1U);
  EXPECT_EQ(slices->front().end, 100U);
  EXPECT_EQ(slices->front().batches.size(), built.extents[0].second.bytes);
  EXPECT_EQ(store.counters().reads, 2U);
}

TEST_F(BlockLoadingTest, ACorruptBatchOfASegmentAffectsOnlyItsOwnRecords) {
  store_segment(100);
  store.flip(name_of(kObject), 50 * kStride + 100);
  open(directory, 64 * kMiB);
  const auto read = [this](core::Offset from) {
    return world.run(kNode, reader->read(range_of(0, from), 1, kMiB));
  };
  EXPECT_EQ(read(0).value().back().end, 50U);
  EXPECT_EQ(read(50).error().code, core::Errc::corrupt);
  EXPECT_EQ(read(51).value().back().end, 100U);
  EXPECT_EQ(reader->damaged().find(kObject.id)->blocks.begin()->first, 50 * kStride);
}

}  // namespace block_loading_test
}  // namespace
}  // namespace drivers
