#include "streams/protocol/http/answer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace durable {
namespace {

using testing::HasSubstr;

TEST(AnswerTest, EveryAnswerHasTheSecurityHeaders) {
  for (const auto& response : {answer(200), answer_text(404, "x"), answer_options("")}) {
    EXPECT_EQ(response.headers.value_of("X-Content-Type-Options"), "nosniff");
    EXPECT_EQ(response.headers.value_of("Cross-Origin-Resource-Policy"), "cross-origin");
    EXPECT_EQ(response.headers.value_of("Access-Control-Allow-Origin"), "*");
    EXPECT_THAT(std::string(response.headers.value_of("Access-Control-Expose-Headers")),
                HasSubstr("Stream-Next-Offset"));
  }
}

TEST(AnswerTest, WhoeverAnswersWithoutUsCanHaveTheSame) {
  EXPECT_EQ(answer(413).headers.text(), common_headers());
}

TEST(AnswerTest, APreflightAllowsWhatTheProtocolSends) {
  const auto response = answer_options("");
  EXPECT_EQ(response.status, 204u);
  const std::string allowed(response.headers.value_of("Access-Control-Allow-Headers"));
  for (const char* name : {"if-none-match", "content-type", "Stream-Seq", "Producer-Id",
                           "Stream-Fork-Sub-Offset", "Stream-Expected-Offset"}) {
    EXPECT_THAT(allowed, HasSubstr(name));
  }
}

TEST(AnswerTest, APreflightAllowsWhatThePageWantsToSendBesides) {
  const auto allowed = [](std::string_view wanted) {
    return std::string(answer_options(wanted).headers.value_of("Access-Control-Allow-Headers"));
  };
  EXPECT_EQ(allowed("traceparent,x-request-id"), allowed("") + ", traceparent,x-request-id");
  EXPECT_EQ(allowed("a, b"), allowed("") + ", a, b");
  for (const std::string& bad : {std::string("a\r\nSet-Cookie: x"), std::string("a:b"),
                                 std::string("\xff"), std::string(3000, 'a')}) {
    EXPECT_EQ(allowed(bad), allowed(""));
  }
  EXPECT_EQ(answer_options("a").headers.value_of("Vary"), "Access-Control-Request-Headers");
}

TEST(AnswerTest, WhatAnotherNodeServesIsAskedForThereWithItsQuery) {
  const auto response = answer_error(core::redirect("http://10.0.0.2:4437").error(),
                                     "/v1/stream/a%20b?offset=now&live=sse");
  EXPECT_EQ(response.status, 307u);
  EXPECT_EQ(response.headers.value_of("Location"),
            "http://10.0.0.2:4437/v1/stream/a%20b?offset=now&live=sse");
  EXPECT_EQ(response.headers.value_of("Cache-Control"), "no-store");
}

TEST(AnswerTest, AFailureOfTheNodeHasOneStatus) {
  using core::Errc;
  const std::pair<Errc, unsigned> all[] = {
      {Errc::unavailable, 503}, {Errc::unknown, 503},   {Errc::fenced, 503},
      {Errc::full, 507},        {Errc::corrupt, 500},   {Errc::limit, 429},
      {Errc::invalid, 500},     {Errc::not_found, 404}, {Errc::conflict, 503}};
  for (const auto& [code, status] : all) {
    const auto response = answer_error({code, "why"}, "/v1/stream/a");
    EXPECT_EQ(response.status, status);
    const bool is_unknown = code == Errc::unknown;
    EXPECT_EQ(response.body.at(0).view(), is_unknown ? "outcome unknown: why\n" : "why\n");
    EXPECT_EQ(response.headers.value_of("Stream-Outcome"), is_unknown ? "unknown" : "");
    EXPECT_EQ(response.headers.value_of("Cache-Control"), "no-store");
    EXPECT_EQ(response.headers.value_of("Retry-After").empty(),
              status != 503 && status != 507 && status != 429);
  }
}

}  // namespace
}  // namespace durable
