#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "base/core/ids.h"
#include "base/core/shared.h"
#include "base/core/time.h"

// The state and the commands of notifications. Stored: fields are only ever appended, and the
// numbers of enumerators stay. See docs/internals/notifications.md.

namespace container {

// These limits are part of what apply decides. They keep the state below about 6 MiB.
constexpr std::size_t kMaxWebhooks = 8;
constexpr std::size_t kMaxEncryptedUrlBytes = 4096;
constexpr std::size_t kMaxQueuedNotifications = 20;  // For each webhook.
constexpr std::size_t kMaxChangesInNotification = 30;
constexpr std::size_t kMaxOpenProblems = 1000;
constexpr std::size_t kMaxProblemNameBytes = 200;  // Of a kind and of a subject.
constexpr std::size_t kMaxProblemTextBytes = 350;  // Of a text, a remedy and a delivery's failure.

enum class WebhookFormat : std::uint8_t { json, slack, discord, ntfy };

struct ProblemChange {
  enum class Kind : std::uint8_t {
    began,
    worsened,
    ongoing,  // It began before the webhook was added.
    ended,
  };
  Kind kind = Kind::began;
  cluster::Problem problem;
  bool operator==(const ProblemChange&) const = default;
};

struct Notification {
  core::Index index{};  // Of the entry that queued it.
  core::WallMs at_ms = 0;
  std::vector<ProblemChange> changes = {};
  std::uint64_t omitted = 0;  // Changes beyond kMaxChangesInNotification.
  std::uint64_t dropped = 0;  // Messages directly before this one that were never delivered.
  bool operator==(const Notification&) const = default;
};

struct WebhookSettings {
  WebhookFormat format = WebhookFormat::json;
  std::string encrypted_url;
  cluster::Severity min_severity = cluster::Severity::unknown;
  bool operator==(const WebhookSettings&) const = default;
};

struct WebhookRow {
  WebhookSettings settings;
  core::Index version{};                                // The entry that set the settings.
  std::vector<core::Shared<Notification>> outbox = {};  // Oldest first.
  std::string failure = {};                             // Empty unless deliveries keep failing.
  bool operator==(const WebhookRow&) const = default;
};

struct HeartbeatRow {
  std::string encrypted_url;  // Empty: there is no heartbeat.
  std::uint64_t interval_ms = 0;
  core::Index version{};
  std::string failure = {};
  bool operator==(const HeartbeatRow&) const = default;
};

struct Notifications {
  std::map<std::string, WebhookRow> webhooks;
  HeartbeatRow heartbeat;
  /// The problems that were announced and have not ended, by ID, with their highest severity.
  std::map<std::string, core::Shared<cluster::Problem>> open;
  core::Index recorded{};  // The last RecordProblems that applied.
  bool operator==(const Notifications&) const = default;
};

/// Adds or replaces a webhook, and queues a message with the open problems for it.
/// invalid: a field is out of bounds, or there are too many webhooks.
struct SetWebhook {
  std::string name;
  WebhookSettings settings;
  core::WallMs at_ms = 0;
  bool operator==(const SetWebhook&) const = default;
};

struct RemoveWebhook {
  std::string name;
  core::WallMs at_ms = 0;
  bool operator==(const RemoveWebhook&) const = default;
};

/// An empty URL with the interval 0 turns the heartbeat off.
struct SetHeartbeat {
  std::string encrypted_url;
  std::uint64_t interval_ms = 0;
  core::WallMs at_ms = 0;
  bool operator==(const SetHeartbeat&) const = default;
};

/// Changes the open problems, and queues one message for each webhook that wants any of the
/// changes. changed_since: `seen` is not Notifications::recorded.
struct RecordProblems {
  core::Index lead{};
  core::Index seen{};
  cluster::Problems present = {};  // They are new, or more severe than before.
  std::vector<std::string> ended = {};
  core::WallMs at_ms = 0;
  bool operator==(const RecordProblems&) const = default;
};

/// The result of a delivery. changed_since: the receiver's `version` is outdated.
struct ReportDelivery {
  std::string webhook;  // Empty: the heartbeat.
  core::Index version{};
  /// Not 0: the message leaves the outbox. With a `failure` it is dropped, which needs a later
  /// message that can report the loss.
  core::Index finished{};
  std::string failure = {};
  bool operator==(const ReportDelivery&) const = default;
};

}  // namespace container
