#include <gtest/gtest.h>

#include "base/cli/argument_secrets.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/stream_client.h"
#include "streams/cli/append_input.h"
#include "streams/cli/json_lines.h"
#include "streams/cli/sse.h"

namespace app {
namespace {

using Batches = std::vector<AppendBatch>;

TEST(SseParserTest, EventsAreTheSameHoweverTheyAreCut) {
  const std::string text =
      "event: data\ndata:line1\ndata:\ndata: line3\n\nevent: control\r\ndata:{}\r\n\r\n:hi\n\n";
  const std::vector<SseEvent> expected{{"data", "line1\n\nline3"}, {"control", "{}"}};
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    SseParser parser;
    auto events = parser.feed(text.substr(0, cut));
    for (auto& event : parser.feed(text.substr(cut))) events.push_back(event);
    EXPECT_EQ(events, expected) << "cut at " << cut;
  }
}

TEST(JsonLinesTest, EachMessageIsOneLineAndKeepsItsText) {
  EXPECT_EQ(*split_json_array(" [ {\"a\": 1,\n \"b\":[1,2]}, 123456789012345678901234567890,"
                              "\"x,]\\\"\" ] "),
            (std::vector<std::string>{"{\"a\": 1, \"b\":[1,2]}", "123456789012345678901234567890",
                                      "\"x,]\\\"\""}));
  EXPECT_TRUE(split_json_array("[]")->empty());
  EXPECT_FALSE(split_json_array("{}").has_value());
  EXPECT_FALSE(split_json_array("[1").has_value());
}

TEST(AppendInputTest, EachLineOfTextIsAnAppendWithItsNewline) {
  AppendInput input(false, 0);
  EXPECT_EQ(input.feed("one\ntw"), (Batches{{"one\n", 1}}));
  EXPECT_EQ(input.feed("o\n\n"), (Batches{{"two\n", 1}, {"\n", 1}}));
  EXPECT_EQ(input.feed("end"), Batches{});
  EXPECT_EQ(input.finish(), (Batches{{"end", 1}}));
}

TEST(AppendInputTest, LinesOfJsonTravelTogether) {
  AppendInput input(true, 0);
  EXPECT_EQ(input.feed("{\"a\":1}\n\n[2]\r\n3"), (Batches{{"[{\"a\":1},[2]]", 2}}));
  EXPECT_EQ(input.finish(), (Batches{{"[3]", 1}}));
  EXPECT_TRUE(input.error().has_value());
}

TEST(AppendInputTest, ABatchHasAtMostSoManyLines) {
  AppendInput input(true, 2);
  EXPECT_EQ(input.feed("1\n2\n3\n"), (Batches{{"[1,2]", 2}, {"[3]", 1}}));
}

TEST(AppendInputTest, ALineThatIsNoJsonIsNamedAndNothingAfterItIsSent) {
  AppendInput input(true, 0);
  EXPECT_EQ(input.feed("1\n{oops\n3\n"), (Batches{{"[1]", 1}}));
  ASSERT_FALSE(input.error().has_value());
  EXPECT_TRUE(input.error().error().context.starts_with("line 2 is not JSON"));
}

TEST(AppendInputTest, ALineIsWholeHoweverItsInputIsCut) {
  const std::string text = "one\r\n\ntwo and more\nthe end";
  for (std::size_t piece = 1; piece <= text.size(); ++piece) {
    AppendInput input(false, 0);
    Batches all;
    for (std::size_t at = 0; at < text.size(); at += piece) {
      for (auto& one : input.feed(std::string_view(text).substr(at, piece))) all.push_back(one);
    }
    for (auto& one : input.finish()) all.push_back(one);
    EXPECT_EQ(all, (Batches{{"one\r\n", 1}, {"\n", 1}, {"two and more\n", 1}, {"the end", 1}}))
        << "in pieces of " << piece;
  }
}

TEST(StreamClientTest, OnlyWhatWasNotDoneMayBeTriedElsewhere) {
  const auto says = [](unsigned status, const char* header = "", std::string body = {}) {
    adapters::HttpAnswer answer;
    answer.status = status;
    if (*header != '\0') answer.fields.add("Stream-Outcome", header);
    answer.body = std::move(body);
    return is_undone(answer);
  };
  EXPECT_TRUE(says(503));
  EXPECT_TRUE(says(429));
  EXPECT_FALSE(says(503, "unknown"));
  EXPECT_FALSE(says(503, "", R"({"error":"unknown","message":"no answer"})"));
  EXPECT_FALSE(says(500));
  EXPECT_FALSE(says(502));
}

TEST(ArgumentSecretsTest, PasswordsInUrlsAreFound) {
  const auto found = [](std::string_view word) {
    std::string text;
    for (const TextRange one : passwords_in(word)) {
      text += std::string(word.substr(one.at, one.size)) + ";";
    }
    return text;
  };
  EXPECT_EQ(found("postgres://u:a@b@h/d"), "a@b;");
  EXPECT_EQ(found("--wal=postgres://u:a@h/d?password=b&x=1&sslpassword=c"), "a;b;c;");
  EXPECT_EQ(found("postgres://h/d?oauth_client_secret=a&scram_client_key=b=&scram_server_key=c"),
            "a;b=;c;");
  EXPECT_EQ(found("postgres://u:a?b@h/d"), "a?b;");
  EXPECT_EQ(found("postgres://u:a?password=b@h/d"), "a?password=b@h/d;");
  EXPECT_EQ(found("postgres://u:a/b@h/d"), "a/b;");
  EXPECT_EQ(found("http://u:a@b/c@h"), "a@b/c;");
  EXPECT_EQ(found("postgres://u@h:5432/d"), "");
  EXPECT_EQ(found("http://127.0.0.1:80/a:b@c"), "");
  EXPECT_EQ(found("one:two@three"), "");
}

TEST(ArgumentSecretsTest, SecretsAreCrossedOutAndNothingElse) {
  std::vector<std::string> words{
      "clouduler",           "join",         "--token", "T1", "--token=T2", "--meta-url",
      "postgres://u:pw@h/d", "--token-file", "f"};
  std::vector<char*> given;
  for (std::string& word : words) given.push_back(word.data());
  cross_out_secrets(static_cast<int>(given.size()), given.data());
  EXPECT_EQ(words,
            (std::vector<std::string>{"clouduler", "join", "--token", "**", "--token=**",
                                      "--meta-url", "postgres://u:**@h/d", "--token-file", "f"}));
}

TEST(StreamClientTest, NamesAreEscapedInTargets) {
  EXPECT_EQ(stream_target("/orders/eu"), "/v1/stream/orders/eu");
  EXPECT_EQ(stream_target("a b?c#\xc3\xa4"), "/v1/stream/a%20b%3Fc%23%C3%A4");
  EXPECT_EQ(escaped("a/b&c"), "a%2Fb%26c");
}

TEST(AdminTableTest, ObjectsAreLinesAndListsAreTables) {
  EXPECT_EQ(admin_table({{"id", "x"}, {"wal", {{"bytes", 12}}}, {"ready", true}}),
            "id         x\nwal.bytes  12\nready      yes\n");
  const auto nodes = nlohmann::ordered_json::parse(
      R"({"nodes":[{"id":1,"address":"http://a"},{"id":20,"address":null}]})");
  EXPECT_EQ(admin_table(nodes), "id  address\n1   http://a\n20  -\n");
  const auto damage = nlohmann::ordered_json::parse(
      R"({"damage":["object data/1: it is missing","stream a: lost"],"x":[]})");
  EXPECT_EQ(admin_table(damage),
            "x  -\ndamage\n  object data/1: it is missing\n  stream a: lost\n");
}

}  // namespace
}  // namespace app
