#include "containers/service/modules/notifications/webhook_formats.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/json/message_codec.h"
#include "base/drivers/problem_report.h"
#include "containers/model/health/bounded_line.h"

namespace drivers {
namespace {

// These leave room for the last lines. Slack splits a text above 4,000 characters, Discord refuses
// one above 2,000, and ntfy turns one above 4,096 bytes into an attachment.
constexpr std::size_t kMaxSlackBytes = 3800;
constexpr std::size_t kMaxDiscordBytes = 1800;
constexpr std::size_t kMaxNtfyBytes = 3800;
constexpr int kDiscordSuppressEmbeds = 4;

std::string slack_escaped(const std::string& text) {
  std::string escaped;
  for (const char c : text) {
    escaped += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  }
  return escaped;
}

std::string notification_title(const std::string& cluster, const container::Notification& message) {
  if (message.changes.empty()) return fmt::format("Cluster {}: test notification", cluster);
  const container::ProblemChange& first = message.changes[0];
  const std::size_t others = message.changes.size() + message.omitted - 1;
  return fmt::format("Cluster {}: {}{}{}", cluster,
                     first.kind == container::ProblemChange::Kind::ended ? "resolved " : "",
                     first.problem.id(), others == 0 ? "" : fmt::format(" and {} more", others));
}

/// Appends as many problems to `text` as fit.
std::string notification_text(std::string text, const api::Notification& message,
                              std::size_t max_bytes, bool is_for_slack = false) {
  std::size_t left = message.problems.size() + message.omitted;
  std::string remedy;
  for (const api::ProblemChange& one : message.problems) {
    const bool has_ended = one.change == "ended";
    std::string lines = fmt::format("[{}] {}\n", has_ended ? "resolved" : one.problem.severity.text,
                                    one.problem.text);
    if (!has_ended && !one.problem.remedy.empty() && one.problem.remedy != remedy) {
      remedy = one.problem.remedy;
      lines += fmt::format("  Remedy: {}\n", remedy);
    }
    if (is_for_slack) lines = slack_escaped(lines);
    if (text.size() + lines.size() > max_bytes) break;
    text += lines;
    left -= 1;
  }
  if (message.test) text += "This webhook works.\n";
  if (left > 0) text += fmt::format("{} more; see `clouduler status --all`.\n", left);
  if (message.dropped > 0) {
    text += fmt::format("Earlier messages that could not be delivered: {}.\n", message.dropped);
  }
  return text;
}

const char* ntfy_priority(const api::Notification& message) {
  const bool is_critical = std::ranges::any_of(message.problems, [](const api::ProblemChange& one) {
    return one.problem.severity == "critical" && one.change != "ended";
  });
  return is_critical ? "high" : "default";
}

}  // namespace

api::Notification notification_message(const container::Founding& cluster,
                                       const container::Notification& notification) {
  const std::string name = container::bounded_line(cluster.label, container::kMaxProblemNameBytes);
  api::Notification message{
      .id = fmt::format("{}-{}", core::text_of(cluster.identity), core::raw(notification.index)),
      .cluster = name,
      .at = time_text(notification.at_ms),
      .test = notification.changes.empty(),
      .title = notification_title(name, notification),
      .problems = {},
      .omitted = notification.omitted,
      .dropped = notification.dropped};
  for (const container::ProblemChange& change : notification.changes) {
    const auto& kinds = decltype(api::ProblemChange::change)::kValues;
    message.problems.push_back({.change = kinds.at(static_cast<std::size_t>(change.kind)),
                                .problem = problem_message(change.problem)});
  }
  return message;
}

ports::WebhookRequest webhook_request(std::string url, container::WebhookFormat format,
                                      const api::Notification& message) {
  using Json = nlohmann::ordered_json;
  Json body;
  switch (format) {
    case container::WebhookFormat::json: body = core::json_of(message); break;
    case container::WebhookFormat::slack:
      body = {{"text", notification_text(slack_escaped(message.title) + "\n", message,
                                         kMaxSlackBytes, true)},
              {"mrkdwn", false},
              {"unfurl_links", false},
              {"unfurl_media", false}};
      break;
    case container::WebhookFormat::discord: {
      // Discord has no plain text, but it renders nothing inside a code block.
      std::string text = notification_text(message.title + "\n", message, kMaxDiscordBytes);
      std::ranges::replace(text, '`', '\'');
      body = {{"content", "```\n" + text + "```"},
              {"allowed_mentions", {{"parse", Json::array()}}},
              {"flags", kDiscordSuppressEmbeds}};
      break;
    }
    case container::WebhookFormat::ntfy:
      // ntfy decodes RFC 2047 words in a header, so the subjects stay in the body.
      return {.url = std::move(url),
              .headers = {{"Content-Type", "text/plain; charset=utf-8"},
                          {"X-Title", "Cluster " + message.cluster},
                          {"X-Priority", ntfy_priority(message)}},
              .body = notification_text("", message, kMaxNtfyBytes)};
  }
  return {.url = std::move(url),
          .headers = {{"Content-Type", "application/json"}},
          .body = body.dump(-1, ' ', false, Json::error_handler_t::replace)};
}

}  // namespace drivers
