#include "base/adapters/curl/curl_client.h"

#include "tests/base/adapters/http_fixture.h"

namespace adapters {
namespace {

class CurlClientTest : public testing::Test {
 protected:
  CurlRequest post(const std::string& target) const {
    CurlRequest request;
    request.method = "POST";
    request.url = "http://127.0.0.1:" + std::to_string(port_) + target;
    request.body = {core::Bytes("ab"), core::Bytes(), core::Bytes("c")};
    request.max_response_bytes = 3;
    request.timeout = std::chrono::minutes(1);
    return request;
  }

  TestHandler handler_;
  HttpServer server_{1};
  std::uint16_t port_ = server_.listen("127.0.0.1", 0, handler_).value();
};

TEST_F(CurlClientTest, AResponseMayReachItsLimitButNotExceedIt) {
  CurlRequest request = post("/echo");
  const CurlResponse response = send_blocking(request).value();
  EXPECT_EQ(response.status, 200);
  EXPECT_EQ(response.body, "abc");
  EXPECT_EQ(response.header("x-test"), "yes");
  EXPECT_EQ(response.problem, "");
  request.max_response_bytes = 2;
  EXPECT_EQ(send_blocking(request).value().problem, "the response is larger than 2 bytes");
}

TEST_F(CurlClientTest, CallbacksStreamBothBodiesAndCanFail) {
  const std::string sent(300'000, 'x');
  std::size_t position = 0;
  std::string received;
  CurlRequest request = post("/echo");
  request.produce = [&](std::span<char> buffer) {
    const std::size_t count = sent.copy(buffer.data(), buffer.size(), position);
    position += count;
    return count;
  };
  request.consume = [&](std::string_view bytes) {
    received += bytes;
    return core::Result<void>();
  };
  EXPECT_EQ(send_blocking(request).value().problem, "");
  EXPECT_TRUE(received == sent);
  position = 0;
  request.consume = [](std::string_view) { return core::fail(core::Errc::full, "disk"); };
  EXPECT_EQ(send_blocking(request), core::fail(core::Errc::full, "disk"));
  request.produce = [](std::span<char>) { return core::fail(core::Errc::corrupt, "tar"); };
  EXPECT_EQ(send_blocking(request), core::fail(core::Errc::corrupt, "tar"));
}

TEST_F(CurlClientTest, ADestroyedPoolReportsWhichRequestsWereSent) {
  std::vector<bool> was_sent;
  const auto note = [&](core::Result<CurlResponse> response) {
    EXPECT_NE(response->problem, "");
    was_sent.push_back(response->was_sent);
  };
  const auto arrived = handler_.waiting.get_future();
  {
    CurlPool pool(1);
    pool.send(post("/wait"), note);
    pool.send(post("/echo"), note);
    ASSERT_EQ(arrived.wait_for(std::chrono::minutes(1)), std::future_status::ready);
  }
  EXPECT_EQ(was_sent, (std::vector<bool>{true, false}));
}

}  // namespace
}  // namespace adapters
