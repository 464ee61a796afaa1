#include "containers/service/modules/notifications/webhook_formats.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace drivers::webhook_formats_test {
namespace {

using container::WebhookFormat;
using testing::HasSubstr;

ports::WebhookRequest request_for(WebhookFormat format, const std::string& text,
                                  std::size_t count = 1) {
  const cluster::Problem problem{
      "kind", text.substr(0, 200), cluster::Severity::critical, text, text, 1000};
  container::Notification notification{.index = core::Index{9}, .at_ms = 2000, .dropped = 2};
  notification.changes.assign(count, {container::ProblemChange::Kind::began, problem});
  return webhook_request("url", format, notification_message({{1, 2}, "prod"}, notification));
}

nlohmann::json body_for(WebhookFormat format, const std::string& text, std::size_t count = 1) {
  return nlohmann::json::parse(request_for(format, text, count).body);
}

TEST(WebhookFormatsTest, TheJsonMessageKeepsItsFields) {
  EXPECT_EQ(request_for(WebhookFormat::json, "x").body,
            R"({"id":"00000000000000010000000000000002-9","cluster":"prod",)"
            R"("at":"1970-01-01T00:00:02.000Z","test":false,"title":"Cluster prod: kind:x",)"
            R"("problems":[{"change":"began","id":"kind:x","kind":"kind","severity":"critical",)"
            R"("subject":"x","since":"1970-01-01T00:00:01.000Z","text":"x","remedy":"x"}],)"
            R"("omitted":0,"dropped":2})");
}

TEST(WebhookFormatsTest, AProblemsTextStaysText) {
  const std::string text = "<!channel> @everyone ``` *a* & [b](c) =?utf-8?q?d?=";
  const auto slack = body_for(WebhookFormat::slack, text);
  EXPECT_EQ(slack["mrkdwn"], false);
  EXPECT_EQ(slack["text"].get<std::string>().find_first_of("<>"), std::string::npos);
  const auto discord = body_for(WebhookFormat::discord, text);
  EXPECT_EQ(discord["allowed_mentions"].dump(), R"({"parse":[]})");
  EXPECT_THAT(discord["content"].get<std::string>(), testing::MatchesRegex("```\n[^`]*```"));
  const auto ntfy = request_for(WebhookFormat::ntfy, text);
  EXPECT_THAT(ntfy.body, HasSubstr(text));
  EXPECT_EQ(ntfy.headers, request_for(WebhookFormat::ntfy, "plain").headers);
}

TEST(WebhookFormatsTest, ALongMessageFitsItsReceiverAndCountsTheRest) {
  const std::string text(container::kMaxProblemTextBytes, '&');
  const std::size_t count = container::kMaxChangesInNotification;
  const std::pair<std::string, std::size_t> limits[] = {
      {body_for(WebhookFormat::slack, text, count)["text"], 4000},
      {body_for(WebhookFormat::discord, text, count)["content"], 2000},
      {request_for(WebhookFormat::ntfy, text, count).body, 4096}};
  for (const auto& [sent, limit] : limits) {
    EXPECT_LE(sent.size(), limit);
    EXPECT_THAT(sent, HasSubstr(" more; see "));
    EXPECT_THAT(sent, HasSubstr("could not be delivered: 2"));
  }
}

}  // namespace
}  // namespace drivers::webhook_formats_test
