#include "streams/verify/topic_judge.h"

#include <gmock/gmock.h>

namespace app::verify {
namespace {

using ::testing::HasSubstr;

const std::string kFirstLine = "clouduler-verify-kafka 1 t\n";
const std::string kTwo = "acknowledged 0 0 w 0 -\nacknowledged 0 1 w 1 -\n";
const std::string kTransaction = "acknowledged 0 0 w 0 x\nacknowledged 0 1 w 1 x\n";

/// The names of the faults, if partition 0 has these values from offset 0 on.
std::string faults(const std::string& lines, const std::vector<const char*>& values) {
  std::vector<TopicRecord> stored;
  for (const char* value : values) stored.push_back(record_of(0, std::ssize(stored), value));
  std::string names;
  for (const auto& one : judge_topic(read_testimony(kFirstLine + lines).value(), stored).first) {
    names += (names.empty() ? "" : " ") + std::string(name_of(one.fault));
  }
  return names;
}

TEST(TopicJudgeTest, WhatWasAcknowledgedIsThereOnceAndInItsPlace) {
  EXPECT_EQ(faults(kTwo, {"w 0 -", "w 1 - and some filling"}), "");
  EXPECT_EQ(faults(kTwo, {"w 0 -"}), "lost");
  EXPECT_EQ(faults(kTwo, {"w 0 -", "w 1 -", "w 1 -"}), "duplicated");
  EXPECT_EQ(faults(kTwo, {"w 0 -", "v 0 -", "w 1 -"}), "reordered");
  EXPECT_EQ(faults("", {"w 1 -", "w 0 -"}), "reordered");
  EXPECT_EQ(faults("acknowledged 0 -1 w 0 -\n", {"w 0 -"}), "") << "a repeat, of unknown offset";
}

TEST(TopicJudgeTest, OnlyAWriterThatWasKilledMayLeaveWhatWasNotAcknowledged) {
  EXPECT_EQ(faults("", {"w 0 -"}), "");
  EXPECT_EQ(faults("done w\n", {"w 0 -"}), "phantom");
  EXPECT_EQ(faults("", {"garbage"}), "phantom");
}

TEST(TopicJudgeTest, ATransactionIsShownWholeIfItWasCommittedAndNeverIfItWasAborted) {
  EXPECT_EQ(faults(kTransaction + "committed w x\n", {"w 0 x", "w 1 x"}), "");
  EXPECT_EQ(faults(kTransaction + "committed w x\n", {}), "lost lost");
  EXPECT_EQ(faults(kTransaction + "aborted w x\n", {}), "");
  EXPECT_EQ(faults(kTransaction + "aborted w x\n", {"w 0 x"}), "phantom");
  EXPECT_EQ(faults(kTransaction + "aborted w x\nseen 0 0 w 0 x\n", {}), "phantom");
}

TEST(TopicJudgeTest, ATransactionWhoseEndWasNotToldIsThereWholeOrNotAtAll) {
  EXPECT_EQ(faults(kTransaction, {}), "");
  EXPECT_EQ(faults(kTransaction, {"w 0 x", "w 1 x"}), "");
  EXPECT_EQ(faults(kTransaction + "acknowledged 1 0 w 2 x\n", {"w 0 x", "w 1 x"}), "torn");
}

TEST(TopicJudgeTest, AReaderSeesEachRecordInTurnAndAgainOnlyAfterItJoinedAnew) {
  const std::vector<const char*> both{"w 0 -", "w 1 -"};
  EXPECT_EQ(faults("seen 0 0 w 0 -\nseen 0 1 w 1 -\n", both), "");
  EXPECT_EQ(faults("seen 0 1 w 1 -\n", both), "lost");
  EXPECT_EQ(faults("seen 0 0 w 0 -\n", {}), "lost");
  EXPECT_EQ(faults("seen 0 0 w 0 -\nseen 0 0 w 0 -\n", both), "duplicated");
  EXPECT_EQ(faults("seen 0 0 w 0 -\nrejoined\nseen 0 0 w 0 -\n", both), "");
}

TEST(TopicJudgeTest, AGroupKeepsItsMemberAndItsPositionsAndClientsSeeNoError) {
  EXPECT_EQ(faults("position 0 5\nposition 1 -1\nposition 0 5\n", {}), "");
  EXPECT_EQ(faults("position 0 5\nposition 0 4\n", {}), "stale");
  EXPECT_EQ(faults("assigned\nrejoined\nassigned\n", {}), "");
  EXPECT_EQ(faults("assigned\nassigned\n", {}), "forgotten");
  EXPECT_EQ(faults("error it gave up\n", {}), "failed");
}

TEST(TestimonyTest, ALineThatIsDamagedOrMakesNoSenseIsNamedAndALastOneThatIsCutIsLeftOut) {
  EXPECT_EQ(read_testimony(kFirstLine + sealed_line("done w") + "done v")->done.size(), 1u);
  EXPECT_THAT(read_testimony(kFirstLine + "00000000 done w\n").error().context,
              HasSubstr("line 2 (00000000 done w): does not match its checksum"));
  EXPECT_THAT(read_testimony(kFirstLine + "seen x\n").error().context, HasSubstr("PARTITION"));
  EXPECT_THAT(read_testimony("clouduler-verify-kafka 2 t\n").error().context, HasSubstr("line 1"));
  EXPECT_FALSE(read_testimony(""));
}

}  // namespace
}  // namespace app::verify
