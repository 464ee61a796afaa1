#include <gtest/gtest.h>

#include "base/core/encoding/fixed.h"
#include "containers/adapters/docker/logs/log_decoder.h"
#include "containers/adapters/docker/stats/docker_stats.h"

namespace adapters::docker_logs_test {
namespace {

using container::LogChannel;
using Records = DockerLogDecoder::Records;

std::string stamped(const std::string& text) {
  return "1970-01-01T00:00:00.000000007Z " + text;
}

std::string frame(char stream, const std::string& payload) {
  std::string bytes{stream, 0, 0, 0};
  core::put_be(bytes, static_cast<std::uint32_t>(payload.size()));
  return bytes + payload;
}

Records decode(std::string_view bytes, std::size_t piece_size, bool keeps_line_breaks = false) {
  DockerLogDecoder decoder(keeps_line_breaks);
  Records records;
  for (std::size_t at = 0; at < bytes.size(); at += piece_size) {
    const Records more = decoder.feed(bytes.substr(at, piece_size)).value();
    records.insert(records.end(), more.begin(), more.end());
  }
  const Records last = decoder.finish();
  records.insert(records.end(), last.begin(), last.end());
  return records;
}

TEST(DockerLogDecoderTest, FramesDecodeHoweverTheyAreSplit) {
  const std::string piece(16384, 'x');
  const std::string bytes = frame(1, stamped("a\xff\n")) + frame(2, stamped(piece)) +
                            frame(2, stamped("\n")) + frame(3, "Error grabbing logs\n");
  const Records expected{{7, LogChannel::out, "a\xff"},
                         {7, LogChannel::err, piece, true},
                         {7, LogChannel::err, ""},
                         {7, LogChannel::notice, "Error grabbing logs"}};
  for (const std::size_t size : {1U, 7U, 100'000U})
    EXPECT_EQ(decode(bytes, size), expected) << size;
}

TEST(DockerLogDecoderTest, ATtyLosesItsCarriageReturnsAndRepeatedTimestamps) {
  const std::string piece(16384, 'x');
  const std::string bytes = stamped("a\r\n") + stamped(piece) + stamped("y\r\n") + stamped("$ ");
  const Records expected{{7, LogChannel::out, "a"},
                         {7, LogChannel::out, piece, true},
                         {7, LogChannel::out, "y"},
                         {7, LogChannel::out, "$ "}};
  for (const std::size_t size : {1U, 7U, 100'000U})
    EXPECT_EQ(decode(bytes, size), expected) << size;
}

TEST(DockerLogDecoderTest, LineBreaksCanBeKeptExactly) {
  const Records expected{{7, LogChannel::out, "a\r\n"}, {7, LogChannel::out, "b\r"}};
  EXPECT_EQ(decode(stamped("a\r\n") + stamped("b\r"), 7, true), expected);
  EXPECT_EQ(decode(frame(1, stamped("a\r\n")) + frame(1, stamped("b\r")), 7, true), expected);
}

TEST(DockerLogDecoderTest, InputWithoutBoundariesIsNotBufferedWithoutLimit) {
  EXPECT_FALSE(DockerLogDecoder().feed(std::string("\x01\0\0\0\x7f\0\0\0", 8)));
  EXPECT_EQ(DockerLogDecoder().feed(stamped(std::string(1 << 20, 'x'))).value().size(), 4U);
}

TEST(DockerStatsTest, MemoryExcludesTheInactiveCacheOfBothCgroupVersions) {
  for (const std::string cache : {"total_inactive_file", "inactive_file"}) {
    const auto usage = parse_docker_usage(
        R"({"read":"1970-01-01T00:00:01Z","cpu_stats":{"cpu_usage":{"total_usage":5}},)"
        R"("memory_stats":{"usage":100,"limit":900,"stats":{")" +
        cache + R"(":30}}})");
    EXPECT_EQ(usage.value(), (ports::ContainerUsage{1'000'000'000, 5, 70, 900}));
  }
  EXPECT_EQ(parse_docker_usage(R"({"read":"0001-01-01T00:00:00Z"})").error().code,
            core::Errc::unavailable);
  EXPECT_FALSE(parse_docker_usage("["));
}

TEST(DockerStatsTest, HealthHasTheChecksOrTheStatusNone) {
  const auto report = parse_docker_health(
      R"({"State":{"Health":{"Status":"unhealthy","FailingStreak":2,"Log":[)"
      R"({"Start":"1970-01-01T01:00:01+01:00","ExitCode":-1,"Output":"timeout"}]}}})");
  EXPECT_EQ(report.value(),
            (ports::HealthReport{"unhealthy", 2, {{1'000'000'000, -1, "timeout"}}}));
  EXPECT_EQ(parse_docker_health(R"({"State":{"Health":null}})").value(), ports::HealthReport());
}

}  // namespace
}  // namespace adapters::docker_logs_test
