#include <gtest/gtest.h>

#include "tests/containers/support/container_world.h"

namespace container {
namespace {

using cmdlog::Verdict;
using core::Index;

const RecoveryKey kKey{
    .public_key = "p1", .sealing_key = "s1", .authority_key = "a1", .made_ms = 5};

BackupPlace place_at(const std::string& url) {
  BackupPlace place;
  place.url = url;
  place.branch = "main";
  return place;
}

class ApplyBackupTest : public testing::Test {
 protected:
  const BackupRow& row() const { return world_.state().backup; }

  void set_up() {
    world_.apply(SetRecoveryKey{.key = kKey});
    world_.apply(SetBackup{.place = place_at("/a")});
  }

  ReportBackup report(const std::string& problem = "") const {
    return {.lead = world_.lead(),
            .version = row().version,
            .saved = row().changed,
            .commit = "c1",
            .problem = problem,
            .at_ms = 9};
  }

  std::size_t count_events(const std::string& what) const {
    std::size_t count = 0;
    for (const EventRow& event : world_.state().events) count += event.what == what;
    return count;
  }

  tests::ContainerWorld world_;
};

TEST_F(ApplyBackupTest, ThereIsNoBackupThatNobodyCouldOpen) {  // Q49
  EXPECT_EQ(world_.run(SetBackup{.place = place_at("/a")}).verdict, Verdict::invalid);
  set_up();
  EXPECT_EQ(row().place.url, "/a");
  EXPECT_EQ(world_.run(SetRecoveryKey{.key = kKey}).verdict, Verdict::redundant);
}

TEST_F(ApplyBackupTest, OfTwoWhoSetItOneIsTold) {
  set_up();
  const Index seen = row().version;
  world_.apply(SetBackup{.place = place_at("/b"), .seen = seen});
  EXPECT_EQ(world_.run(SetBackup{.place = place_at("/c"), .seen = seen}).verdict,
            Verdict::changed_since);
}

TEST_F(ApplyBackupTest, WhateverItHoldsMakesItOutdated) {
  set_up();
  const auto outdates = [&](const Command& command) {
    world_.apply(report());
    EXPECT_EQ(row().saved, row().changed);
    world_.apply(command);
    return row().saved < row().changed;
  };
  const StackSpec spec = tests::stack({tests::service("api")});
  EXPECT_TRUE(outdates(DeployStack{.name = "web", .spec = spec, .source = "", .variables = {}}));
  EXPECT_TRUE(outdates(RemoveStack{.name = "web"}));
  EXPECT_TRUE(outdates(PutFile{.file = {false, "motd"}, .text = "hello"}));
  EXPECT_TRUE(outdates(RemoveFile{.file = {false, "motd"}}));
  FailoverSettings settings;
  settings.stop_grace_ms = 500;
  EXPECT_TRUE(outdates(SetFailoverSettings{.settings = settings}));
  RecoveryKey other = kKey;
  other.public_key = "p2";
  EXPECT_TRUE(outdates(SetRecoveryKey{.key = other}));
  EXPECT_FALSE(outdates(IssueToken{.hash = "t", .expires_ms = 5}));
}

TEST_F(ApplyBackupTest, AFailureIsToldOnceAndKeepsWhatWasSaved) {
  set_up();
  world_.apply(report());
  world_.apply(report("it is full"));
  world_.apply(report("it is gone"));
  EXPECT_EQ(row().problem, "it is gone");
  EXPECT_EQ(row().commit, "c1");
  EXPECT_EQ(count_events("backup-failed"), 1u);
  world_.apply(report());
  EXPECT_EQ(row().problem, "");
  EXPECT_EQ(count_events("backup-works"), 1u);
}

TEST_F(ApplyBackupTest, WhatALookAtAnEarlierPlaceFoundCountsForNothing) {
  set_up();
  const ReportBackup late = report();
  world_.apply(SetBackup{.place = place_at("/b"), .seen = row().version});
  EXPECT_EQ(world_.run(late).verdict, Verdict::changed_since);
  world_.apply(SetBackup{.place = {}, .seen = row().version});
  EXPECT_EQ(row(), BackupRow());
  EXPECT_EQ(world_.run(late).verdict, Verdict::changed_since);
}

TEST_F(ApplyBackupTest, ANewGenerationIsSavedAndRemembersWhatItsNodeHad) {
  set_up();
  world_.apply(report());
  const Index had = row().changed;
  world_.fall_back_to(2);
  EXPECT_LT(row().saved, row().changed);
  EXPECT_EQ(row().survived, had);
  EXPECT_EQ(row().survived_generation, 1u);
}

}  // namespace
}  // namespace container
