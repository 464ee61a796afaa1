#include "streams/adapters/files/file_store.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/file.h>
#include <sys/resource.h>

#include <boost/asio/steady_timer.hpp>
#include <csignal>
#include <filesystem>
#include <set>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/file.h"
#include "base/core/encoding/crc32c.h"
#include "base/ports/concurrency.h"
#include "streams/adapters/files/write_steps.h"
#include "tests/base/support/no_descriptors.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

using core::Errc;
namespace fs = std::filesystem;

class FileStoreTest : public testing::Test {
 protected:
  std::unique_ptr<FileStore> open() { return std::move(*FileStore::open(root_)); }
  core::Result<void> put(FileStore& store, const std::string& name, const std::string& content) {
    return place_.run(store.put_if_absent(name, {core::Bytes(content)}));
  }
  core::Result<core::Bytes> get(FileStore& store, const std::string& name) {
    return place_.run(store.get_range(name, 0, 1000));
  }

  /// By which temporary files know that they are of this machine.
  static std::string kernel() {
    return tests::read_file("/proc/sys/kernel/random/boot_id").substr(0, 36);
  }

  /// The temporary file of a write that fails, as its error names it.
  std::string name_of_temporary(FileStore& store, const std::string& object) {
    rlimit before{};
    ::getrlimit(RLIMIT_FSIZE, &before);
    const rlimit no_bytes{0, before.rlim_max};
    std::signal(SIGXFSZ, SIG_IGN);
    ::setrlimit(RLIMIT_FSIZE, &no_bytes);
    const auto failed = put(store, object, "x");
    ::setrlimit(RLIMIT_FSIZE, &before);
    std::signal(SIGXFSZ, SIG_DFL);
    const std::string context = failed.error().context;
    const std::size_t at = context.find("~tmp/");
    EXPECT_NE(at, std::string::npos) << context;
    return context.substr(at, context.find(": ", at) - at);
  }

  tests::Scratch scratch_;
  tests::RealPlace place_;
  std::string root_ = scratch_.path("deep/objects");
};

TEST_F(FileStoreTest, ObjectsOutliveTheStore) {
  {
    auto store = open();
    ASSERT_TRUE(put(*store, "a/b", "x"));
  }
  auto store = open();
  EXPECT_EQ(get(*store, "a/b")->view(), "x");
  EXPECT_EQ(put(*store, "a/b", "y").error().code, Errc::conflict);
}

TEST_F(FileStoreTest, ALargeObjectIsWholeHoweverItsPartsLieToTheStepsOfItsWrite) {
  std::vector<core::Bytes> parts;
  std::string all;
  const std::vector<std::size_t> sizes{WriteSteps::kLeast,     0, 7, WriteSteps::kWhole + 1,
                                       WriteSteps::kLeast - 8, 1};
  for (const std::size_t size : sizes) {
    for (std::size_t i = 0; i < size; ++i) all += static_cast<char>(all.size() % 251);
    parts.emplace_back(all.substr(all.size() - size));
  }
  auto store = open();
  ASSERT_TRUE(place_.run(store->put_if_absent("a", parts)));
  EXPECT_TRUE(place_.run(store->get_range("a", 0, 2 * all.size()))->view() == all);
}

TEST_F(FileStoreTest, RangesComeWithTheirChecksums) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a", "0123456789"));
  const auto found = place_.run(store->get_checked("a", {{1, 2}, {3, 1}, {6, 2}, {8, 8}, {0, 1}}));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->bytes.view(), "1236789");
  EXPECT_EQ(found->crc32c,
            (std::vector{core::crc32c("12"), core::crc32c("3"), core::crc32c("67")}));
  EXPECT_EQ(place_.run(store->get_checked("b", {{0, 8}})).error().code, Errc::not_found);
}

TEST_F(FileStoreTest, TwoStoresShareADirectory) {
  auto one = open();
  auto two = open();
  ASSERT_TRUE(put(*one, "a/b", "x"));
  EXPECT_EQ(put(*two, "a/b", "y").error().code, Errc::conflict);
  EXPECT_EQ(get(*two, "a/b")->view(), "x");
}

