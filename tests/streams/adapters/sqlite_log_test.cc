#include "streams/adapters/sqlite/sqlite_log.h"

#include <SQLiteCpp/SQLiteCpp.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <boost/asio/io_context.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "streams/adapters/sqlite/log_table.h"
#include "tests/base/support/scratch.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using testing::HasSubstr;

class SqliteLogTest : public testing::Test {
 protected:
  void execute(const std::string& statement) {
    SQLite::Database(path_, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE).exec(statement);
  }
  core::Error open_error() {
    const auto table = LogTable::open(path_);
    return table ? core::Error{} : table.error();
  }

  tests::Scratch scratch_;
  std::string path_ = scratch_.path("meta.db");
};

TEST_F(SqliteLogTest, ANewerFormatIsRefusedByItsNumber) {
  ASSERT_TRUE(LogTable::open(path_));
  execute("PRAGMA user_version = 9");
  const core::Error error = open_error();
  EXPECT_EQ(error.code, Errc::invalid);
  EXPECT_THAT(error.context, HasSubstr(path_ + " has format 9, but this build reads format 2"));
}

TEST_F(SqliteLogTest, ALogOfTheFirstFormatIsRefusedWithWhatToDo) {
  ASSERT_TRUE(LogTable::open(path_));
  execute("PRAGMA user_version = 1");
  const core::Error error = open_error();
  EXPECT_EQ(error.code, Errc::invalid);
  EXPECT_THAT(error.context, HasSubstr("start `clouduler serve` once"));
}

TEST_F(SqliteLogTest, AnotherProgramsFileIsRefusedAndLeftAsItIs) {
  execute("CREATE TABLE theirs (a)");
  EXPECT_EQ(open_error().code, Errc::invalid);
  EXPECT_THAT(open_error().context, HasSubstr("not a Clouduler command log"));
  execute("INSERT INTO theirs VALUES (1)");
}

TEST_F(SqliteLogTest, AFileThatIsNoDatabaseIsCorrupt) {
  std::ofstream(path_) << std::string(10'000, 'x');
  const core::Error error = open_error();
  EXPECT_EQ(error.code, Errc::corrupt);
  EXPECT_THAT(error.context, HasSubstr(path_));
}

// It knows tokens, and every name.
TEST_F(SqliteLogTest, NobodyElseOnTheMachineCanReadIt) {
  const mode_t before = ::umask(0);
  boost::asio::io_context io;
  const auto log = SqliteLog::open(io.get_executor(), path_);
  ::umask(before);
  ASSERT_TRUE(log);
  for (const auto& file : std::filesystem::directory_iterator(scratch_.path())) {
    EXPECT_EQ(file.status().permissions(), std::filesystem::perms(0600)) << file.path();
  }
}

TEST_F(SqliteLogTest, AMissingFolderIsNamed) {
  const auto table = LogTable::open(scratch_.path("no/such/meta.db"));
  ASSERT_FALSE(table);
  EXPECT_EQ(table.error().code, Errc::invalid);
  EXPECT_THAT(table.error().context, HasSubstr("no/such/meta.db"));
  EXPECT_THAT(table.error().context, HasSubstr("its directory must exist"));
}

TEST_F(SqliteLogTest, ASecondUserIsRefused) {
  auto first = LogTable::open(path_);
  ASSERT_TRUE(first);
  const core::Error error = open_error();
  EXPECT_EQ(error.code, Errc::unavailable);
  EXPECT_THAT(error.context, HasSubstr("one process at a time may use the file"));
  EXPECT_EQ(first->append({"a"}, ports::LogSpace::ordinary), Index{1});
}

/// A file system of its own that is full but for what the log has.
class FullDiskTest : public testing::Test {
 protected:
  void SetUp() override {
    const std::string command = "mount -t tmpfs -o size=48m tmpfs " + scratch_.path("");
    if (std::system(command.c_str()) != 0) GTEST_SKIP() << "needs the right to mount a tmpfs";
    is_mounted_ = true;
  }
  ~FullDiskTest() override {
    if (!is_mounted_) return;
    EXPECT_EQ(std::system(("umount -l " + scratch_.path("")).c_str()), 0);
  }
  void fill() {
    std::ofstream file(scratch_.path("ballast"));
    while (file << std::string(4096, 'x') && file.flush()) {
    }
  }

  void remount(const std::string& how) {
    const std::string command = "mount -o remount," + how + " " + scratch_.path("");
    ASSERT_EQ(std::system(command.c_str()), 0);
  }

  tests::Scratch scratch_;
  std::string path_ = scratch_.path("meta.db");
  bool is_mounted_ = false;
};

TEST_F(FullDiskTest, WhatFreesSpaceStillFitsAndTheRestIsRefusedUntilThereIsSome) {
  const std::string payload(1000, 'p');
  auto table = LogTable::open(path_);
  ASSERT_TRUE(table);
  ASSERT_TRUE(table->append({payload}, ports::LogSpace::ordinary));
  fill();
  // What is ordinary may use what is free in the file, but for the reserve.
  std::size_t taken = 0;
  core::Result<Index> last;
  while (
      (last = table->append(std::vector<std::string>(100, payload), ports::LogSpace::ordinary))) {
    ASSERT_LT(++taken, 1000u);
  }
  EXPECT_EQ(last.error().code, Errc::full);
  const Index before = table->last();
  for (int i = 0; i < 2000; ++i) {
    ASSERT_TRUE(table->append({payload}, ports::LogSpace::reserve)) << i;
  }
  EXPECT_EQ(core::raw(table->last()), core::raw(before) + 2000);

  // The next process finds the reserve where the last one left it.
  table = core::Result<LogTable>(std::unexpect, core::Error{});
  table = LogTable::open(path_);
  ASSERT_TRUE(table) << table.error().context;
  EXPECT_FALSE(table->append({payload}, ports::LogSpace::ordinary));
  EXPECT_TRUE(table->append({payload}, ports::LogSpace::reserve));

  std::filesystem::remove(scratch_.path("ballast"));
  EXPECT_TRUE(table->append({payload}, ports::LogSpace::ordinary));
}

TEST_F(FullDiskTest, ADiskThatTurnedReadOnlyIsReadAndTakesLaterWhatMayWaitInMemory) {
  using ports::LogSpace;
  auto table = LogTable::open(path_);
  ASSERT_TRUE(table);
  ASSERT_TRUE(table->append({"a"}, LogSpace::ordinary));
  table = core::Result<LogTable>(std::unexpect, core::Error{});
  remount("ro");
  table = LogTable::open(path_);
  ASSERT_TRUE(table) << table.error().context;
  EXPECT_EQ(table->read(Index{0}, 10)->size(), 1u);
  const auto refused = table->append({"x"}, LogSpace::reserve);
  EXPECT_EQ(refused.error().code, Errc::unavailable);
  EXPECT_THAT(refused.error().context, HasSubstr(path_));
  EXPECT_EQ(table->append({"b", "c"}, LogSpace::memory), Index{2});
  EXPECT_EQ(table->append({"d"}, LogSpace::memory), Index{4});
  EXPECT_FALSE(table->store_snapshot({Index{4}, 0, {}}));

  remount("rw");
  EXPECT_EQ(table->append({"e"}, LogSpace::ordinary), Index{5});
  std::string all;
  const auto entries = table->read(Index{0}, 10);
  for (const ports::LogEntry& entry : *entries) all += entry.payload;
  EXPECT_EQ(all, "abcde");
  table = core::Result<LogTable>(std::unexpect, core::Error{});
  EXPECT_EQ(LogTable::open(path_)->last(), Index{5});
}

}  // namespace
}  // namespace adapters
