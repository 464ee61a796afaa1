#include <gtest/gtest.h>

#include <filesystem>

#include "containers/adapters/docker/images/docker_images.h"
#include "tests/base/support/scratch.h"

namespace adapters::docker_disks_test {
namespace {

constexpr const char* kClassic =
    R"({"DockerRootDir": "/docker", "DriverStatus": [["Backing Filesystem", "extfs"]]})";
constexpr const char* kContainerd =
    R"({"DockerRootDir": "/docker", "DriverStatus": [["driver-type", "io.containerd.snapshotter.v1"]]})";

TEST(DockerDisksTest, TheContainerdStoreIsInTheRootOfTheSystemsContainerd) {
  const tests::Scratch folder;
  const std::string root = folder.path();
  for (const char* path :
       {"/run/containerd", "/etc/containerd", "/var/lib/containerd", "/big disk"}) {
    std::filesystem::create_directories(root + path);
  }
  EXPECT_EQ(find_image_directory(kContainerd, root), "/docker") << "dockerd has its own containerd";
  tests::write_file(root + "/run/containerd/containerd.sock", "");
  EXPECT_EQ(find_image_directory(kClassic, root), "/docker");
  EXPECT_EQ(find_image_directory(kContainerd, root), root + "/var/lib/containerd");

  const auto with_config = [&root](const std::string& text) {
    tests::write_file(root + "/etc/containerd/config.toml", text);
    return find_image_directory(kContainerd, root);
  };
  EXPECT_EQ(with_config("#root = \"/big disk\"\n[plugins]\nroot = \"/big disk\"\n"),
            root + "/var/lib/containerd");
  EXPECT_EQ(with_config("version = 2\n\n root = \"/big disk\" # Moved.\n"), root + "/big disk");
  EXPECT_EQ(with_config("root='/big disk'"), root + "/big disk");
  EXPECT_EQ(with_config("root = '/missing'"), "/docker");
}

TEST(DockerDisksTest, ADiskIsAsFullAsItsBytesOrItsInodes) {
  EXPECT_EQ((ports::DiskSpace{1000, 149, 0, 0}.used_percent()), 86U);
  EXPECT_EQ((ports::DiskSpace{1000, 900, 100, 0}.used_percent()), 100U);
  EXPECT_EQ(ports::DiskSpace().used_percent(), 0U);
}

}  // namespace
}  // namespace adapters::docker_disks_test
