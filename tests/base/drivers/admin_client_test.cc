#include "base/drivers/admin/admin_client.h"

#include <gmock/gmock.h>

#include <map>
#include <nlohmann/json.hpp>

#include "tests/base/support/fake_admin_channel.h"

namespace drivers {
namespace {

using core::Errc;

class AdminClientTest : public testing::Test {
 protected:
  core::Result<ApiJson> post(const ports::AdminResponse& response, const ApiJson& body = {}) {
    channel->respond = [&](const ports::AdminRequest& request) {
      sent = request.body;
      return response;
    };
    return channel->run(client.change(core::HttpMethod::post, "/x", body));
  }

  core::Error error_for(const ports::AdminResponse& response) {
    const auto result = post(response);
    return result ? core::Error(Errc::limit, "accepted") : result.error();
  }

  std::shared_ptr<tests::FakeAdminChannel> channel = std::make_shared<tests::FakeAdminChannel>();
  AdminClient client{channel, kStreamAdminName};
  std::string sent;
};

TEST_F(AdminClientTest, AnErrorHasTheStatusTheCodeAndTheMessageOfTheNode) {
  const std::map<unsigned, Errc> codes{{400, Errc::invalid},   {403, Errc::unavailable},
                                       {404, Errc::not_found}, {409, Errc::conflict},
                                       {410, Errc::fenced},    {503, Errc::unavailable}};
  for (const auto& [status, code] : codes) {
    const core::Error error = error_for({status, R"({"message":"why"})"});
    EXPECT_EQ(error.code, code);
    EXPECT_EQ(error.status, static_cast<int>(status));
    EXPECT_EQ(error.context, "why");
    EXPECT_EQ(error.cause == core::Cause::access_refused, status == 403);
  }
  EXPECT_EQ(error_for({500, R"({"error":"corrupt"})"}).code, Errc::corrupt);
  EXPECT_EQ(error_for({503, R"({"error":"unknown"})"}).code, Errc::unknown);
}

TEST_F(AdminClientTest, AnOlderNodeOrAnotherServerGetsARemedy) {
  const std::vector<ports::AdminResponse> responses{{405, ""},
                                                    {405, R"({"message":"only GET"})"},
                                                    {404, R"({"message":7})"},
                                                    {200, "<html>"},
                                                    {200, "[]"}};
  for (const auto& response : responses) {
    EXPECT_THAT(error_for(response).remedy(), testing::HasSubstr("--admin-endpoint"))
        << response.body;
  }
  EXPECT_EQ(error_for({404, "no page\nsecond line"}).problem(), "404 Not Found: no page");
  EXPECT_LT(error_for({502, std::string(9000, 'x')}).context.size(), 400u);
}

TEST_F(AdminClientTest, AResponseWithAWrongChecksumIsRejected) {
  EXPECT_EQ(error_for({200, "{}", "1"}).context, "a response was corrupted in transit");
}

TEST_F(AdminClientTest, ABrokenConnectionIsNotReportedAsCorruptData) {
  channel->respond = [](const ports::AdminRequest&) {
    return core::fail(Errc::corrupt, "not HTTP");
  };
  const auto result = channel->run(client.get<http::NoFields>("/x"));
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Errc::unknown);
  EXPECT_FALSE(client.has_reached_node());
}

TEST_F(AdminClientTest, InvalidUtf8IsNotSent) {
  EXPECT_FALSE(post({200, "{}"}, {{"name", "a\xff"}}));
  EXPECT_FALSE(client.has_sent());
  EXPECT_TRUE(post({200, "{}"}, {{"name", "a\uFFFD"}}));
  EXPECT_EQ(sent, "{\"name\":\"a\uFFFD\"}");
}

}  // namespace
}  // namespace drivers
