#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log/entry.h"
#include "streams/model/repository/manifest.h"
#include "streams/model/repository/repository_names.h"
#include "streams/model/state/command.h"
#include "tests/base/support/golden.h"

namespace stream {
namespace {
namespace repository_format_test {

BackupManifest sample() {
  return {
      .summary = {.id = "20270115T080000Z-5f3a9c1e",
                  .cluster = {1, 0xab},
                  .label = "prod",
                  .began_ms = 1'800'000'000'000,
                  .index = core::Index{77},
                  .streams = 3,
                  .bytes = 5000},
      .snapshot_crc32c = 0xdeadbeef,
      .objects = {{core::ObjectId{0xcd}, {core::NodeId{7}, core::Epoch{12}}, 99, 4096, 0x1234}}};
}

TEST(BackupManifestTest, TheGoldenFileIsWrittenAndRead) {
  const std::string bytes = encode_manifest(sample());
  const std::string golden = tests::golden("streams/backup_manifest_1.bin", bytes);
  EXPECT_EQ(bytes, golden);
  EXPECT_EQ(decode_manifest(golden), sample());
}

TEST(BackupManifestTest, TheGoldenFileOfAPartialBackupHasVersion2) {
  BackupManifest partial = sample();
  const core::ObjectId id = partial.objects[0].id;
  partial.summary.is_partial = true;
  partial.objects[0].state = CopyState::salvaged;
  partial.losses = {
      {core::StreamId{4}, {id, 0, 9, 56, 900, 7}, {{id, 0, 5, 56, 500, 6}, {id, 5, 9, 556, 0, 7}}}};
  partial.truncated = {core::StreamId{5}};
  const std::string golden =
      tests::golden("streams/backup_manifest_2.bin", encode_manifest(partial));
  EXPECT_EQ(encode_manifest(partial), golden);
  EXPECT_EQ(decode_manifest(golden), partial);
  EXPECT_EQ(golden.at(0), 2);
  partial.summary.is_partial = false;
  EXPECT_FALSE(decode_manifest(encode_manifest(partial)));
}

TEST(BackupCommandsTest, TheGoldenFileHasTheFieldsOfPartialBackups) {
  const core::Life life{core::NodeId{7}, core::Epoch{12}};
  const std::vector<Command> commands{
      BeginBackup{life, 99, {{life.node, core::Epoch{11}}}},
      ReportBackupCut{life, core::Index{77}, "", {core::StreamId{5}}}};
  std::vector<std::string> entries;
  for (const Command& command : commands) {
    entries.push_back(cmdlog::encode_entry(cmdlog::Service::stream, command));
    EXPECT_EQ(cmdlog::decode_entry<Command>(cmdlog::Service::stream, entries.back()), command);
  }
  EXPECT_EQ(decode_string_list(
                tests::golden("streams/backup_commands_11.bin", encode_string_list(entries))),
            entries);
}

TEST(BackupManifestTest, EveryFlippedBitAndEveryTruncationIsDetected) {
  const std::string bytes = encode_manifest(sample());
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_FALSE(decode_manifest(bytes.substr(0, at))) << at;
    for (int bit = 0; bit < 8; ++bit) {
      std::string flipped = bytes;
      flipped[at] = static_cast<char>(flipped[at] ^ (1 << bit));
      EXPECT_FALSE(decode_manifest(flipped)) << at;
    }
  }
}

TEST(RepositoryNamesTest, ABackupIdHasItsTimeInUtc) {
  EXPECT_EQ(make_backup_id(1'800'000'003'999, 0x115f3a9c1e), "20270115T080003Z-5f3a9c1e");
  EXPECT_TRUE(is_backup_id(make_backup_id(-5, 0)));
  EXPECT_TRUE(is_backup_id(make_backup_id(std::numeric_limits<core::WallMs>::max(), 0)));
  for (const char* text :
       {"", "latest", "../70115T080003Z-5f3a9c1e", "20270115T080003Z-5F3A9C1E"}) {
    EXPECT_FALSE(is_backup_id(text)) << text;
  }
}

TEST(RepositoryNamesTest, ACopysNameHasItsKeyAndChecksum) {
  const std::string key = copy_key({1, 0xab}, sample().objects.front());
  EXPECT_EQ(key, "objects/000000000000000100000000000000ab/00000000000000cd-7-12-99-4096");
  const std::string name = copy_name(key, 0x1234, 0xf);
  EXPECT_EQ(name, key + ".00001234.000000000000000f");
  EXPECT_EQ(parse_copy(name, 5), (ObjectCopy{name, key, 0x1234, 5}));
  for (const std::string& other : {key, name + ".bak", std::string("objects/notes.txt")}) {
    EXPECT_EQ(parse_copy(other, 5), std::nullopt) << other;
  }
}

}  // namespace repository_format_test
}  // namespace
}  // namespace stream