TEST_F(FileStoreTest, WhatADeadProcessLeftHalfWrittenIsRemovedAndWhatALiveOneWritesIsNot) {
  (void)open();
  const std::string here = root_ + "/~tmp/" + kernel() + "~";
  tests::write_file(here + "dead", "half");
  tests::write_file(here + "live", "half");
  const File live = File::open(here + "live", O_RDONLY);
  ASSERT_EQ(::flock(live.fd(), LOCK_EX | LOCK_NB), 0);
  auto store = open();
  EXPECT_FALSE(fs::exists(here + "dead"));
  EXPECT_TRUE(fs::exists(here + "live"));
  EXPECT_TRUE(place_.run(store->list(""))->empty());
}

// Its lock may be one that this machine does not see.
TEST_F(FileStoreTest, WhatAnotherMachineWritesIsRemovedOnlyWhenItIsOld) {
  (void)open();
  tests::write_file(root_ + "/~tmp/other~young", "half");
  tests::write_file(root_ + "/~tmp/other~old", "half");
  const auto an_hour_ago = fs::file_time_type::clock::now() - std::chrono::hours(1);
  fs::last_write_time(root_ + "/~tmp/other~old", an_hour_ago);
  auto store = open();
  EXPECT_TRUE(fs::exists(root_ + "/~tmp/other~young"));
  EXPECT_FALSE(fs::exists(root_ + "/~tmp/other~old"));
}

// Two containers that share a directory can have the same process id, and count alike.
TEST_F(FileStoreTest, TwoWritersNeverShareATemporaryName) {
  std::set<std::string> names;
  for (int i = 0; i < 2; ++i) {
    auto store = open();
    for (const char* object : {"a", "b"}) names.insert(name_of_temporary(*store, object));
  }
  EXPECT_EQ(names.size(), 4u);
  for (const std::string& name : names) {
    EXPECT_EQ(name.size(), std::string("~tmp/").size() + 36 + 1 + 32) << "128 bits of chance";
  }
}

TEST_F(FileStoreTest, WithoutDescriptorsNothingHappensAndTheProcessGoesOn) {
  if (tests::kChecksNeedDescriptors) GTEST_SKIP() << "the sanitizer needs some";
  auto store = open();
  ASSERT_TRUE(put(*store, "a/b", "x"));
  ASSERT_TRUE(put(*store, "a/c", "x"));
  {
    const tests::NoMoreDescriptors none;
    EXPECT_EQ(put(*store, "a/d", "y").error().code, Errc::unavailable);
    EXPECT_EQ(put(*store, "new/folder/d", "y").error().code, Errc::unavailable);
    EXPECT_EQ(get(*store, "a/b").error().code, Errc::unavailable);
    EXPECT_EQ(place_.run(store->list("")).error().code, Errc::unavailable);
    EXPECT_EQ(place_.run(store->remove("a/c")).error().code, Errc::unavailable);
    EXPECT_EQ(FileStore::open(root_ + "-other").error().code, Errc::unavailable);
  }
  EXPECT_EQ(get(*store, "a/c")->view(), "x");
  EXPECT_TRUE(put(*store, "a/d", "y"));
  EXPECT_TRUE(put(*store, "new/folder/d", "y"));
  EXPECT_TRUE(place_.run(store->remove("a/c")));
}

// The last one that is left goes to the folder, so that what has happened can be made durable.
TEST_F(FileStoreTest, WithTooFewDescriptorsNothingHappensEither) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a/b", "x"));
  {
    const tests::NoMoreDescriptors but_one(1);
    EXPECT_EQ(put(*store, "a/d", "y").error().code, Errc::unavailable);
  }
  EXPECT_EQ(get(*store, "a/d").error().code, Errc::not_found);
  EXPECT_TRUE(fs::is_empty(root_ + "/~tmp"));
  EXPECT_TRUE(put(*store, "a/d", "y"));
}

