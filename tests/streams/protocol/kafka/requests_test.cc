#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "streams/kafka/api/api_table.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/api_versions.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/groups/group_members.h"
#include "streams/protocol/kafka/groups/group_offsets.h"
#include "streams/protocol/kafka/log_dirs.h"
#include "streams/protocol/kafka/metadata.h"
#include "streams/protocol/kafka/produce.h"
#include "streams/protocol/kafka/topics.h"

// Frames of real clients, as they sent them, and answers byte by byte.

namespace kafka {
namespace {

std::string from_hex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    bytes.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
  }
  return bytes;
}

std::string to_hex(std::string_view bytes) {
  std::string hex;
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (const char c : bytes) {
    hex.push_back(kDigits[static_cast<unsigned char>(c) >> 4]);
    hex.push_back(kDigits[static_cast<unsigned char>(c) & 15]);
  }
  return hex;
}

// librdkafka 2.16.2.
constexpr std::string_view kApiVersions =
    "0012000300000001000772646b61666b610017636f6e666c75656e742d6b61666b612d707974686f6e16322e31362e"
    "32"
    "2d72646b61666b612d322e31362e3000";
constexpr std::string_view kMetadataOfAll = "0003000c00000003000772646b61666b610000000000010000";
constexpr std::string_view kMetadataOfNone = "0003000c00000002000772646b61666b610001000000";

TEST(RequestsTest, AClientsHeaderIsRead) {
  const std::string frame = from_hex(kApiVersions);
  const auto read = read_header(frame, drivers::kafka_apis());
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->header.is_supported);
  EXPECT_EQ(read->header.version, 3);
  EXPECT_EQ(read->header.correlation, 1);
  EXPECT_EQ(read->header.client_id, "rdkafka");
  EXPECT_TRUE(check_api_versions(read->rest, read->header));
}

TEST(RequestsTest, MetadataIsAskedOfAllTopicsOrOfNone) {
  const std::string all = from_hex(kMetadataOfAll);
  const auto of_all = read_header(all, drivers::kafka_apis());
  ASSERT_TRUE(of_all);
  const auto everything = read_metadata(of_all->rest, of_all->header);
  ASSERT_TRUE(everything) << everything.error().context;  // Three bytes too many are forgiven.
  EXPECT_FALSE(everything->topics);

  const std::string none = from_hex(kMetadataOfNone);
  const auto of_none = read_header(none, drivers::kafka_apis());
  const auto nothing = read_metadata(of_none->rest, of_none->header);
  ASSERT_TRUE(nothing);
  ASSERT_TRUE(nothing->topics);
  EXPECT_TRUE(nothing->topics->empty());
}

TEST(RequestsTest, InTheOldestVersionNoTopicsAreAllOfThem) {
  Writer out(false);
  out.array(0);
  const std::string body = out.take();
  RequestHeader header;
  header.version = 0;
  EXPECT_FALSE(read_metadata(body, header)->topics);
  header.version = 1;
  EXPECT_TRUE(read_metadata(body, header)->topics);
}

TEST(RequestsTest, AVersionThatIsNotServedIsToldApartFromNonsense) {
  const auto newer = read_header(from_hex("001200630000000a"), drivers::kafka_apis());
  ASSERT_TRUE(newer);
  EXPECT_FALSE(newer->header.is_supported);
  EXPECT_EQ(newer->header.correlation, 10);
  EXPECT_FALSE(read_header(from_hex("0012"), drivers::kafka_apis()));
  const auto unknown = read_header(from_hex("03e700000000000a"), drivers::kafka_apis());
  ASSERT_TRUE(unknown);
  EXPECT_EQ(unknown->header.api, nullptr);
  // Produce is advertised from 0 on for old clients' sake, and answered from 3 on.
  EXPECT_FALSE(
      read_header(from_hex("000000020000000affff"), drivers::kafka_apis())->header.is_supported);
}

/// Clients parse it in whatever version they asked for, and must fail to: only exactly these bytes
/// make all of them ask again.
TEST(RequestsTest, AnUnknownVersionOfApiVersionsIsAnsweredAsItsFirst) {
  const std::string answer = unknown_api_version(7, drivers::kafka_apis());
  EXPECT_EQ(to_hex(answer).substr(0, 20),
            "00000007"
            "0023"
            "00000030"
            "");
  EXPECT_EQ(answer.size(), 4u + 2 + 4 + 6 * drivers::kafka_apis().size());
}

TEST(RequestsTest, ApiVersionsHasNoTagsInItsHeader) {
  RequestHeader header;
  header.key = static_cast<std::int16_t>(ApiKey::api_versions);
  header.version = 3;
  header.correlation = 9;
  header.flexible = true;
  Writer out(true);
  write_header(out, header);
  EXPECT_EQ(to_hex(out.take()), "00000009");
  header.key = static_cast<std::int16_t>(ApiKey::metadata);
  Writer other(true);
  write_header(other, header);
  EXPECT_EQ(to_hex(other.take()), "0000000900");
}

