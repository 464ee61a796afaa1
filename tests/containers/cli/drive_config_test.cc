#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "containers/cli/daemon/node_config.h"

namespace app::drive_config_test {
namespace {

core::Result<DriveConfig> parse_drive(const std::string& keys) {
  TRY(const auto config,
      parse_node_config("node: {name: a}\ndrives: {d: {" + keys + "}}", "/c/c.yaml"));
  return config.drives.at("d");
}

TEST(DriveConfigTest, TheTypeIsEnoughForCephFs) {
  const adapters::CephOptions ceph{"/etc/ceph/ceph.conf", "admin", "", "", "/"};
  EXPECT_EQ(parse_drive("type: cephfs"), (DriveConfig{"/mnt/clouduler/d", true, {}, ceph}));
}

TEST(DriveConfigTest, CephFilesAreRelativeToTheConfiguration) {
  const adapters::CephOptions ceph{"/c/x", "u",     "/c/k",
                                   "f",    "/apps", adapters::CephClientKind::fuse};
  EXPECT_EQ(parse_drive("path: /m/, ceph: {config: x, user: u, keyring: k, filesystem: f, "
                        "directory: /apps, client: fuse}, type: cephfs"),
            (DriveConfig{"/m", true, {}, ceph}));
}

TEST(DriveConfigTest, InvalidCephSettingsAreRefused) {
  const std::map<std::string, std::string> cases{
      {"type: nfs", "must be cephfs"},
      {"path: /m, ceph: {user: u}", "need `type: cephfs`"},
      {"type: cephfs, replicated: false", "always replicated"},
      {"type: cephfs, ceph: {client: nfs}", "auto, kernel or fuse"},
      {"type: cephfs, ceph: {user: client.u}", "without the prefix"},
      {"type: cephfs, ceph: {filesystem: 'f,ro'}", "at most 63 letters"},
      {"type: cephfs, ceph: {config: '/a,b'}", "separators"},
      {"type: cephfs, ceph: {directory: apps}", "absolute path"}};
  for (const auto& [keys, message] : cases) {
    const auto drive = parse_drive(keys);
    ASSERT_FALSE(drive) << keys;
    EXPECT_THAT(drive.error().context, testing::HasSubstr(message));
  }
}

}  // namespace
}  // namespace app::drive_config_test
