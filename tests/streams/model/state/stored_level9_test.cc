#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "streams/model/object/builder.h"
#include "streams/model/object/index.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/state/apply.h"
#include "streams/model/state/snapshot.h"
#include "tests/base/support/golden.h"
#include "tests/streams/model/record/timed_batch.h"
#include "tests/streams/model/state/entry_file.h"
#include "tests/streams/support/founding.h"
#include "tests/streams/support/keyed_batch.h"

// Golden files of everything that format level 9 added.

namespace stream {
namespace {
namespace stored_level9_test {

using core::ObjectId;
using core::StreamId;
using entry_file::entries_in;
using entry_file::file_of;

constexpr core::Life kLife{.node = core::NodeId{1}, .epoch = core::Epoch{1}};
constexpr core::WallMs kNow = 1'700'000'000'000;
constexpr StreamId kStream{1};
constexpr Extent kOriginal{ObjectId{1}, 0, 20, 56, 900, kNow};
constexpr Extent kCleaned{ObjectId{2}, 0, 20, 56, 200, kNow - 1};

CleanerProgress some_progress() {
  return {.floor = 2,
          .end = 20,
          .bytes = 150,
          .dirty_since_ms = kNow,
          .passes = {{kNow + 1, 10}, {kNow + 2, 20}},
          .first_expirable = 12};
}

/// One of each kind, with no field left at its default.
std::vector<Command> level9_commands() {
  const CleanerProgress seen{1, 10, 70, kNow - 5, {{kNow + 1, 10}}, 4};
  return {
      EnableCompaction{.life = kLife, .topic = kStream},
      RequestCompaction{.life = kLife, .streams = {kStream, StreamId{5'000'000'000}}},
      CleanExtents{kLife, ObjectId{2}, 400, {kStream, {kOriginal}, kCleaned}, 3, 2, 15},
      FinishCleaning{kLife, kStream, 4, seen, some_progress(), core::Index{77}},
      ConfigureGroup{kLife, "g", {{"consumer.session.timeout.ms", "50000"}}, {{"a", "b"}}},
  };
}

View level9_view() {
  View view;
  const auto run = [&view](const Command& command) {
    EXPECT_EQ(apply(view, command).verdict, cmdlog::Verdict::applied) << command.index();
    view.applied = next(view.applied);
  };
  cluster::FoundCluster found = tests::founding();
  found.format_level = 8;
  run(found);
  run(cluster::RegisterNode{.node = kLife.node, .address = "http://n", .newest_format = 9});
  run(tests::open_wal(kLife));
  run(CreateStream{.life = kLife, .name = "t/0", .topic = {{"cleanup.policy", "compact"}}});
  run(cluster::SetFormatLevel{.by = kLife, .level = 9});
  run(CreateStream{.life = kLife, .name = "plain"});
  run(OpenStream{.life = kLife, .stream = kStream});
  run(ReserveObjects{.life = kLife, .count = 2, .at_ms = kNow});
  const StreamCommit commit{
      .stream = kStream, .epoch = view.find(kStream)->epoch, .extent = kOriginal};
  run(CommitObject{.life = kLife, .object = ObjectId{1}, .bytes = 1'100, .streams = {commit}});
  run(EnableCompaction{.life = kLife, .topic = kStream});
  run(EnableCompaction{.life = kLife});
  run(CleanExtents{kLife, ObjectId{2}, 400, {kStream, {kOriginal}, kCleaned}, 0, 2, 15});
  run(FinishCleaning{.life = kLife, .stream = kStream, .revision = 1, .progress = some_progress()});
  run(RequestCompaction{.life = kLife, .streams = {kStream}});
  for (const char* group : {"g", "h"}) {
    run(ConfigureGroup{kLife, group, {}, {{"consumer.session.timeout.ms", "50000"}}});
  }
  return view;
}

const DataObject kObject{tests::kTestCluster, kLife, ObjectId{2}};

/// A gap, a batch that has lost its second and fourth record, and another gap.
std::string compacted_object() {
  std::string batches;
  append_gap_batch(batches, 0, 10, core::Epoch{2});
  std::string sparse = timed_batch({kNow, kNow + 5}, kNow + 5, 2);
  core::store_be(sparse.data() + 23, std::int32_t{3});
  sparse = with_records(sparse, 0, sparse.substr(kBatchHeaderSize));
  set_place(sparse, 10, core::Epoch{3});
  batches += sparse;
  append_gap_batch(batches, 14, 20, core::Epoch{3});
  ObjectBuilder builder(kObject);
  EXPECT_TRUE(builder.add(kStream, core::Epoch{3}, {core::Bytes(batches)}, ProducerTable()));
  const BuiltObject built = builder.finish();
  std::string object;
  for (const core::Bytes& part : built.parts) object += part.view();
  return object;
}

/// Checks that `written` is still written as the golden file has it, and returns that file.
std::string checked_golden(const std::string& name, const std::string& written) {
  std::string stored = tests::golden("streams/" + name, written);
  EXPECT_EQ(stored, written) << name;
  return stored;
}

TEST(StoredLevel9Test, Commands) {
  const std::vector<Command> commands = level9_commands();
  ASSERT_EQ(commands.front().index() + commands.size(), Command(AbandonRecords{}).index());
  const auto entries = entries_in(checked_golden("commands_2_cleaner.bin", file_of(commands)));
  ASSERT_EQ(entries.size(), commands.size());
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const auto read = cmdlog::decode_entry<Command>(cmdlog::Service::stream, entries[i]);
    EXPECT_TRUE(read && *read == commands[i]) << "command " << i;
    EXPECT_EQ(commands[i].index(), commands.front().index() + i);
  }
}

TEST(StoredLevel9Test, Snapshot) {
  const View view = level9_view();
  SnapshotWriter writer(std::make_shared<const View>(view), 100);  // Several parts.
  while (!writer.step(2)) {
  }
  const std::string written = file_of(std::move(writer).finish());
  const auto read = decode_snapshot(entries_in(checked_golden("snapshot_2_cleaner.bin", written)));
  ASSERT_TRUE(read) << read.error().context;
  EXPECT_TRUE(*read == view);
  EXPECT_EQ(read->cleaner, (CleanerState{StreamId{2}, true, 1}));
}

TEST(StoredLevel9Test, DataObjectWithGaps) {
  const core::Bytes stored(checked_golden("data_object_2_gaps.bin", compacted_object()));
  const auto footer = parse_footer(kObject, stored.view(), stored.size()).value();
  const auto index =
      parse_index(footer, stored.slice(footer.index_position, footer.index_length)).value();
  const BlockInfo* block = index.find_block(kStream, 19);
  ASSERT_NE(block, nullptr);
  EXPECT_EQ(block->base, 0U);
  EXPECT_EQ(block->max_timestamp, kNow + 5);
  const std::string_view bytes = stored.view().substr(block->position, block->length);
  ASSERT_TRUE(check_block(kObject, *block, bytes));
  const std::vector<std::string_view> batches = tests::split_batches(bytes);
  EXPECT_EQ(batches.size(), 3U);
  const std::vector<tests::KeyedRecord> expected{{10, {}, "v", kNow}, {12, {}, "v", kNow + 5}};
  EXPECT_EQ(tests::committed_records(batches), expected);
}

}  // namespace stored_level9_test
}  // namespace
}  // namespace stream