TEST(RequestsTest, AFetchAnswerSharesItsRecordsAndSaysHowLongTheyAre) {
  RequestHeader header;
  header.key = static_cast<std::int16_t>(ApiKey::fetch);
  header.version = 4;
  header.correlation = 1;
  FetchAnswer answer;
  auto& topic = answer.topics.emplace_back();
  topic.name = "t";
  FetchAnswer::Partition partition;
  partition.index = 2;
  partition.high_watermark = 5;
  const core::Bytes large(std::string(1'024, 'a'));
  partition.records = {large, core::Bytes(std::string("de"))};
  topic.partitions.push_back(std::move(partition));
  const auto parts = write_fetch(header, std::move(answer));
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_EQ(to_hex(parts[0].view()),
            "00000001"
            "00000000"
            "00000001"
            "000174"
            "00000001"
            "00000002"
            "0000"
            "0000000000000005"
            "0000000000000005"
            "ffffffff"
            "00000402");
  EXPECT_EQ(parts[1].view().data(), large.view().data());
  EXPECT_EQ(parts[1].size(), large.size());
  EXPECT_EQ(parts[2].view(), "de");
}

TEST(RequestsTest, AProducerIsToldWhoLeadsNow) {
  ProduceAnswer answer;
  auto& topic = answer.topics.emplace_back();
  topic.name = "t";
  ProduceAnswer::Partition partition;
  partition.error = ErrorCode::not_leader_or_follower;
  partition.leader = Leader{7, 3};
  topic.partitions.push_back(partition);
  answer.leaders = {Broker{7, "h", 9092}};
  Writer out(true);
  write_produce(out, 10, answer);
  EXPECT_EQ(to_hex(out.take()),
            "02"
            "0274"
            "02"
            "00000000"
            "0006"
            "ffffffffffffffff"
            "ffffffffffffffff"
            "ffffffffffffffff"
            "01"
            "00"
            "01"
            "00"
            "09"
            "00000007"
            "00000003"
            "00"
            "00"
            "00000000"
            "01"
            "00"
            "0d"
            "02"
            "00000007"
            "0268"
            "00002384"
            "00"
            "00");
}

TEST(RequestsTest, WhatAServerKeepsIsOneDirectory) {
  LogDirs answer{"d", {{"t", {{3, 258}}}}};
  Writer out(true);
  write_log_dirs(out, 4, answer);
  EXPECT_EQ(to_hex(out.take()),
            "00000000"
            "0000"
            "02"
            "0000"
            "0264"
            "02"
            "0274"
            "02"
            "00000003"
            "0000000000000102"
            "0000000000000000"
            "00"
            "00"
            "00"
            "ffffffffffffffff"
            "ffffffffffffffff"
            "00"
            "00");
}

TEST(RequestsTest, AMemberSaysWhichTopicsItWants) {
  Writer out(false);
  out.i16(3);
  out.array(2);
  out.string("a");
  out.string("b");
  out.null_array();
  EXPECT_EQ(subscribed_topics(out.take()), (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(subscribed_topics("connect's own").empty());
}

/// In every version that is advertised, whatever is cut off: an error, and nothing else.
TEST(RequestsTest, ARequestThatIsCutOffIsAnError) {
  for (const Api& api : drivers::kafka_apis()) {
    for (std::int16_t version = api.served; version <= api.newest; ++version) {
      RequestHeader header;
      header.version = version;
      header.flexible = version >= api.flexible;
      switch (ApiKey{api.key}) {
        case ApiKey::produce: EXPECT_FALSE(read_produce("\x01", header)); break;
        case ApiKey::fetch: EXPECT_FALSE(read_fetch("\x01", header)); break;
        case ApiKey::create_topics: EXPECT_FALSE(read_create_topics("\x05", header)); break;
        case ApiKey::join_group: EXPECT_FALSE(read_join_group("\x05", header)); break;
        case ApiKey::offset_commit: EXPECT_FALSE(read_offset_commit("\x05", header)); break;
        default: break;
      }
    }
  }
}

TEST(RequestsTest, OffsetsAreAskedOfOneGroupOrOfSeveral) {
  Writer one(false);
  one.string("g");
  one.null_array();
  const std::string old_body = one.take();
  RequestHeader header;
  header.version = 2;
  const auto old = read_offset_fetch(old_body, header);
  ASSERT_TRUE(old);
  EXPECT_EQ(old->groups.at(0).id, "g");
  EXPECT_FALSE(old->groups.at(0).topics);

  Writer many(true);
  many.array(2);
  for (const char* name : {"g", "h"}) {
    many.string(name);
    many.array(0);
    many.end_struct();
  }
  many.boolean(true);
  many.end_struct();
  const std::string body = many.take();
  header.version = 8;
  header.flexible = true;
  const auto several = read_offset_fetch(body, header);
  ASSERT_TRUE(several) << several.error().context;
  EXPECT_EQ(several->groups.size(), 2u);
  EXPECT_EQ(several->groups.at(1).id, "h");
}

}  // namespace
}  // namespace kafka
