#include "containers/adapters/drives/drive_fences.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "containers/adapters/ceph/ceph_client.h"
#include "tests/base/support/scratch.h"
#include "tests/containers/adapters/drives/drive_loop.h"

namespace adapters::drive_fences_test {
namespace {

using testing::HasSubstr;

constexpr const char* kFencedClient = "10.0.0.2:0/77";
constexpr const char* kFakeCeph = R"(#!/bin/sh
echo "$*" >>"$0.calls"
case "$*" in
  *"--id weak"*) echo 'Error EACCES: access denied' >&2; exit 13 ;;
  *dump) printf 'modified 2030-01-01T00:00\nblocklist 10.0.0.2:0/77 expires 2039-12-30T00:00\n' ;;
esac
)";

class DriveFencesTest : public testing::Test, protected tests::DriveLoop {
 protected:
  DriveFencesTest() {
    tests::write_file(scratch.path("ceph"), kFakeCeph);
    ::chmod(scratch.path("ceph").c_str(), 0755);
    ::setenv("PATH", (scratch.path() + ":" + search_path).c_str(), 1);
    fences.add_ceph("ceph", {.config = scratch.path("conf"), .user = "u", .keyring = "/k"});
  }
  ~DriveFencesTest() override { ::setenv("PATH", search_path.c_str(), 1); }

  ports::Task<core::Result<void>> fence(const std::string& drive, const std::string& client) {
    return fences.shut_out(drive, {core::NodeId{2}, "b", "", "", client});
  }

  const std::string search_path = std::getenv("PATH");
  tests::Scratch scratch;
  DriveFences fences;
};

TEST_F(DriveFencesTest, AClientIsBlocklistedWithTheDrivesCredentials) {
  fences.add_command("ceph", {"/bin/false"});
  EXPECT_TRUE(wait(fence("ceph", kFencedClient)));
  EXPECT_THAT(tests::read_file(scratch.path("ceph.calls")),
              testing::ContainsRegex("conf --id u .*--keyring=/k .* osd blocklist add "
                                     "10.0.0.2:0/77 315360000\n.* osd dump\n$"));
}

TEST_F(DriveFencesTest, EveryOtherCaseNeedsAFenceCommand) {
  EXPECT_TRUE(fences.covers("ceph"));
  EXPECT_FALSE(fences.covers("other"));
  EXPECT_THAT(wait(fence("ceph", "")).error().context, HasSubstr("no Ceph client"));
  EXPECT_THAT(wait(fence("other", kFencedClient)).error().context, HasSubstr("no Ceph settings"));
  for (const char* drive : {"ceph", "other"}) fences.add_command(drive, {"/bin/true"});
  EXPECT_TRUE(wait(fence("ceph", "")));
  EXPECT_TRUE(wait(fence("other", kFencedClient)));
  EXPECT_EQ(tests::read_file(scratch.path("ceph.calls")), "");
}

TEST_F(DriveFencesTest, AMissingCapIsReportedWithItsRemedy) {
  fences.add_ceph("weak", {.config = scratch.path("conf"), .user = "weak"});
  EXPECT_TRUE(wait(fences.check_ceph_access("ceph")));
  EXPECT_THAT(wait(fences.check_ceph_access("weak")).error().context,
              HasSubstr("access denied; give client.weak the mon caps"));
}

TEST_F(DriveFencesTest, TheFencesOfTwoDrivesRunConcurrently) {
  ASSERT_EQ(::mkfifo(scratch.path("pipe").c_str(), 0600), 0);
  fences.add_command("x", {"/bin/cat", scratch.path("pipe")});
  fences.add_command("y", {"/bin/sh", "-c", "echo >$0", scratch.path("pipe")});
  auto first = start(fence("x", ""));
  EXPECT_TRUE(wait(fence("y", "")));
  EXPECT_TRUE(finish(std::move(first)));
}

TEST(CephClientTest, TheKernelsStatusFileHasTheAddress) {
  const tests::Scratch scratch;
  const std::string file = scratch.path("status");
  EXPECT_EQ(kernel_client_status(file).error().code, core::Errc::not_found);
  tests::write_file(file, "instance: client.4134 (3)10.0.0.2:0/77\nblocklisted: false\n");
  EXPECT_EQ(kernel_client_status(file), (CephClientStatus{kFencedClient, false}));
  tests::write_file(file, "instance: client.4134 (3)[fd00::2]:0/77\nblocklisted: true\n");
  EXPECT_EQ(kernel_client_status(file), (CephClientStatus{"[fd00::2]:0/77", true}));
}

}  // namespace
}  // namespace adapters::drive_fences_test
