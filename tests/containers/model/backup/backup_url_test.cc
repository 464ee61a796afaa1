#include "containers/model/backup/backup_url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace container {
namespace {

using testing::HasSubstr;

TEST(BackupUrlTest, PathsAndHostsAreKnownByTheirLooks) {
  EXPECT_EQ(check_backup_url("/mnt/a:b.git"), RemoteKind::path);
  EXPECT_EQ(check_backup_url("git@git.example:ops/backup.git"), RemoteKind::ssh);
  EXPECT_EQ(check_backup_url("git.example:backup.git"), RemoteKind::ssh);
  EXPECT_EQ(check_backup_url("ssh://git@git.example:2222/backup.git"), RemoteKind::ssh);
  EXPECT_EQ(check_backup_url("https://bot@git.example/backup.git"), RemoteKind::https);
  for (const char* bad :
       {"", "backup.git", "./backup.git", "a/b:c", "http://git.example/backup.git",
        "file:///backup.git", "git://git.example/x", "https://", "https://host", "ssh:///x", "/a b",
        "host:", ":path"}) {
    EXPECT_FALSE(check_backup_url(bad)) << bad;
  }
}

TEST(BackupUrlTest, APasswordHasNoPlaceInIt) {
  const auto checked = check_backup_url("https://bot:hunter2@git.example/backup.git");
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().context, HasSubstr("must not contain a password"));
  EXPECT_THAT(checked.error().context, Not(HasSubstr("hunter2")));
}

TEST(BackupUrlTest, BranchesAreNamedAsGitAllows) {
  for (const char* good : {"main", "clusters/shop", "v1.2_a-b"}) {
    EXPECT_TRUE(check_branch_name(good)) << good;
  }
  for (const char* bad : {"", "/a", "a/", "a//b", "a..b", ".a", "a/.b", "a.lock", "a.", "-a", "a b",
                          "a:b", "a~1", "+a"}) {
    EXPECT_FALSE(check_branch_name(bad)) << bad;
  }
}

}  // namespace
}  // namespace container
