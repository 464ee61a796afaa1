#include <gmock/gmock.h>

#include "containers/model/backup/backup.h"
#include "tests/containers/sim/container_node_world.h"

// How a cluster on simulated machines keeps its backup up to date.

namespace sim {
namespace {

using core::NodeId;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;

class ContainerBackupTest : public ContainerNodeWorld {
 protected:
  void set_up_backup() {
    propose(container::SetRecoveryKey{
        .key = {.public_key = "p", .sealing_key = "sealed", .authority_key = "a"}});
    container::BackupPlace place;
    place.url = "/backup";
    place.branch = "main";
    propose(container::SetBackup{.place = place});
  }

  void put(const std::string& name, std::uint32_t at = 1) {
    propose(container::PutFile{.file = {false, name}, .text = "text"}, at);
  }

  const std::vector<SimBackupRemote::Commit>& commits() {
    return remote_.branches[{"/backup", "main"}];
  }
  bool is_saved(std::uint32_t at = 1) {
    const container::BackupRow& row = view(at)->backup;
    return row.saved == row.changed && row.problem.empty() && row.tried == row.version;
  }
  std::size_t count_configs() {
    const auto backup = container::read_backup(commits().back().made.files);
    EXPECT_TRUE(backup) << backup.error().context;
    return backup ? backup->configs.size() : 0;
  }
};

TEST_F(ContainerBackupTest, ChangesThatComeTogetherAreOneCommitThatNamesThem) {
  start_all();
  set_up_backup();
  ASSERT_TRUE(wait([&] { return is_saved(); }));
  EXPECT_EQ(commits().size(), 1u);
  put("a");
  put("b");
  ASSERT_TRUE(wait([&] { return commits().size() > 1 && is_saved(3); })) << "every node knows";
  ASSERT_EQ(commits().size(), 2u);
  EXPECT_EQ(count_configs(), 2u);
  EXPECT_THAT(commits().back().made.message, HasSubstr("- config b was created\n"));
  EXPECT_EQ(commits().back().made.parent, commits().front().id);
  world_.run_for(minutes(2));
  EXPECT_EQ(commits().size(), 2u) << "nothing else was worth one";
}

TEST_F(ContainerBackupTest, ARemoteThatIsDownHoldsUpNothingAndIsCaughtUpWith) {
  start_alone();
  remote_.failure = core::Error{core::Errc::unavailable, "/backup: it is full"};
  set_up_backup();
  ASSERT_TRUE(wait([&] { return !view()->backup.problem.empty(); }));
  const core::Index told = view()->applied;
  for (const char* name : {"a", "b", "c"}) put(name);
  world_.run_for(minutes(60));
  EXPECT_LT(core::raw(view()->applied), core::raw(told) + 10) << "it is told once";
  EXPECT_EQ(view()->backup.problem, "/backup: it is full");
  EXPECT_EQ(count_events("backup-failed", 1), 1u);
  remote_.failure.reset();
  ASSERT_TRUE(world_.run_until([&] { return is_saved(); }, minutes(11)));
  EXPECT_EQ(commits().size(), 1u);
  EXPECT_EQ(count_configs(), 3u);
}

TEST_F(ContainerBackupTest, TheNextLeaderGoesOnWhereTheLastOneWas) {
  start_all();
  set_up_backup();
  ASSERT_TRUE(wait([&] { return is_saved(); }));
  put("a");
  world_.run_for(seconds(3));  // It may have been saved, and not told yet.
  const NodeId leader = view()->lead.life.node;
  const auto number = static_cast<std::uint32_t>(core::raw(leader));
  host(number).cut_power();
  const std::uint32_t other = other_than(number);
  ASSERT_TRUE(wait([&] { return view(other)->lead.life.node != leader; }));
  put("b", other);
  ASSERT_TRUE(wait([&] { return is_saved(other) && count_configs() == 2; }));
  EXPECT_LE(commits().size(), 3u);
}

TEST_F(ContainerBackupTest, TheHourlyLookAtABranchThatIsRightCommitsNothing) {
  start_alone();
  set_up_backup();
  ASSERT_TRUE(wait([&] { return is_saved(); }));
  world_.run_for(minutes(61));
  EXPECT_EQ(commits().size(), 1u);
}

TEST_F(ContainerBackupTest, ABranchThatSomebodyEmptiedIsFilledAgain) {
  start_alone();
  set_up_backup();
  ASSERT_TRUE(wait([&] { return is_saved(); }));
  remote_.branches.clear();
  world_.run_for(minutes(61));
  EXPECT_EQ(commits().size(), 1u);
}

}  // namespace
}  // namespace sim
