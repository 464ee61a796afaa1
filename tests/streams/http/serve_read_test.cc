#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "tests/base/support/wait_until.h"
#include "tests/streams/support/http_node.h"

namespace drivers {
namespace {

using support::HttpNode;
using support::RawClient;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

const std::string kText = "Content-Type: text/plain\r\n";
const std::string kJson = "Content-Type: application/json\r\n";
const std::string kPath = "/v1/stream/s";
const std::string kAt1 = "0000000000000001_1000000000000000";

/// The body of a whole answer in chunks.
std::string unchunked(const std::string& answer) {
  std::string body;
  std::size_t at = answer.find("\r\n\r\n") + 4;
  for (;;) {
    const std::size_t end = answer.find("\r\n", at);
    const std::size_t size = std::stoul(answer.substr(at, end - at), nullptr, 16);
    if (size == 0) return body;
    body += answer.substr(end + 2, size);
    at = end + 2 + size + 2;
  }
}

TEST(ServeReadTest, ALongStreamIsOneAnswer) {
  ServeOptions options;
  options.read_chunk = 100'000;
  HttpNode node(options);
  node.call("PUT", kPath, kJson, "[1,2]");
  std::string whole = "[1,2";
  for (char c = 'a'; c < 'g'; ++c) {
    const std::string message = '"' + std::string(80'000, c) + '"';
    node.call("POST", kPath, kJson, message);
    whole += "," + message;
  }
  whole += "]";
  const std::string answer = node.call("GET", kPath);
  EXPECT_THAT(answer, AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("Up-To-Date: true"),
                            HasSubstr("Stream-Next-Offset: 0000000000000008_"),
                            HasSubstr("ETag: \"1:0:8\""), EndsWith("\r\n0\r\n\r\n")));
  EXPECT_EQ(unchunked(answer), whole);
  EXPECT_THAT(node.call("GET", kPath, "If-None-Match: \"1:0:8\"\r\n"), StartsWith("HTTP/1.1 304 "));
  EXPECT_THAT(node.call("GET", kPath + "?max_bytes=10"), HasSubstr("Content-Length: 5"));
}

TEST(ServeReadTest, WhatIsAppendedWhileALongStreamIsReadIsForTheNextRead) {
  ServeOptions options;
  options.read_chunk = 100'000;
  HttpNode node(options);
  const std::string piece(9'000'000, 'a');  // More than a socket holds.
  node.call("PUT", kPath, kText, piece);
  node.call("POST", kPath, kText, piece);
  node.call("POST", kPath, kText, piece);
  RawClient reader(node.port);
  reader.say(HttpNode::request("GET", kPath, "Connection: close\r\n"));
  EXPECT_THAT(reader.hear_until("\r\n\r\n"), HasSubstr("Next-Offset: 0000000000000003_"));
  node.call("POST", kPath, kText, "later");
  EXPECT_EQ(unchunked("\r\n\r\n" + reader.hear_all()).size(), 3 * piece.size());
}

TEST(ServeReadTest, AFaultInTheMiddleBreaksTheConnection) {
  for (const bool is_deleted : {false, true}) {
    ServeOptions options;
    options.read_chunk = 100'000;
    HttpNode node(options);
    const std::string piece(9'000'000, 'a');
    node.call("PUT", kPath, kText, piece);
    for (int i = 0; i < 2; ++i) node.call("POST", kPath, kText, piece);
    RawClient reader(node.port);
    reader.say(HttpNode::request("GET", kPath));
    reader.hear_until("\r\n\r\n");
    if (is_deleted) {
      node.call("DELETE", kPath);  // And is there again, as long as before: it is another one.
      node.call("PUT", kPath, kText, piece);
      for (int i = 0; i < 2; ++i) node.call("POST", kPath, kText, piece);
    } else {
      node.on_logic([&] { node.service.failure = core::Error{core::Errc::unavailable, "gone"}; });
    }
    EXPECT_THAT(reader.hear_all(), Not(EndsWith("0\r\n\r\n")));
  }
}

TEST(ServeReadTest, WhatFollowsTheFirstPartAndCannotBeReadIsForTheNextRead) {
  ServeOptions options;
  options.read_chunk = 100'000;
  HttpNode node(options);
  node.call("PUT", kPath, kText, std::string(80'000, 'a'));
  node.call("POST", kPath, kText, std::string(80'000, 'b'));
  node.on_logic([&] { node.service.fails_after = node.service.reads + 1; });
  EXPECT_THAT(node.call("GET", kPath),
              AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("Content-Length: 80000"),
                    Not(HasSubstr("Up-To-Date: true"))));
}

TEST(ServeReadTest, ALargeStreamIsReadInPartsIfTheOperatorSaysSo) {
  ServeOptions options;
  options.max_answer = 100'000;
  HttpNode node(options);
  node.call("PUT", kPath, kText, std::string(80'000, 'a'));
  node.call("POST", kPath, kText, std::string(80'000, 'b'));
  const std::string first = node.call("GET", kPath);
  EXPECT_THAT(first, AllOf(HasSubstr("Content-Length: 80000"), Not(HasSubstr("Up-To-Date: true")),
                           HasSubstr("Stream-Next-Offset: " + kAt1)));
  EXPECT_THAT(node.call("GET", kPath + "?offset=" + kAt1),
              AllOf(HasSubstr("Content-Length: 80000"), HasSubstr("Up-To-Date: true")));
}

TEST(ServeReadTest, AnIdleEventStreamSaysThatItLives) {
  ServeOptions options;
  options.sse_heartbeat = std::chrono::milliseconds(1);
  HttpNode node(options);
  node.call("PUT", kPath, kText);
  RawClient reader(node.port);
  reader.say(HttpNode::request("GET", kPath + "?offset=-1&live=sse"));
  reader.hear_until("}\n\n\r\n");
  EXPECT_EQ(reader.hear_until("\n\n\r\n"), "3\r\n:\n\n\r\n");
  EXPECT_EQ(reader.hear_until("\n\n\r\n"), "3\r\n:\n\n\r\n");
}

TEST(ServeReadTest, WhoWaitsForNewsKeepsAStreamWithATtlInUse) {
  HttpNode node;
  const auto reads = [&] { return node.on_logic([&] { return node.service.reads; }); };
  for (const std::string live : {"sse", "long-poll"}) {
    SCOPED_TRACE(live);
    const std::string path = "/v1/stream/" + live;
    node.call("PUT", path, kText + "Stream-TTL: 3\r\n");
    RawClient reader(node.port);
    reader.say(HttpNode::request("GET", path + "?offset=now&live=" + live));
    if (live == "sse") reader.hear_until("}\n\n\r\n");
    tests::wait_until([&] { return reads() >= 1; });
    const std::size_t before = reads();
    // Nobody asks for anything. If it expired the reader would be told, and this would never end.
    tests::wait_until([&] { return reads() >= before + 2; });
    node.call("DELETE", path);
    node.on_logic([&] { node.service.reads = 0; });
  }
}

TEST(ServeReadTest, ATtlBeginsWhenTheLastReaderGoes) {
  HttpNode node;
  node.call("PUT", kPath, kText + "Stream-TTL: 1000\r\n");
  for (const std::string live : {"sse", "long-poll"}) {
    SCOPED_TRACE(live);
    const auto reads = [&] { return node.on_logic([&] { return node.service.reads; }); };
    std::size_t before = reads();
    {
      RawClient reader(node.port);
      reader.say(HttpNode::request("GET", kPath + "?offset=now&live=" + live));
      tests::wait_until([&] { return reads() != before; });
      before = reads();
    }
    tests::wait_until([&] { return reads() != before; });
  }
}

TEST(ServeReadTest, HeadIsToldWhatAReadWithTheSameHeadersIsTold) {
  HttpNode node;
  node.call("PUT", kPath, kText, std::string(5'000, 'a'));
  for (const char* coding : {"", "Accept-Encoding: gzip\r\n", "Accept-Encoding: zstd\r\n"}) {
    const std::string head = node.call("HEAD", kPath, coding);
    const std::size_t at = head.find("ETag: ");
    ASSERT_NE(at, std::string::npos);
    const std::string etag = head.substr(at + 6, head.find("\r\n", at) - at - 6);
    EXPECT_THAT(node.call("GET", kPath, coding), HasSubstr("ETag: " + etag + "\r\n"));
    EXPECT_THAT(node.call("GET", kPath, coding + ("If-None-Match: " + etag + "\r\n")),
                StartsWith("HTTP/1.1 304 "));
  }
}

TEST(ServeReadTest, ABrowserThatReconnectsGoesOnWhereItWasAndStopsAtTheEnd) {
  HttpNode node;
  node.call("PUT", kPath, kText, "one");
  node.call("POST", kPath, kText + "Stream-Closed: true\r\n", "two");
  const std::string target = kPath + "?offset=-1&live=sse";
  const std::string id = "Last-Event-ID: ";
  EXPECT_THAT(node.call("GET", target, id + kAt1 + "\r\n"),
              AllOf(HasSubstr("data:two\n"), Not(HasSubstr("data:one"))));
  EXPECT_THAT(node.call("GET", target, id + "0000000000000002_1000000000000000\r\n"),
              AllOf(StartsWith("HTTP/1.1 204 "), HasSubstr("Stream-Closed: true")));
  EXPECT_THAT(node.call("GET", kPath + "?offset=0000000000000002_1000000000000000&live=sse"),
              AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("streamClosed")));
}

}  // namespace
}  // namespace drivers
