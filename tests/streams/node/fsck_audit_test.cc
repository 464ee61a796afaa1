#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/encoding/crc64.h"
#include "base/log/entry.h"
#include "streams/model/object/builder.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/record/record_batch.h"
#include "streams/node/fsck/findings.h"
#include "streams/node/fsck/log_audit.h"
#include "streams/node/fsck/object_audit.h"

namespace drivers {
namespace {

using core::Index;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

constexpr core::ClusterIdentity kCluster{1, 2};

// ---- lines

TEST(FindingTest, OneLineSaysWhatWhereWhyAndWhose) {
  EXPECT_EQ(line_of(Finding{true, "data object", "data/x", "it is\nmissing", {"a", "b"}}),
            "damage: data object data/x: it is missing (streams a, b)\n");
  EXPECT_EQ(line_of(Finding{false, "marker", "", "it is new", {"a"}}),
            "note: marker: it is new (stream a)\n");
  EXPECT_EQ(line_of(admin::FsckCounts{1, 2, 3, 4, 5}),
            "checked 1 log entries, 2 write-ahead log records, 3 data objects, 4 bytes: 5 "
            "damaged\n");
}

TEST(FindingTest, TooManyStreamsAreCounted) {
  const Finding many{true, "x", "y", "z", std::vector<std::string>(23, "s")};
  EXPECT_THAT(line_of(many), HasSubstr("s and 3 more)"));
}

TEST(FindingTest, NotesAreNoDamageAndNothingIsWrittenAfterAFailure) {
  int lines = 0;
  FindingSink sink([&lines](const Finding&) -> core::Result<void> {
    lines += 1;
    return core::fail(core::Errc::unavailable, "full");
  });
  sink.add(Finding{.is_damage = false, .what = {}, .place = {}, .rule = {}, .streams = {}});
  sink.add(Finding{.is_damage = true, .what = {}, .place = {}, .rule = {}, .streams = {}});
  EXPECT_EQ(lines, 1);
  EXPECT_EQ(sink.counts().damaged, 1u);
  EXPECT_FALSE(sink.written());
}

TEST(FindingTest, DamageIsSeenAgainWhateverStreamsThereAreByThen) {
  const Finding damage{true, "data object", "data/x", "it is missing", {"a", "b"}};
  SeenDamage seen;
  seen.add(damage);
  Finding again = damage;
  again.streams = {"b"};
  EXPECT_TRUE(seen.has(again));
  again.place = "data/y";
  EXPECT_FALSE(seen.has(again));
}

// ---- the command log

/// FoundCluster, then heartbeats of nobody.
std::vector<ports::LogEntry> sound_log(std::size_t count) {
  std::vector<ports::LogEntry> entries;
  std::uint64_t checksum = 0;
  for (std::size_t i = 1; i <= count; ++i) {
    stream::Command command = cluster::Heartbeat{core::Life{core::NodeId{1}, core::Epoch{i}}};
    if (i == 1) command = cluster::FoundCluster{.identity = kCluster, .label = "test"};
    std::string payload = cmdlog::encode_entry(cmdlog::Service::stream, command);
    checksum = core::extend_crc64(checksum, payload);
    entries.push_back({Index{i}, std::move(payload), checksum});
  }
  return entries;
}

std::vector<Finding> audit(LogAudit& audit, const std::vector<ports::LogEntry>& entries) {
  std::vector<Finding> all;
  for (const ports::LogEntry& entry : entries) {
    for (Finding& one : audit.add(entry)) all.push_back(std::move(one));
  }
  for (Finding& one : audit.finish()) all.push_back(std::move(one));
  return all;
}

TEST(LogAuditTest, ASoundLogIsWhole) {
  LogAudit log;
  EXPECT_THAT(audit(log, sound_log(4)), IsEmpty());
  EXPECT_TRUE(log.is_whole());
  EXPECT_EQ(log.view()->applied, Index{4});
  EXPECT_EQ(log.view()->nodes.cluster.identity, kCluster);
}

TEST(LogAuditTest, AFlippedByteIsFoundAtItsEntryAloneAndTheStateStopsBefore) {
  auto entries = sound_log(4);
  entries[1].payload[7] = static_cast<char>(entries[1].payload[7] ^ 1);
  LogAudit log;
  const auto found = audit(log, entries);
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].place, "entry 2");
  EXPECT_FALSE(log.is_whole());
  EXPECT_EQ(log.view()->applied, Index{1});
  EXPECT_EQ(log.last(), Index{4});
}

