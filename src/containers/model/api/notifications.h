#pragma once

#include <cstdint>
#include <optional>

#include "base/http/status_messages.h"
#include "containers/model/api/common.h"

// Webhooks and the heartbeat. No response has a URL.

namespace api {

/// In the order of container::WebhookFormat.
struct WebhookFormat : OneOf<"json", "slack", "discord", "ntfy"> {
  using OneOf::OneOf;
};

/// In the order of cluster::Severity.
struct MinSeverity : OneOf<"notice", "unknown", "warning", "critical"> {
  using OneOf::OneOf;
};

struct NewWebhook {
  std::string url;
  std::optional<WebhookFormat> format;
  std::optional<MinSeverity> min_severity;
};

struct Webhook {
  std::string name;
  WebhookFormat format;
  MinSeverity min_severity;
  std::uint64_t queued;
  Nullable<std::string> failure;
};

struct NewHeartbeat {
  std::string url;
  std::optional<std::string> interval;
};

struct Heartbeat {
  std::string interval;
  Nullable<std::string> failure;
};

struct NotificationSettings {
  std::vector<Webhook> webhooks;
  Nullable<Heartbeat> heartbeat;
};

struct ProblemChange {
  OneOf<"began", "worsened", "ongoing", "ended"> change;  // In the order of the stored kinds.
  Inline<http::Problem> problem;
};

/// The body of a webhook request in the format `json`.
struct Notification {
  std::string id;  // The same in each attempt to deliver the message.
  std::string cluster;
  Nullable<std::string> at;
  bool test;
  std::string title;
  std::vector<ProblemChange> problems;
  std::uint64_t omitted;
  std::uint64_t dropped;
};

struct WebhookTest {
  std::string node;  // The sender.
  Notification message;
};

}  // namespace api
