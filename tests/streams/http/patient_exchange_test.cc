#include "base/drivers/http/patient_exchange.h"

#include <gtest/gtest.h>

#include <string>

#include "streams/protocol/http/answer.h"
#include "tests/base/support/lone_exchange.h"

namespace drivers {
namespace {

core::HttpRequest request_with(std::string_view accepted, std::string_view cache) {
  core::HttpRequest request;
  if (!accepted.empty()) request.fields.add("Accept", accepted);
  if (!cache.empty()) request.fields.add("Cache-Control", cache);
  return request;
}

TEST(PatientExchangeTest, AnEventSourceIsKnownByWhatBrowsersSend) {
  EXPECT_TRUE(is_event_source(request_with("text/event-stream", "no-cache")));
  EXPECT_FALSE(is_event_source(request_with("text/event-stream", ""))) << "comes again by itself";
  EXPECT_FALSE(is_event_source(request_with("*/*", "no-cache")));
  EXPECT_FALSE(is_event_source(request_with("", "")));
}

// Else each restart of a node would lose all pages that follow a stream.
TEST(PatientExchangeTest, WhereOthersTryAgainAnEventSourceComesAgain) {
  tests::LoneExchange exchange;
  PatientExchange patient(exchange, durable::common_headers());
  patient.respond(durable::answer_unavailable("the node is starting"));
  EXPECT_EQ(exchange.answer.status, 200u);
  EXPECT_EQ(exchange.answer.headers.value_of("Content-Type"), "text/event-stream");
  EXPECT_EQ(exchange.answer.headers.value_of("Access-Control-Allow-Origin"), "*");
  EXPECT_EQ(exchange.answer.body.at(0).view(), "retry: 1000\n\n");
  patient.respond(durable::answer_text(404, "the stream does not exist"));
  EXPECT_EQ(exchange.answer.status, 404u);
}

}  // namespace
}  // namespace drivers
