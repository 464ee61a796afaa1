#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/post.hpp>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/base/adapters/http_fixture.h"
#include "tests/base/support/no_descriptors.h"
#include "tests/base/support/raw_client.h"
#include "tests/base/support/wait_until.h"

namespace adapters {
namespace {

using support::RawClient;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

/// What a listener does that has as many connections as it may.
class HttpRoomTest : public HttpServerTest {
 protected:
  static HttpLimits at_most(std::size_t connections) {
    HttpLimits limits;
    limits.max_connections = connections;
    return limits;
  }

  /// The answer arrives a moment before the connection counts as idle.
  void wait_until_idle(std::size_t connections) {
    tests::wait_until([&] { return server->stats().at(0).idle == connections; });
  }

  /// A connection that has been served.
  static std::unique_ptr<RawClient> idle_client(std::uint16_t port) {
    auto client = std::make_unique<RawClient>(port);
    client->say(kEcho);
    EXPECT_THAT(client->hear_response(), EndsWith("hello"));
    return client;
  }

  /// A connection whose request a handler keeps waiting.
  ports::HttpExchange* keep_waiting(RawClient& client) {
    handler.waiting = {};
    client.say("GET /wait HTTP/1.1\r\nHost: x\r\n\r\n");
    return handler.waiting.get_future().get();
  }

  void let_go(ports::HttpExchange* exchange) {
    boost::asio::post(server->executors()[exchange->thread()], [exchange] { exchange->wake(); });
  }
};

INSTANTIATE_TEST_SUITE_P(Http, HttpRoomTest, kBothThreads, name_of_threads);

TEST_P(HttpRoomTest, TheConnectionThatWasIdleLongestMakesRoom) {
  const std::uint16_t port = listen(at_most(3));
  auto first = idle_client(port);
  wait_until_idle(1);
  auto second = idle_client(port);
  wait_until_idle(2);
  auto third = idle_client(port);
  wait_until_idle(3);
  first->say(kEcho);  // Now the second has been idle longest.
  EXPECT_THAT(first->hear_response(), EndsWith("hello"));
  wait_until_idle(3);
  auto fourth = idle_client(port);
  EXPECT_EQ(second->hear_all(), "");
  wait_until_idle(3);
  auto fifth = idle_client(port);
  EXPECT_EQ(third->hear_all(), "");
  for (auto* still_there : {&first, &fourth, &fifth}) {
    (*still_there)->say(kEcho);
    EXPECT_THAT((*still_there)->hear_response(), EndsWith("hello"));
  }
  EXPECT_EQ(server->stats().at(0).closed_idle, 2u);
  EXPECT_EQ(server->stats().at(0).turned_away, 0u);
}

TEST_P(HttpRoomTest, AConnectionThatNeverAskedMakesRoomToo) {
  const std::uint16_t port = listen(at_most(1));
  RawClient silent(port);
  EXPECT_THAT(idle_client(port), testing::NotNull());
  EXPECT_EQ(silent.hear_all(), "");
}

TEST_P(HttpRoomTest, WhoComesWhileNobodyIsIdleHears503AndWhenToComeAgain) {
  own_headers = "X-Own: yes\r\n";
  const std::uint16_t port = listen(at_most(1));
  RawClient busy(port);
  ports::HttpExchange* exchange = keep_waiting(busy);
  RawClient second(port);
  second.say(kEcho);
  const std::string heard = second.hear_all();
  EXPECT_THAT(heard, StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(heard, HasSubstr("\r\nRetry-After: 1\r\n"));
  EXPECT_THAT(heard, HasSubstr("\r\nX-Own: yes\r\n"));
  EXPECT_THAT(heard, HasSubstr("has reached its connection limit"));
  EXPECT_EQ(server->stats().at(0).turned_away, 1u);
  let_go(exchange);
  EXPECT_THAT(busy.hear_response(), EndsWith("woken"));
  EXPECT_THAT(idle_client(port), testing::NotNull());
}

// Those that are being turned away hold descriptors too: they have a limit of their own, and who
// comes beyond it is told the same and closed at once.
TEST_P(HttpRoomTest, ACrowdThatIsTurnedAwayIsBounded) {
  const std::uint16_t port = listen(at_most(1));
  RawClient busy(port);
  ports::HttpExchange* exchange = keep_waiting(busy);
  std::vector<std::unique_ptr<RawClient>> crowd;
  for (std::size_t i = 0; i < 2 * HttpServer::kTurningAway; ++i) {
    crowd.push_back(std::make_unique<RawClient>(port));
  }
  for (auto& client : crowd) EXPECT_THAT(client->hear_all(), StartsWith("HTTP/1.1 503 "));
  EXPECT_LE(server->connections(), 1 + HttpServer::kTurningAway);
  let_go(exchange);
  EXPECT_THAT(busy.hear_response(), EndsWith("woken"));
}

TEST_P(HttpRoomTest, ACrowdOfIdleConnectionsKeepsNobodyOut) {
  const std::uint16_t port = listen(at_most(20));
  std::vector<std::unique_ptr<RawClient>> crowd;
  for (int i = 0; i < 200; ++i) {
    crowd.push_back(std::make_unique<RawClient>(port));
    if (i % 10 == 9) (void)idle_client(port);  // It is served.
  }
  EXPECT_EQ(server->stats().at(0).turned_away, 0u);
}

TEST_P(HttpRoomTest, EachListenerCountsItsOwn) {
  const std::uint16_t streams = listen(at_most(1));
  RawClient busy(streams);
  ports::HttpExchange* exchange = keep_waiting(busy);
  const std::uint16_t admin = listen(at_most(1));
  EXPECT_THAT(idle_client(admin), testing::NotNull());
  EXPECT_EQ(server->stats().at(0).max_connections, 1u);
  let_go(exchange);
  EXPECT_THAT(busy.hear_response(), EndsWith("woken"));
}

// The limit of descriptors itself is reached, whatever was planned: nothing spins or ends, and
// connections are taken again as soon as there are descriptors.
TEST_P(HttpRoomTest, WithoutDescriptorsItWaitsUntilThereAreSome) {
  if (tests::kChecksNeedDescriptors) GTEST_SKIP() << "UBSan needs a free file descriptor";
  const std::uint16_t port = listen();
  RawClient client(port);
  client.say(kEcho);
  EXPECT_THAT(client.hear_response(), EndsWith("hello"));
  wait_until_idle(1);
  std::unique_ptr<RawClient> late;
  {
    const tests::NoMoreDescriptors none(1);
    late = std::make_unique<RawClient>(port);  // It takes the last one.
    late->say(kEcho);
    // For the place of the one that is idle.
    EXPECT_EQ(client.hear_all(), "");
  }
  EXPECT_THAT(late->hear_response(), EndsWith("hello"));
}

}  // namespace
}  // namespace adapters
