#include "streams/cli/cleaner/compaction_report.h"

#include <gtest/gtest.h>

namespace app {
namespace {

/// One partition of 100 records on node 2, with a request at index 10 that has not finished.
CompactionRun requested_run() {
  CompactionStatus status{{.topic = "t", .compaction = "on", .min_lag_ms = 0, .applied_index = 10}};
  admin::PartitionCompaction& partition = status.partitions.emplace_back();
  partition.owner = 2;
  partition.end_offset = 100;
  partition.requested = true;
  status.failures[2] = 3;
  return {.before = status, .result = "requested", .request_index = 10};
}

TEST(CompactionReportTest, AStatusFromBeforeTheRequestFinishesNothing) {
  const CompactionRun run = requested_run();
  CompactionStatus now = run.before;
  now.partitions[0].requested = false;
  EXPECT_EQ(unfinished_partitions(run, now).value(), 0U);
  now.applied_index = 9;
  EXPECT_EQ(unfinished_partitions(run, now).value(), 1U);
}

TEST(CompactionReportTest, OnlyAFailureAfterTheRequestEndsTheWait) {
  const CompactionRun run = requested_run();
  CompactionStatus now = run.before;
  now.errors[0] = "object 7 is missing";
  EXPECT_EQ(unfinished_partitions(run, now).value(), 1U);
  now.failures[2] = 4;
  const auto failed = unfinished_partitions(run, now);
  ASSERT_FALSE(failed.has_value());
  EXPECT_EQ(failed.error().context,
            "partition 0 failed on node 2, which keeps retrying: object 7 is missing");
}

TEST(CompactionReportTest, ATopicThatIsNoLongerCompactedIsNotReportedAsCompacted) {
  const CompactionRun run = requested_run();
  CompactionStatus now = run.before;
  now.compaction = "off";
  now.partitions[0].requested = false;
  EXPECT_FALSE(unfinished_partitions(run, now).has_value());
}

TEST(CompactionReportTest, NotesCoverOnlyTheRecordsFromBeforeTheRequest) {
  const CompactionStatus before = requested_run().before;
  CompactionStatus after = before;
  after.min_lag_ms = 500;
  after.partitions[0].end_offset = 150;
  after.partitions[0].compacted_offset = 100;
  EXPECT_TRUE(uncompacted_notes(before, after).empty());
  after.partitions[0].compacted_offset = 60;
  after.partitions[0].fork_offset = 20;
  const std::vector<std::string> notes{
      "partition 0: offsets 0 to 19 were not compacted, because a fork shares them",
      "partition 0: offsets 60 to 99 were not compacted, because min.compaction.lag.ms is 500"};
  EXPECT_EQ(uncompacted_notes(before, after), notes);
}

}  // namespace
}  // namespace app
