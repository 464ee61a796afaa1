#include "containers/adapters/drives/drive_files.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <filesystem>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/drives/drive_marker.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

class DriveFilesTest : public testing::Test {
 protected:
  static constexpr core::Time kWait = std::chrono::seconds(60);

  DriveFilesTest() {
    fs::create_directory(scratch.path("shared"));
    fs::create_directory(scratch.path("empty"));
    id = mark_drive(scratch.path("shared")).value();
    wait(files.probe_all(kWait));
  }

  template <class T>
  T wait(ports::Task<T> task) {
    auto done = boost::asio::co_spawn(loop, std::move(task), boost::asio::use_future);
    loop.restart();
    loop.run();
    return done.get();
  }
  core::Result<std::string> prepare(const std::string& path) {
    return wait(files.prepare("shared", path));
  }

  tests::Scratch scratch;
  std::string id;
  boost::asio::io_context loop;
  AsioTimers timers;
  DriveFiles files{
      loop.get_executor(),
      timers,
      {.node = "a",
       .generation = 1,
       .keep_dir = scratch.path("kept"),
       .run_dir = scratch.path("run"),
       .hung_after = kWait},
      {{"shared", scratch.path("shared"), true}, {"lost", scratch.path("empty"), false}}};
};

TEST_F(DriveFilesTest,
       OnlyAMarkedDriveIsThere) {  // Q42: the folder that it is mounted on is not it.
  const std::map<std::string, ports::HostDrive> expected{
      {"shared", {.path = scratch.path("shared"), .is_replicated = true, .id = id}}};
  EXPECT_EQ(files.drives(), expected);
  EXPECT_TRUE(fs::is_empty(scratch.path("empty")));
  EXPECT_EQ(wait(files.prepare("lost", "x")).error().code, core::Errc::unavailable);
}

TEST_F(DriveFilesTest, ASubpathMustExistAndItsLinksMustStayInTheVolume) {
  const fs::path root = fs::canonical(scratch.path("empty"));
  fs::create_directories(root / "full/empty");
  fs::create_directory(root.string() + "2");
  fs::create_directory_symlink("full/empty", root / "inside");
  fs::create_directory_symlink("../empty2", root / "beside");
  fs::create_directory_symlink("/", root / "absolute");
  const auto find = [&](const std::string& path) {
    const auto found = wait(files.find_subpath(root, path));
    if (!found) return found.error().context;
    return found->absolute.substr(root.string().size()) + (found->is_empty ? ", empty" : "");
  };
  EXPECT_EQ(find("full"), "/full");
  EXPECT_EQ(find("inside"), "/full/empty, empty");
  EXPECT_EQ(find("beside"), "a symbolic link leads out of the volume");
  EXPECT_EQ(find("absolute/etc"), "a symbolic link leads out of the volume");
  EXPECT_EQ(find("missing"), "it does not exist");
  EXPECT_FALSE(fs::exists(root / "missing"));
}

// Q33: whoever of an earlier generation still has the drive finds it with the next look.
TEST_F(DriveFilesTest, AReplicatedDriveBearsTheLatestGenerationThatHadIt) {
  const auto generation_seen_by = [&](std::uint64_t generation) {
    DriveFiles other{loop.get_executor(),
                     timers,
                     {.node = "b",
                      .generation = generation,
                      .keep_dir = scratch.path("kept"),
                      .run_dir = scratch.path("run"),
                      .hung_after = kWait},
                     {{"shared", scratch.path("shared"), true}}};
    wait(other.probe_all(kWait));
    return other.drives().at("shared").generation;
  };
  EXPECT_EQ(files.drives().at("shared").generation, 1u);
  EXPECT_EQ(generation_seen_by(2'000'003), 2'000'003u);
  wait(files.probe_all(kWait));
  EXPECT_EQ(files.drives().at("shared").generation, 2'000'003u);
  EXPECT_EQ(files.drives().at("shared").id, id);
  EXPECT_EQ(generation_seen_by(1'000'002), 2'000'003u);
}

TEST_F(DriveFilesTest, ADriveIsMarkedOnce) {
  EXPECT_EQ(mark_drive(scratch.path("shared")), id);
  EXPECT_EQ(mark_drive(scratch.path("nowhere")).error().code, core::Errc::unavailable);
}

TEST_F(DriveFilesTest, ADriveThatGoesAwayIsNoticed) {
  fs::rename(scratch.path("shared"), scratch.path("away"));
  fs::create_directory(scratch.path("shared"));
  wait(files.probe_all(kWait));
  EXPECT_TRUE(files.drives().empty());
  fs::remove(scratch.path("shared"));
  fs::rename(scratch.path("away"), scratch.path("shared"));
  wait(files.probe_all(kWait));
  EXPECT_EQ(files.drives().size(), 1u);
}

TEST_F(DriveFilesTest, AFolderIsMadeBeforeAContainerGetsIt) {
  EXPECT_EQ(prepare("db/data"), scratch.path("shared/db/data"));
  EXPECT_TRUE(fs::is_directory(scratch.path("shared/db/data")));
  EXPECT_EQ(prepare("db/data"), scratch.path("shared/db/data"));
  EXPECT_EQ(prepare(""), scratch.path("shared"));
  tests::write_file(scratch.path("shared/file"), "x");
  EXPECT_EQ(prepare("file"), scratch.path("shared/file"));
}

TEST_F(DriveFilesTest, ALinkLeadsNobodyOutOfADrive) {
  fs::create_directory_symlink("/etc", scratch.path("shared/link"));
  EXPECT_EQ(prepare("link").error().code, core::Errc::invalid);
  fs::create_directory_symlink(scratch.path("shared/db"), scratch.path("shared/alias"));
  ASSERT_TRUE(prepare("db").has_value());
  EXPECT_EQ(prepare("alias").error().code, core::Errc::invalid);
}

TEST_F(DriveFilesTest, AFileOfASpecIsKeptOnce) {
  const std::string plain = wait(files.keep("#!/bin/sh\n", false)).value();
  const std::string script = wait(files.keep("#!/bin/sh\n", true)).value();
  EXPECT_EQ(tests::read_file(plain), "#!/bin/sh\n");
  EXPECT_EQ(wait(files.keep("#!/bin/sh\n", false)), plain);
  EXPECT_NE(plain, script);
  struct stat status {};
  ASSERT_EQ(::stat(script.c_str(), &status), 0);
  EXPECT_NE(status.st_mode & 0100u, 0u);
}

}  // namespace
}  // namespace adapters
