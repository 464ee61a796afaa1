#include "base/adapters/files/whole_file.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <thread>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

TEST(WholeFileTest, AFileIsReadWhole) {
  const tests::Scratch scratch;
  for (const std::size_t size : {0u, 1u, 65'536u, 200'000u}) {
    tests::write_file(scratch.path("file"), std::string(size, 'x'));
    EXPECT_EQ(read_file(scratch.path("file")).value(), std::string(size, 'x'));
  }
  EXPECT_EQ(read_file(scratch.path("none")).value(), std::nullopt);
  EXPECT_FALSE(read_file(scratch.path()));
}

TEST(WholeFileTest, FoldersHaveTheirModeWhateverTheUmask) {
  const tests::Scratch scratch;
  for (const mode_t mask : {mode_t{0}, mode_t{022}, mode_t{077}}) {
    const std::string name = scratch.path(std::to_string(mask));
    const mode_t before = ::umask(mask);
    EXPECT_EQ(make_directories(name + "/own/inner"), 0);
    EXPECT_EQ(make_shared_directories(name + "/all/inner"), 0);
    ::umask(before);
    const auto mode = [&](const char* folder) {
      return static_cast<unsigned>(std::filesystem::status(name + folder).permissions());
    };
    EXPECT_EQ(mode("/own"), 0700U);
    EXPECT_EQ(mode("/own/inner"), 0700U);
    EXPECT_EQ(mode("/all/inner"), 0755U);
  }
}

// What a shell makes of `<(command)`.
TEST(WholeFileTest, APipeIsReadToItsEnd) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const File out(ends[0]);
  const std::string sent(200'000, 's');
  std::thread command(
      [&sent, in = File(ends[1])] { (void)write_all(in.fd(), {core::Bytes(sent)}); });
  const auto got = read_file("/dev/fd/" + std::to_string(out.fd()));
  command.join();
  EXPECT_EQ(got.value(), sent);
}

TEST(DiskErrorTest, OnlyAPermissionErrorIsAnAccessRefusal) {
  EXPECT_EQ(disk_error("cannot open", "/x", EACCES).cause, core::Cause::access_refused);
  EXPECT_EQ(disk_error("cannot open", "/x", EPERM).cause, core::Cause::access_refused);
  EXPECT_EQ(disk_error("cannot open", "/x", ENOENT).cause, core::Cause::unspecified);
}

}  // namespace
}  // namespace adapters
