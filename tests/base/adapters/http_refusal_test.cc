#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/base/adapters/http_fixture.h"
#include "tests/base/support/raw_client.h"
#include "tests/base/support/wait_until.h"

namespace adapters {
namespace {

using support::RawClient;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr const char* kOwn =
    "X-Content-Type-Options: nosniff\r\nAccess-Control-Allow-Origin: *\r\n";
constexpr std::string_view kPost = "POST /echo HTTP/1.1\r\nHost: x\r\n";

/// Answers that no handler makes.
class HttpRefusalTest : public HttpServerTest {
 protected:
  HttpRefusalTest() { own_headers = kOwn; }

  /// `heard` is one such answer, whole.
  static void expect_refusal(const std::string& heard, unsigned status) {
    SCOPED_TRACE(heard.substr(0, 400));
    EXPECT_THAT(heard, StartsWith("HTTP/1.1 " + std::to_string(status) + " "));
    EXPECT_THAT(heard, Not(HasSubstr(" Unknown\r\n"))) << "the status has no phrase";
    EXPECT_THAT(heard, HasSubstr(std::string("\r\n") + kOwn));
    EXPECT_THAT(heard, HasSubstr("\r\nContent-Type: text/plain; charset=utf-8\r\n"));
    EXPECT_THAT(heard, HasSubstr("\r\nCache-Control: no-store\r\n"));
    EXPECT_THAT(heard, HasSubstr("\r\nConnection: close\r\n"));
    EXPECT_EQ(heard.find("\r\nRetry-After: 1\r\n") != std::string::npos, status == 503);
    EXPECT_EQ(heard.find("\r\nAccept-Encoding: identity\r\n") != std::string::npos, status == 415);
    const std::size_t body = heard.find("\r\n\r\n") + 4;
    EXPECT_THAT(heard,
                HasSubstr("Content-Length: " + std::to_string(heard.size() - body) + "\r\n"));
    EXPECT_EQ(heard.find('\n', body), heard.size() - 1) << "one line says why";
  }
};

INSTANTIATE_TEST_SUITE_P(Http, HttpRefusalTest, kBothThreads, name_of_threads);

TEST_P(HttpRefusalTest, EveryOneCarriesTheListenersHeadersAndSaysWhy) {
  struct Case {
    unsigned status;
    std::string request;
  };
  const std::string post(kPost);
  const std::string chunked = post + "Transfer-Encoding: chunked\r\n\r\n";
  std::string many_fields = post;
  for (int i = 0; i < 200; ++i) many_fields += "A: b\r\n";
  const std::vector<Case> cases{
      {400, "hello\r\n\r\n"},
      {400, "GET / HTTP/1.1\r\n\r\n"},
      {400, "\r\rGET / HTTP/1.1\r\nHost: x\r\n\r\n"},
      {400, post + "Content-Length: 1x\r\n\r\n"},
      {400, post + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"},
      {400, "POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"},
      {400, chunked + "nonsense\r\n"},
      {400, chunked + "1;" + std::string(20'000, 'x')},
      {400, chunked + "1;" + std::string(20'000, 'x') + "\r\na\r\n0\r\n\r\n"},
      {408, "GET /ec"},
      {408, post + "Content-Length: 10\r\n\r\n0123"},
      {413, post + "Content-Length: 1001\r\n\r\n"},
      {413, chunked + "3e9\r\n"},
      {415, post + "Content-Encoding: gzip\r\nContent-Length: 2\r\n\r\n"},
      {417, post + "Expect: a-miracle\r\nContent-Length: 2\r\n\r\n"},
      {417, post + "Expect: 100-continue, a-miracle\r\nContent-Length: 2\r\n\r\n"},
      {431, "GET /" + std::string(20'000, 'a')},
      {431, many_fields + "\r\n"},
      {431, chunked + "0\r\nA: " + std::string(20'000, 'x')},
      {431, chunked + "0\r\nA: " + std::string(20'000, 'x') + "\r\n\r\n"},
      {500, "GET /nothing HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"},
      {501, post + "Transfer-Encoding: gzip\r\n\r\n"},
      {501, post + "Transfer-Encoding: gzip, chunked\r\n\r\n"},
      {501, post + "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n"},
      {501, post + "Transfer-Encoding: chunked, identity\r\n\r\n"},
      {505, "GET / HTTP/2.0\r\nHost: x\r\n\r\n"},
  };
  HttpLimits limits;
  limits.max_body = 1000;
  limits.head_timeout = limits.body_timeout = std::chrono::milliseconds(100);
  const std::uint16_t port = listen(limits);
  for (const Case& one : cases) {
    SCOPED_TRACE(one.request.substr(0, 200));
    RawClient client(port);
    client.say(one.request);
    expect_refusal(client.hear_response(), one.status);
  }
}

TEST_P(HttpRefusalTest, TheTargetCanChooseTheBodyLimit) {
  HttpLimits limits;
  limits.max_body = 1;
  limits.max_body_of = [](const core::HttpRequest& request) -> std::uint64_t {
    return request.target == "/echo" ? 4 : 2;
  };
  const std::uint16_t port = listen(limits);
  for (const std::string body : {"Content-Length: 4\r\n\r\nfour",
                                 "Transfer-Encoding: chunked\r\n\r\n4\r\nfour\r\n0\r\n\r\n"}) {
    RawClient client(port);
    client.say("POST /echo HTTP/1.1\r\nHost: x\r\n" + body);
    EXPECT_THAT(client.hear_response(), EndsWith("four"));
    client.say("POST /other HTTP/1.1\r\nHost: x\r\n" + body);
    expect_refusal(client.hear_response(), 413);
  }
}

TEST_P(HttpRefusalTest, AClientThatExpectsTheUsualIsServed) {
  RawClient client(listen());
  client.say("POST /echo HTTP/1.1\r\nHost: x\r\nExpect: 100-Continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(client.hear_until("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  client.say("ok");
  EXPECT_THAT(client.hear_response(), EndsWith("ok"));
  client.say("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Encoding: identity\r\n");
  client.say("Content-Length: 2\r\n\r\nok");
  EXPECT_THAT(client.hear_response(), EndsWith("ok"));
  client.say("POST /echo HTTP/1.0\r\nConnection: keep-alive\r\nExpect: x\r\n");
  client.say("Content-Length: 2\r\n\r\nok");
  EXPECT_THAT(client.hear_response(), EndsWith("ok"));
}

TEST_P(HttpRefusalTest, WhatIsRefusedByItsHeadIsRefusedBeforeItsBody) {
  const std::uint16_t port = listen({.max_body = 10'000'000});
  const std::string head = "POST /unwanted HTTP/1.1\r\nHost: x\r\n";
  for (const char* fields : {"Content-Length: 70000\r\n", "Transfer-Encoding: chunked\r\n",
                             "Expect: 100-continue\r\nContent-Length: 1\r\n"}) {
    RawClient client(port);
    client.say(head + fields + "\r\n");
    EXPECT_THAT(client.hear_response(),
                AllOf(StartsWith("HTTP/1.1 404 "), HasSubstr("\r\nConnection: close\r\n")))
        << fields;
  }
  RawClient wanted(port);
  wanted.say("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 70000\r\n\r\n");
  wanted.say(std::string(70'000, 'x'));
  EXPECT_THAT(wanted.hear_response(), HasSubstr("Content-Length: 70000\r\n"));
}

TEST_P(HttpRefusalTest, ExtensionsOfManyChunksCannotOutweighTheBody) {
  RawClient client(listen());
  client.say(std::string(kPost) + "Transfer-Encoding: chunked\r\n\r\n");
  const std::string chunk = "1;" + std::string(1000, 'x') + "\r\na\r\n";
  std::string chunks;
  for (int i = 0; i < 40; ++i) chunks += chunk;
  client.say(chunks);
  expect_refusal(client.hear_response(), 400);
}

TEST_P(HttpRefusalTest, ExtensionsAsSignaturesHaveThemAreTaken) {
  HttpLimits limits;
  limits.max_body = 64u << 20;
  RawClient client(listen(limits));
  client.say(std::string(kPost) + "Transfer-Encoding: chunked\r\n\r\n");
  const std::string chunk =
      "1000;chunk-signature=" + std::string(64, 'f') + "\r\n" + std::string(4096, 'x') + "\r\n";
  std::string chunks;
  for (int i = 0; i < 1000; ++i) chunks += chunk;
  client.say(chunks + "0\r\n\r\n");
  EXPECT_THAT(client.hear_response(), HasSubstr("Content-Length: 4096000\r\n"));
}

// What all connections hold together is bounded, however small the pieces are.
TEST_P(HttpRefusalTest, SmallUnfinishedBodiesCountAgainstTheBudget) {
  HttpLimits limits;
  limits.memory = std::make_shared<ports::RequestMemory>(100'000, [] { return core::Time(0); });
  const std::uint16_t port = listen(limits);
  const std::string piece =
      std::string(kPost) + "Content-Length: 30000\r\n\r\n" + std::string(20'000, 'x');
  std::vector<std::unique_ptr<RawClient>> held;
  for (std::uint64_t i = 1; i <= 3; ++i) {
    held.push_back(std::make_unique<RawClient>(port));
    held.back()->say(piece);
    tests::wait_until([&] { return server->buffered() >= i * 30'000; });
  }
  RawClient without_body(port);
  without_body.say("GET /fields HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(without_body.hear_response(), StartsWith("HTTP/1.1 200 "));
  RawClient fourth(port);
  fourth.say(piece);
  expect_refusal(fourth.hear_response(), 503);
}

TEST_P(HttpRefusalTest, AStalledBodyGetsStatus503WhenAnotherRequestNeedsItsMemory) {
  const auto seconds = std::make_shared<std::atomic<int>>(0);
  HttpLimits limits;
  limits.memory = std::make_shared<ports::RequestMemory>(
      50'000, [seconds] { return std::chrono::seconds(++*seconds); });
  const std::uint16_t port = listen(limits);
  const std::string head = std::string(kPost) + "Content-Length: 30000\r\n\r\n";
  RawClient stalled(port);
  stalled.say(head + std::string(20'000, 'x'));
  tests::wait_until([&] { return *seconds > 0; });
  RawClient other(port);
  other.say(head + std::string(30'000, 'x'));
  EXPECT_THAT(other.hear_response(), StartsWith("HTTP/1.1 200 "));
  expect_refusal(stalled.hear_response(), 503);
}

TEST_P(HttpRefusalTest, WhatWasHeldIsGivenBack) {
  const std::uint16_t port = listen();
  {
    RawClient client(port);
    client.say(std::string(kPost) + "Content-Length: 30000\r\n\r\n" + std::string(30'000, 'x'));
    EXPECT_THAT(client.hear_response(), StartsWith("HTTP/1.1 200 "));
    client.say(std::string(kPost) + "Content-Length: 30000\r\n\r\n" + std::string(20'000, 'x'));
  }
  server->stop();
  EXPECT_TRUE(drain(std::chrono::seconds(10)));
  EXPECT_EQ(server->buffered(), 0u);
}

TEST_P(HttpRefusalTest, OnesAreCounted) {
  RawClient client(listen());
  client.say("hello\r\n\r\n");
  client.hear_all();
  EXPECT_EQ(server->stats().at(0).refused, 1u);
}

}  // namespace
}  // namespace adapters
