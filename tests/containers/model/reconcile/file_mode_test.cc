#include "containers/model/reconcile/file_mode.h"

#include <gtest/gtest.h>

namespace container {
namespace {
namespace file_mode_test {

FileUse source_file(std::uint32_t mode, std::uint32_t uid) {
  return {.source = "key", .target = "/key", .uid = uid, .mode = mode, .has_source_mode = true};
}

TEST(FileModeTest, APrivateFileStaysPrivateIfTheContainersUserMayReadIt) {
  for (const char* user : {"", "root", "0", "0:5", "70", "70:70", "postgres"}) {
    EXPECT_EQ(file_mode_for(source_file(0600, 70), user), 0600U) << user;
  }
  EXPECT_EQ(file_mode_for(source_file(0640, 0), "70"), 0640U);
}

TEST(FileModeTest, APrivateFileOfAnotherUserBecomesReadable) {
  EXPECT_EQ(file_mode_for(source_file(0600, 1000), "65534:65534"), 0644U);
  EXPECT_EQ(file_mode_for(source_file(0400, 0), "postgres"), 0444U);
  EXPECT_EQ(file_mode_for(source_file(0700, 0), "70"), 0755U);
}

TEST(FileModeTest, AModeFromTheComposeFileNeverChanges) {
  EXPECT_EQ(file_mode_for({.source = "key", .target = "/key", .mode = 0400}, "70"), 0400U);
}

}  // namespace file_mode_test
}  // namespace
}  // namespace container
