#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <string>

#include "streams/adapters/files/file_wal_store.h"
#include "streams/adapters/files/wal_segment.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace file_wal_test {

using core::Errc;
namespace fs = std::filesystem;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};

class FileWalTest : public testing::Test {
 protected:
  /// Appends and closes; returns where the records lie.
  std::vector<ports::WalRecord> write(const std::vector<std::string>& payloads) {
    const auto wal = user_.create(kLife);
    std::vector<ports::WalRecord> records;
    for (const std::string& payload : payloads) records.push_back(*user_.append(*wal, payload));
    return records;
  }
  std::string segment(std::uint64_t number) { return twin_.segment(kLife, number); }
  std::string content() {
    twin_.reopen();
    return user_.content(kLife);
  }
  void overwrite(std::size_t from, const std::string& bytes, std::uint64_t number = 0) {
    std::string file = tests::read_file(segment(number));
    file.replace(from, bytes.size(), bytes);
    tests::write_file(segment(number), file);
  }

  tests::FileWalTwin twin_;
  tests::WalUser user_{twin_};
};

TEST_F(FileWalTest, ARecordWhoseWriteWasCutShortAtTheEndIsIgnoredWithOneLine) {
  const auto records = write({"aaa", "bbb", std::string(9'000, 'c')});
  overwrite(records[2].location.position - kRecordHeader + 4'096, std::string(8'192, '\0'));
  EXPECT_EQ(content(), "0:aaa 1:bbb");
  EXPECT_EQ(user_.content(kLife), "0:aaa 1:bbb");
  ASSERT_EQ(twin_.reports.size(), 1u);
  EXPECT_NE(twin_.reports[0].find(segment(0)), std::string::npos);
}

TEST_F(FileWalTest, SpaceThatWasNeverUsedIsGivenBackWhenTheLogWasRead) {
  write({"aaa", "bbb"});
  const auto blocks = [this] {
    struct stat status {};
    EXPECT_EQ(::stat(segment(0).c_str(), &status), 0);
    return status.st_blocks;
  };
  const auto before = blocks();
  EXPECT_EQ(content(), "0:aaa 1:bbb");
  EXPECT_LT(blocks(), before);
  EXPECT_EQ(fs::file_size(segment(0)), 64u << 10) << "its size is how a loss is noticed";
  EXPECT_EQ(content(), "0:aaa 1:bbb");
  EXPECT_TRUE(twin_.reports.empty());
}

// ---- a log cannot lose a part without a word -------------------------------------------------

TEST_F(FileWalTest, ASegmentCutAnywhereIsNoticed) {
  write({"aaa", "bbb", "ccc"});
  const std::string whole = tests::read_file(segment(0));
  for (const std::size_t size :
       {std::size_t{0}, std::size_t{100}, std::size_t{4'096}, std::size_t{8'192},
        std::size_t{12'288}, whole.size() - 4'096, whole.size() - 1}) {
    tests::write_file(segment(0), whole.substr(0, size));
    twin_.reopen();
    const auto origin = user_.run(twin_.store().origin(kLife));
    ASSERT_FALSE(origin) << size;
    EXPECT_EQ(origin.error().code, Errc::corrupt);
    EXPECT_NE(origin.error().context.find(segment(0)), std::string::npos);
    ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
    EXPECT_EQ(user_.replay(kLife).error().code, Errc::corrupt) << size;
  }
  tests::write_file(segment(0), whole);
  EXPECT_EQ(content(), "0:aaa 1:bbb 2:ccc");
}

TEST_F(FileWalTest, AnySegmentThatIsRemovedIsMissed) {
  write({std::string(40'000, 'a'), std::string(40'000, 'b'), std::string(40'000, 'c')});
  for (std::uint64_t number = 0; number < 3; ++number) {
    const std::string kept = tests::read_file(segment(number));
    fs::remove(segment(number));
    twin_.reopen();
    ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
    const auto replayed = user_.replay(kLife);
    ASSERT_FALSE(replayed) << number;
    EXPECT_EQ(replayed.error().code, Errc::corrupt);
    EXPECT_NE(replayed.error().context.find(segment(number)), std::string::npos);
    tests::write_file(segment(number), kept);
  }
  for (std::uint64_t number = 0; number < 3; ++number) fs::remove(segment(number));
  EXPECT_EQ(content(), "corrupt");
}

TEST_F(FileWalTest, AFrontThatIsGoneIsNotTakenForOneThatWasTrimmed) {
  {
    const auto wal = user_.create(kLife);
    for (const char byte : {'a', 'b', 'c'}) {
      ASSERT_TRUE(user_.append(*wal, std::string(40'000, byte)));
    }
    ASSERT_TRUE(user_.run(wal->trim(1)));
  }
  EXPECT_FALSE(fs::exists(segment(0)));
  EXPECT_EQ(content().substr(0, 3), "1:b");
  fs::remove(segment(1));
  EXPECT_EQ(content(), "corrupt");
}

TEST_F(FileWalTest, ATrimThatACrashCutShortLeavesALogThatIsRead) {
  const std::string first = [this] {
    const auto wal = user_.create(kLife);
    for (const char byte : {'a', 'b', 'c'}) {
      EXPECT_TRUE(user_.append(*wal, std::string(40'000, byte)));
    }
    const std::string kept = tests::read_file(segment(0));
    EXPECT_TRUE(user_.run(wal->trim(1)));
    return kept;
  }();
  tests::write_file(segment(0), first);  // It was not removed yet.
  EXPECT_EQ(content().substr(0, 3), "1:b");
}

TEST_F(FileWalTest, OverlappingTrimsTakeTurns) {
  const auto wal = user_.create(kLife);
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(user_.append(*wal, std::string(30'000, 'x')));
  int done = 0;
  for (std::uint64_t first = 1; first <= 28; ++first) {
    twin_.place().start(wal->trim(first), [&done](const core::Result<void>& result) {
      EXPECT_TRUE(result);
      done += 1;
    });
  }
  ASSERT_TRUE(twin_.place().run_until([&] { return done == 28; }));
  EXPECT_EQ(user_.content(kLife, 28).substr(0, 4), "28:x");
}

TEST_F(FileWalTest, ASegmentOfAnotherClusterIsRefused) {
  write({"aaa"});
  const std::string file = tests::read_file(segment(0));
  SegmentHeader other = *decode_segment_block(file.substr(0, kWalBlock)).header;
  other.origin.cluster.low += 1;
  overwrite(0, encode_segment_block(other));
  twin_.reopen();
  const auto origin = user_.run(twin_.store().origin(kLife));
  ASSERT_FALSE(origin);
  EXPECT_NE(origin.error().context.find("belongs to cluster"), std::string::npos);
}

TEST_F(FileWalTest, ADirectoryOfAnotherClusterIsRefusedAndLeftAlone) {
  write({"aaa"});
  twin_.logs.reset();
  FileWalOptions options;
  options.report = [](const std::string&) {};
  const auto logs = std::move(*FileWalStore::open(twin_.root, core::Random(1), options));
  const auto claimed = user_.run(logs->claim({5, 6}, core::StoreId{7, 8}, true));
  ASSERT_FALSE(claimed);
  EXPECT_EQ(claimed.error().code, Errc::conflict);
  EXPECT_NE(claimed.error().context.find(twin_.root), std::string::npos);
}

TEST_F(FileWalTest, ADirectoryThatLostItsMarkerIsRefused) {
  write({"aaa"});
  twin_.logs.reset();
  fs::remove(twin_.root + "/marker");
  FileWalOptions options;
  options.report = [](const std::string&) {};
  const auto logs = std::move(*FileWalStore::open(twin_.root, core::Random(1), options));
  EXPECT_EQ(user_.run(logs->claim(tests::kCluster, {7, 8}, true)).error().code, Errc::conflict)
      << "something is there";
  EXPECT_EQ(user_.run(logs->claim(tests::kCluster, {7, 8}, false)).error().code, Errc::not_found);
}

// ---- torn, or damaged ------------------------------------------------------------------------

TEST_F(FileWalTest, ARecordThatHoldsSectorsOfZerosIsNotTornByAFlippedBit) {
  std::string zeros = "begin";
  zeros.resize(9'000, '\0');
  zeros += "end";
  const auto records = write({"aaa", zeros});
  EXPECT_EQ(content(), "0:aaa 1:" + zeros);
  tests::flip_byte(segment(0), records[1].location.position + 2);
  EXPECT_EQ(content(), "0:aaa 1:!");
  EXPECT_TRUE(twin_.reports.empty());
}

TEST_F(FileWalTest, ALastBlockOfGarbageIsDamageAndNotATornTail) {
  const auto records = write({"aaa", "bbb"});
  overwrite(records[1].location.position - kRecordHeader, std::string(4'096, 'z'));
  EXPECT_EQ(content(), "0:aaa 1:!");
}

TEST_F(FileWalTest, ARecordWithAnUnwrittenSectorAtTheEndIsTorn) {
  const auto records = write({"aaa", std::string(9'000, 'b')});
  overwrite(records[1].location.position + 448, std::string(512, '\0'));
  EXPECT_EQ(content(), "0:aaa");
  EXPECT_EQ(twin_.reports.size(), 1u);
}

TEST_F(FileWalTest, ARecordWithoutItsLastBlockIsTorn) {
  const auto records = write({"aaa", std::string(9'000, 'b')});
  overwrite(records[1].location.position - kRecordHeader + 8'192, std::string(4'096, '\0'));
  EXPECT_EQ(content(), "0:aaa");
}

TEST_F(FileWalTest, ARecordWithoutItsFirstBlockIsTornToo) {
  // Blocks of one write reach the disk in any order.
  const auto records = write({"aaa", std::string(9'000, 'b')});
  overwrite(records[1].location.position - kRecordHeader, std::string(4'096, '\0'));
  EXPECT_EQ(content(), "0:aaa");
}

TEST_F(FileWalTest, AFlippedByteInTheLastRecordIsDamageAndNotATornTail) {
  const auto records = write({"aaa", std::string(9'000, 'b')});
  tests::flip_byte(segment(0), records[1].location.position + 5'000);
  EXPECT_EQ(content(), "0:aaa 1:!");
  EXPECT_TRUE(twin_.reports.empty());
}

TEST_F(FileWalTest, NoSingleFlippedByteShortensTheLogOrChangesARecord) {
  const std::vector<std::string> payloads = {"aaa", std::string(4'100, 'b'), "ccc"};
  write(payloads);
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  const std::size_t used = 4'096 * 5;
  for (std::size_t at = 0; at < used; at += at % 4'096 < 70 || at % 4'096 > 4'025 ? 3 : 97) {
    tests::flip_byte(segment(0), at);
    twin_.reopen();
    const auto records = user_.replay(kLife);
    ASSERT_TRUE(records) << at << ": " << records.error().context;
    ASSERT_EQ(records->size(), 3u) << at;
    int damaged = 0;
    for (std::size_t i = 0; i < 3; ++i) {
      damaged += (*records)[i].damage.empty() ? 0 : 1;
      ASSERT_EQ((*records)[i].sequence, i) << at;
      ASSERT_TRUE(!(*records)[i].damage.empty() || (*records)[i].payload.view() == payloads[i]);
      if (!(*records)[i].damage.empty()) {
        ASSERT_NE((*records)[i].damage.find(segment(0)), std::string::npos);
      }
    }
    ASSERT_LE(damaged, 1) << at;
    tests::flip_byte(segment(0), at);
  }
  EXPECT_TRUE(twin_.reports.empty());
}

TEST_F(FileWalTest, ARecordThatLostBothHeadersIsDamageIfOthersFollow) {
  const auto records = write({"aaa", "bbb", "ccc"});
  overwrite(records[1].location.position - kRecordHeader, std::string(4'096, 'z'));
  EXPECT_EQ(content(), "0:aaa 1:! 2:ccc");
}

TEST_F(FileWalTest, TwoRecordsGoneInTheMiddleAreAnErrorThatNamesThePlace) {
  const auto records = write({"aaa", "bbb", "ccc", "ddd"});
  overwrite(records[1].location.position - kRecordHeader, std::string(8'192, '\0'));
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  std::uint64_t from = 0;
  auto replayed = user_.run(twin_.store().replay(kLife, from, 1));
  while (replayed && !replayed->empty()) {
    from = replayed->back().sequence + 1;
    replayed = user_.run(twin_.store().replay(kLife, from, 1));
  }
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.error().code, Errc::corrupt);
  EXPECT_NE(replayed.error().context.find(segment(0)), std::string::npos);
}

TEST_F(FileWalTest, ADamagedTailOfASegmentInTheMiddleIsNoTornTail) {
  const auto records = write({std::string(40'000, 'a'), "bbb", std::string(40'000, 'c')});
  ASSERT_EQ(records[2].location.file, 1u);
  overwrite(records[1].location.position - kRecordHeader, std::string(4'096, 'z'));
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  const auto replayed = user_.replay(kLife);
  ASSERT_TRUE(replayed) << replayed.error().context;
  ASSERT_EQ(replayed->size(), 3u);
  EXPECT_NE((*replayed)[1].damage, "");
  EXPECT_EQ((*replayed)[2].damage, "");
}

TEST_F(FileWalTest, ANewerFormatIsRefusedWithItsVersion) {
  write({"aaa"});
  overwrite(4, "\x09");
  overwrite(2'048 + 4, "\x09");
  twin_.reopen();
  ASSERT_TRUE(user_.run(twin_.store().take_over(kLife)));
  const auto replayed = user_.replay(kLife);
  ASSERT_FALSE(replayed);
  EXPECT_EQ(replayed.error().code, Errc::invalid);
  EXPECT_NE(replayed.error().context.find("version 9"), std::string::npos);
}

TEST_F(FileWalTest, WhatACrashLeftOfASegmentInTheMakingIsPassedOver) {
  write({"aaa"});
  tests::write_file(segment(1) + ".making", std::string(64 << 10, '\0'));
  EXPECT_EQ(content(), "0:aaa");
  ASSERT_TRUE(user_.run(twin_.store().remove(kLife)));
  EXPECT_FALSE(fs::exists(twin_.folder(kLife)));
}

TEST_F(FileWalTest, BytesOfAClientNeverPassForARecord) {
  // A payload that holds, at a block's start, the header of a record of the same log: all but the
  // salt is easy to guess.
  SegmentHeader guessed;
  guessed.origin.life = kLife;
  std::string forged(kRecordHeader, '\0');
  encode_record_header(forged.data(), guessed, RecordHeader{1, 10, 8'192, 0, 0}, HeaderCopy::first);
  const auto records = write({std::string(4'096 - kRecordHeader, 'x') + forged, "bbb"});
  overwrite(records[0].location.position - kRecordHeader, std::string(64, 'z'));
  EXPECT_EQ(content().substr(0, 9), "0:xxxxxxx");
}

TEST_F(FileWalTest, OneProcessHasTheDirectory) {
  const auto second = FileWalStore::open(twin_.root, core::Random(2));
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::conflict);
  EXPECT_NE(second.error().context.find(twin_.root), std::string::npos);
}

}  // namespace file_wal_test
}  // namespace
}  // namespace adapters