TEST_F(FileStoreTest, NoTemporaryFileStays) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a", "x"));
  ASSERT_FALSE(put(*store, "a", "x"));
  EXPECT_TRUE(fs::is_empty(root_ + "/~tmp"));
}

TEST_F(FileStoreTest, AVanishedDirectoryIsNamedAndWorksAgainWhenItIsBack) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a/b", "x"));
  fs::rename(root_, root_ + "-away");
  const auto refused = put(*store, "a/c", "x");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::unavailable);
  EXPECT_NE(refused.error().context.find(root_), std::string::npos);
  EXPECT_EQ(get(*store, "a/b").error().code, Errc::unavailable);
  EXPECT_EQ(place_.run(store->list("")).error().code, Errc::unavailable);
  EXPECT_EQ(place_.run(store->remove("a/b")).error().code, Errc::unavailable);
  fs::create_directory(root_);  // As a mount point looks when its disk is not mounted.
  EXPECT_EQ(put(*store, "a/c", "x").error().code, Errc::unavailable);
  EXPECT_EQ(get(*store, "a/b").error().code, Errc::unavailable);
  fs::remove(root_);
  fs::rename(root_ + "-away", root_);
  EXPECT_EQ(get(*store, "a/b")->view(), "x");
  EXPECT_TRUE(put(*store, "a/c", "x"));
}

TEST_F(FileStoreTest, AFolderThatSomebodyRemovedIsMadeAgain) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a/b", "x"));
  fs::remove_all(root_ + "/a");
  EXPECT_EQ(put(*store, "a/c", "x").error().code, Errc::unavailable);
  EXPECT_TRUE(put(*store, "a/c", "x"));
}

TEST_F(FileStoreTest, APathThatIsNoDirectoryIsRefusedWithItsName) {
  fs::create_directories(scratch_.path("deep"));
  tests::write_file(root_, "a file");
  const auto store = FileStore::open(root_);
  ASSERT_FALSE(store);
  EXPECT_NE(store.error().context.find(root_), std::string::npos);
}

TEST_F(FileStoreTest, ANameThatIsAlreadyAFolderIsInvalid) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a", "x"));
  EXPECT_EQ(put(*store, "a/b", "x").error().code, Errc::invalid);
}

ports::Task<bool> race(FileStore& store, AsioTimers& timers) {
  const core::Time late = timers.now() + std::chrono::hours(1);
  const auto first =
      co_await ports::first_of(store.get_range("a", 0, 10), timers.sleep_until(late));
  const auto second =
      co_await ports::first_of(timers.sleep_until(timers.now()), store.get_range("a", 0, 10));
  co_return first.index() == 0 && second.index() < 2;
}

TEST_F(FileStoreTest, OperationsAndTimersCanBeRacedAgainstEachOther) {
  auto store = open();
  ASSERT_TRUE(put(*store, "a", "x"));
  AsioTimers timers;
  EXPECT_TRUE(place_.run(race(*store, timers)));
}

TEST(DirectoryLockTest, OneDirectoryHasOneUser) {
  const tests::Scratch scratch;
  const std::string directory = scratch.path("data");
  {
    const auto first = DirectoryLock::take(directory);
    ASSERT_TRUE(first);
    const auto second = DirectoryLock::take(directory);
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, Errc::conflict);
    EXPECT_NE(second.error().context.find(directory), std::string::npos);
    EXPECT_NE(second.error().context.find("process " + std::to_string(::getpid())),
              std::string::npos);
  }
  EXPECT_TRUE(DirectoryLock::take(directory));
}

TEST(DirectoryLockTest, ADirectoryThatCannotBeMadeIsNamed) {
  const tests::Scratch scratch;
  tests::write_file(scratch.path("file"), "x");
  const auto lock = DirectoryLock::take(scratch.path("file/data"));
  ASSERT_FALSE(lock);
  EXPECT_NE(lock.error().context.find("file/data"), std::string::npos);
}

}  // namespace
}  // namespace adapters
