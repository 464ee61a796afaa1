#include "containers/model/backup/backup_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using core::Index;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;

constexpr core::Time kNow = hours(100);

BackupRow row_of(std::uint64_t version, std::uint64_t changed, std::uint64_t saved) {
  BackupRow row;
  row.version = Index{version};
  row.changed = Index{changed};
  row.saved = Index{saved};
  return row;
}

TEST(BackupPaceTest, WhatIsChangedSoonAfterEachOtherIsSavedTogether) {
  BackupPace pace;
  EXPECT_EQ(pace.due(row_of(5, 5, 0), kNow), kNow) << "a new place is looked at at once";
  pace.on_look(row_of(5, 5, 0), true, kNow);
  EXPECT_EQ(pace.due(row_of(5, 6, 5), kNow), kNow + seconds(3));
  EXPECT_EQ(pace.due(row_of(5, 9, 5), kNow + seconds(2)), kNow + seconds(3))
      << "who changes something all the time must not hold it up";
}

TEST(BackupPaceTest, OthersMayHaveChangedTheBranch) {
  BackupPace pace;
  pace.on_look(row_of(5, 5, 5), true, kNow);
  EXPECT_EQ(pace.due(row_of(5, 5, 5), kNow), kNow + hours(1));
}

TEST(BackupPaceTest, ItIsTriedEverMoreRarelyUntilSomebodyAsks) {
  BackupPace pace;
  for (const core::Time pause : {seconds(5), seconds(10), seconds(20)}) {
    pace.on_look(row_of(5, 6, 5), false, kNow);
    EXPECT_EQ(pace.due(row_of(5, 7, 5), kNow), kNow + pause);
  }
  for (int i = 0; i < 100; ++i) pace.on_look(row_of(5, 6, 5), false, kNow);
  EXPECT_EQ(pace.due(row_of(5, 7, 5), kNow), kNow + minutes(10));
  EXPECT_EQ(pace.due(row_of(8, 7, 5), kNow), kNow) << "asked for";
  pace.on_look(row_of(8, 7, 5), false, kNow);
  pace.on_look(row_of(8, 7, 5), true, kNow);
  EXPECT_EQ(pace.due(row_of(8, 9, 7), kNow), kNow + seconds(3));
}

TEST(BackupCommitTest, OnlyALaterStateOfTheSameClusterIsPutOnTop) {  // Q51
  const BackupStamp own{.cluster = {1, 2}, .name = "shop", .generation = 2'000'001, .entry = 50};
  BackupRow row = row_of(5, 50, 0);
  row.survived = Index{900};
  row.survived_generation = 1;
  const auto needs = [&](std::uint64_t generation, std::uint64_t entry) {
    const BackupStamp head{
        .cluster = {1, 2}, .name = "shop", .generation = generation, .entry = entry};
    return needs_commit(head, own, row);
  };
  EXPECT_EQ(needs_commit(std::nullopt, own, row), true);
  EXPECT_EQ(needs(2'000'001, 49), true);
  EXPECT_EQ(needs(2'000'001, 50), false) << "an earlier leader did it";
  EXPECT_EQ(needs(1, 900), true) << "the node that survived had that";
  EXPECT_THAT(needs(1, 901).error().context, HasSubstr("Recover them with `clouduler restore`"));
  row.place.after = core::text_of(own.cluster);
  EXPECT_EQ(needs(1, 901), true);
  EXPECT_THAT(needs(2'000'001, 51).error().context, HasSubstr("a newer backup"));
  EXPECT_THAT(needs(3'000'001, 1).error().context, HasSubstr("generation 3000001, entry 1"));
}

TEST(BackupCommitTest, TheBackupOfAnotherClusterIsGoneOnWithOnlyByItsName) {
  const BackupStamp own{.cluster = {1, 2}, .name = "shop", .generation = 1, .entry = 50};
  const BackupStamp head{.cluster = {3, 4}, .name = "old", .generation = 1, .entry = 900};
  BackupRow row;
  EXPECT_THAT(needs_commit(head, own, row).error().context,
              HasSubstr("--after " + core::text_of(head.cluster)));
  row.place.after = core::text_of(own.cluster);
  EXPECT_FALSE(needs_commit(head, own, row));
  row.place.after = core::text_of(head.cluster);
  EXPECT_EQ(needs_commit(head, own, row), true);
}

TEST(BackupCommitTest, TheMessageSaysWhatWasChanged) {
  tests::ContainerWorld world;
  world.apply(SetRecoveryKey{.key = {.public_key = "p", .sealing_key = "s", .authority_key = "a"}});
  BackupPlace place;
  place.url = "/backup";
  world.apply(SetBackup{.place = place});
  const std::uint64_t first = core::raw(world.state().backup.changed);
  world.deploy("web", tests::stack({tests::service("api")}));
  EXPECT_THAT(commit_message(world.state(), 0), HasSubstr("full backup"));
  EXPECT_THAT(commit_message(world.state(), first), HasSubstr(": stack web was deployed\n"));
  world.place("web.api.1", 1);
  world.apply(PutFile{.file = {false, "motd"}, .text = "hello"});
  EXPECT_THAT(commit_message(world.state(), first), HasSubstr(": 2 changes\n\n"
                                                              "- stack web was deployed\n"
                                                              "- config motd was created\n"));
}

}  // namespace
}  // namespace container