TEST(LogAuditTest, AFlippedChecksumIsFoundAtItsEntryAloneAndTheStateGoesOn) {
  auto entries = sound_log(4);
  entries[1].checksum ^= 1;
  LogAudit log;
  const auto found = audit(log, entries);
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].place, "entry 2");
  EXPECT_THAT(found[0].rule, HasSubstr("running checksum"));
  EXPECT_EQ(log.view()->applied, Index{4});
}

TEST(LogAuditTest, AMissingEntryIsNamed) {
  auto entries = sound_log(4);
  entries.erase(entries.begin() + 1);
  LogAudit log;
  const auto found = audit(log, entries);
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].place, "entry 2");
  EXPECT_EQ(log.view()->applied, Index{1});
}

TEST(LogAuditTest, ASnapshotThatDoesNotDecodeIsNamed) {
  LogAudit log;
  const auto found = log.begin_with(ports::LogSnapshot{Index{9}, 1, {"nonsense"}});
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].place, "snapshot 9");
  EXPECT_FALSE(log.is_whole());
}

// ---- data objects

const stream::DataObject kObject{
    .cluster = kCluster, .life = {core::NodeId{1}, core::Epoch{1}}, .id = core::ObjectId{5}};
constexpr core::StreamId kStream{3};

std::string batch_at(core::Offset base) {
  const std::vector<std::string_view> values{"a", "b"};
  std::string bytes = stream::frame_batch(values, 1).bytes;
  stream::set_place(bytes, base, core::Epoch{1});
  return bytes;
}

TEST(BrokenBatchesTest, BatchesFollowEachOtherFromBaseToEnd) {
  const std::string bytes = batch_at(10) + batch_at(12);
  stream::BlockInfo block;
  block.position = 56;
  block.base = 10;
  block.end = 14;
  EXPECT_EQ(broken_batches(block, bytes), "");
  block.end = 15;
  EXPECT_EQ(broken_batches(block, bytes),
            "the block at byte 56 ends before record 14, but the index expects it to end before "
            "record 15");
  block.base = 9;
  EXPECT_EQ(broken_batches(block, bytes),
            "the batch at byte 56 starts with record 10, but record 9 was expected");
}

TEST(BrokenBatchesTest, AFlippedByteIsNamedByItsBatch) {
  std::string bytes = batch_at(0) + batch_at(2);
  const std::size_t second = batch_at(0).size();
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  stream::BlockInfo block;
  block.end = 4;
  EXPECT_THAT(broken_batches(block, bytes),
              HasSubstr("the batch at byte " + std::to_string(second)));
}

class CheckRunsTest : public testing::Test {
 protected:
  CheckRunsTest() {
    stream::ObjectBuilder builder(kObject);
    const std::vector<core::Bytes> batches{core::Bytes(batch_at(0))};
    EXPECT_TRUE(builder.add(kStream, core::Epoch{1}, batches, stream::ProducerTable()));
    const stream::BuiltObject built = builder.finish();
    extent_ = built.extents.front().second;
    std::string bytes;
    for (const core::Bytes& part : built.parts) bytes += part.view();
    const auto footer = stream::parse_footer(kObject, bytes, bytes.size());
    EXPECT_TRUE(footer);
    index_ = *stream::parse_index(
        *footer, core::Bytes(bytes.substr(footer->index_position, footer->index_length)));
  }

  std::vector<Finding> check(core::StreamId id, stream::Extent extent) const {
    return check_runs(kObject, index_, {ExpectedRun{id, "orders", extent}});
  }

  stream::Extent extent_;
  stream::ObjectIndex index_;
};

TEST_F(CheckRunsTest, WhatTheLogSaysIsThere) {
  EXPECT_THAT(check(kStream, extent_), IsEmpty());
}

TEST_F(CheckRunsTest, AStreamThatTheIndexDoesNotListIsNamed) {
  const auto found = check(core::StreamId{4}, extent_);
  ASSERT_THAT(found, SizeIs(1));
  EXPECT_EQ(found[0].place, stream::name_of(kObject));
  EXPECT_EQ(found[0].streams, std::vector<std::string>{"orders"});
}

TEST_F(CheckRunsTest, ARunThatIsNotAsTheLogSaysIsNamed) {
  stream::Extent other = extent_;
  other.end += 1;
  EXPECT_THAT(check(kStream, other), SizeIs(1));
  other = extent_;
  other.position += 1;
  EXPECT_THAT(check(kStream, other), SizeIs(1));
}

}  // namespace
}  // namespace drivers
