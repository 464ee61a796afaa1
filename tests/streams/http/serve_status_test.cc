#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "tests/streams/support/http_node.h"

namespace drivers {
namespace {

using support::HttpNode;
using support::RawClient;
using testing::HasSubstr;
using testing::StartsWith;

struct Case {
  unsigned status;
  std::string request;                  // Up to the empty line, and perhaps a body.
  std::optional<core::Errc> failure{};  // Of the node, meanwhile.
  std::optional<stream::ProducerLoss> loss{};
};

std::string at(const std::string& line, const std::string& headers = {}) {
  return line + " HTTP/1.1\r\nHost: h\r\nConnection: close\r\n" + headers + "\r\n";
}

std::string post(const std::string& headers, const std::string& body = "x") {
  return at("POST /v1/stream/s", headers + "Content-Type: text/plain\r\nContent-Length: " +
                                     std::to_string(body.size()) + "\r\n") +
         body;
}

std::string header_lines(const std::string& answer) {
  return answer.substr(0, answer.find("\r\n\r\n") + 2);
}

const std::string kUnknown = "Producer-Id: q\r\nProducer-Seq: 0\r\nProducer-Epoch: 0\r\n";
const std::string kProducer = "Producer-Id: p\r\nProducer-Seq: 0\r\nProducer-Epoch: ";

/// In this order: some need what those before them did.
const std::vector<Case> kCases{
    {201, at("PUT /v1/stream/s", "Content-Type: text/plain\r\n")},
    {200, at("PUT /v1/stream/s", "Content-Type: text/plain\r\n")},
    {204, at("OPTIONS /v1/stream/s")},
    {204, post("")},
    {200, post(kProducer + "1\r\n")},
    {403, post(kProducer + "0\r\n")},
    {200, at("GET /v1/stream/s")},
    {200, at("GET /v1/stream/s?offset=-1&live=long-poll")},
    {200, at("GET /v1/stream/?limit=1")},
    {200, at("HEAD /v1/stream/s")},
    {304, at("GET /v1/stream/s", "If-None-Match: *\r\n")},
    {307, at("GET /v1/stream/s"), core::Errc::elsewhere},
    {400, at("GET /v1/stream/s?offset=x")},
    {400, at("GET /v1/stream/a/../b")},
    {400, "nonsense\r\n\r\n"},
    {404, at("GET /v1/stream/none")},
    {404, at("GET /v1/stream/none?offset=-1&live=sse")},
    {404, at("GET /v1/stream/__ds/jwks.json")},
    {404, at("GET /")},
    {405, at("PATCH /v1/stream/s")},
    {405, at("POST /v1/stream/")},
    {408, "GET /v1/stream/s HTTP/1.1\r\n"},
    {409, at("PUT /v1/stream/s", "Content-Type: text/html\r\n")},
    {409, post("Stream-Expected-Offset: 9_0\r\n")},
    {204, at("POST /v1/stream/s?trim_before=1_0")},
    {410, at("GET /v1/stream/s?offset=0_0")},
    {413, at("POST /v1/stream/s", "Content-Length: 99999999\r\n")},
    {415, at("POST /v1/stream/s", "Content-Encoding: gzip\r\nContent-Length: 1\r\n")},
    {417, at("POST /v1/stream/s", "Expect: wonders\r\nContent-Length: 1\r\n")},
    {428, post(kUnknown), std::nullopt, stream::ProducerLoss{}},
    {429, post(""), core::Errc::limit},
    {431, at("GET /v1/stream/s", "A: " + std::string(20'000, 'x') + "\r\n")},
    {500, at("GET /v1/stream/s"), core::Errc::corrupt},
    {501, at("POST /v1/stream/s", "Transfer-Encoding: gzip, chunked\r\n")},
    {503, at("GET /v1/stream/s"), core::Errc::unavailable},
    {503, at("GET /v1/stream/s?offset=-1&live=sse"), core::Errc::fenced},
    {505, "GET / HTTP/3.0\r\nHost: h\r\n\r\n"},
    {507, post(""), core::Errc::full},
    {204, at("DELETE /v1/stream/s")},
};

TEST(ServeStatusTest, EveryAnswerCarriesTheSecurityAndCorsHeaders) {
  HttpNode node;
  std::set<unsigned> seen;
  for (const Case& one : kCases) {
    SCOPED_TRACE(one.request.substr(0, 200));
    node.on_logic([&] {
      node.service.failure.reset();
      node.service.loss = one.loss;
      if (one.failure) node.service.failure = core::Error{*one.failure, "http://elsewhere"};
      if (one.failure == core::Errc::elsewhere)
        node.service.failure = core::redirect("http://elsewhere").error();
    });
    RawClient client(node.port);
    client.say(one.request);
    const std::string answer = client.hear_all();
    EXPECT_THAT(answer, StartsWith("HTTP/1.1 " + std::to_string(one.status) + " "));
    EXPECT_THAT(header_lines(answer), HasSubstr(std::string(durable::common_headers())));
    EXPECT_THAT(header_lines(answer), Not(HasSubstr(" Unknown\r\n"))) << "no phrase";
    if (one.status >= 400) {
      EXPECT_THAT(header_lines(answer), HasSubstr("\r\nCache-Control: no-store\r\n"));
    }
    seen.insert(one.status);
  }
  // All that docs/reference/http.md has.
  EXPECT_EQ(seen, (std::set<unsigned>{200, 201, 204, 304, 307, 400, 403, 404, 405, 408, 409, 410,
                                      413, 415, 417, 428, 429, 431, 500, 501, 503, 505, 507}));
}

}  // namespace
}  // namespace drivers
