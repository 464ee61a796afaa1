#include <algorithm>
#include <tuple>
#include <utility>

#include "containers/model/apply/apply_areas.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/state/events.h"
#include "containers/model/state/names.h"

namespace container {
namespace {

bool is_storable_problem(const cluster::Problem& problem) {
  return !problem.kind.empty() && problem.severity <= cluster::Severity::critical &&
         std::max(problem.kind.size(), problem.subject.size()) <= kMaxProblemNameBytes &&
         std::max(problem.text.size(), problem.remedy.size()) <= kMaxProblemTextBytes;
}

/// The outbox must have at least two messages.
void drop_oldest_notification(WebhookRow& row) {
  Notification second = *row.outbox[1];
  second.dropped += row.outbox[0]->dropped + 1;
  row.outbox[1] = std::move(second);
  row.outbox.erase(row.outbox.begin());
}

void queue_notification(const std::string& name, WebhookRow& row, Notification message) {
  std::erase_if(message.changes, [&](const ProblemChange& change) {
    const cluster::Problem& problem = change.problem;
    // A webhook would receive the report of its own failure only after that has ended.
    const bool is_own = problem.kind == problem::kWebhookFailing.name && problem.subject == name;
    return is_own || problem.severity < row.settings.min_severity;
  });
  if (message.changes.empty()) return;
  // A cause must not be cut off by its many consequences.
  std::ranges::stable_sort(message.changes, {}, [](const ProblemChange& change) {
    return std::tuple(change.kind == ProblemChange::Kind::ended, change.problem.is_consequence,
                      -static_cast<int>(change.problem.severity));
  });
  if (message.changes.size() > kMaxChangesInNotification) {
    message.omitted = message.changes.size() - kMaxChangesInNotification;
    message.changes.resize(kMaxChangesInNotification);
  }
  row.outbox.emplace_back(std::move(message));
  if (row.outbox.size() > kMaxQueuedNotifications) drop_oldest_notification(row);
}

}  // namespace

cmdlog::Outcome apply_one(State& state, const SetWebhook& command) {
  auto& webhooks = state.notifications.webhooks;
  const WebhookSettings& settings = command.settings;
  const bool has_room = webhooks.contains(command.name) || webhooks.size() < kMaxWebhooks;
  if (!state.cluster.supports(feature::kNotifications) || !has_room ||
      !is_stack_name(command.name) || settings.encrypted_url.empty() ||
      settings.encrypted_url.size() > kMaxEncryptedUrlBytes ||
      settings.format > WebhookFormat::ntfy ||
      settings.min_severity > cluster::Severity::critical) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  WebhookRow& row = webhooks[command.name];
  if (row.settings == settings) return {.verdict = cmdlog::Verdict::redundant};
  row.settings = settings;
  row.version = next(state.applied);
  row.failure.clear();
  Notification summary{.index = row.version, .at_ms = command.at_ms};
  for (const auto& [id, problem] : state.notifications.open) {
    summary.changes.push_back({ProblemChange::Kind::ongoing, *problem});
  }
  queue_notification(command.name, row, std::move(summary));
  note(state, command.at_ms, "webhook-changed", command.name, "set");
  return {};
}

cmdlog::Outcome apply_one(State& state, const RemoveWebhook& command) {
  if (state.notifications.webhooks.erase(command.name) == 0) {
    return {.verdict = cmdlog::Verdict::not_found};
  }
  note(state, command.at_ms, "webhook-changed", command.name, "removed");
  return {};
}

cmdlog::Outcome apply_one(State& state, const SetHeartbeat& command) {
  const bool is_off = command.encrypted_url.empty();
  if (!state.cluster.supports(feature::kNotifications) || is_off != (command.interval_ms == 0) ||
      command.encrypted_url.size() > kMaxEncryptedUrlBytes) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  HeartbeatRow& row = state.notifications.heartbeat;
  if (row.encrypted_url == command.encrypted_url && row.interval_ms == command.interval_ms) {
    return {.verdict = cmdlog::Verdict::redundant};
  }
  row = {command.encrypted_url, command.interval_ms, next(state.applied)};
  note(state, command.at_ms, "heartbeat-changed", is_off ? "turned off" : "set");
  return {};
}

cmdlog::Outcome apply_one(State& state, const RecordProblems& command) {
  Notifications& all = state.notifications;
  if (!state.cluster.supports(feature::kNotifications) ||
      !std::ranges::all_of(command.present, is_storable_problem)) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  if (command.seen != all.recorded) return {.verdict = cmdlog::Verdict::changed_since};
  auto open = all.open;
  Notification message{.index = next(state.applied), .at_ms = command.at_ms};
  for (const std::string& id : command.ended) {
    const auto ended = open.extract(id);
    if (ended) message.changes.push_back({ProblemChange::Kind::ended, *ended.mapped()});
  }
  for (cluster::Problem problem : command.present) {
    core::Shared<cluster::Problem>& known = open[problem.id()];
    if (known && known->severity >= problem.severity) continue;
    if (known) problem.since_ms = known->since_ms;
    message.changes.push_back(
        {known ? ProblemChange::Kind::worsened : ProblemChange::Kind::began, problem});
    known = std::move(problem);
  }
  if (open.size() > kMaxOpenProblems) return {.verdict = cmdlog::Verdict::invalid};
  if (message.changes.empty()) return {.verdict = cmdlog::Verdict::redundant};
  all.open = std::move(open);
  all.recorded = message.index;
  for (auto& [name, row] : all.webhooks) queue_notification(name, row, message);
  return {};
}

cmdlog::Outcome apply_one(State& state, const ReportDelivery& command) {
  if (command.failure.size() > kMaxProblemTextBytes) return {.verdict = cmdlog::Verdict::invalid};
  if (command.webhook.empty()) {
    HeartbeatRow& row = state.notifications.heartbeat;
    if (row.encrypted_url.empty()) return {.verdict = cmdlog::Verdict::not_found};
    if (row.version != command.version) return {.verdict = cmdlog::Verdict::changed_since};
    if (row.failure == command.failure) return {.verdict = cmdlog::Verdict::redundant};
    row.failure = command.failure;
    return {};
  }
  const auto found = state.notifications.webhooks.find(command.webhook);
  if (found == state.notifications.webhooks.end()) return {.verdict = cmdlog::Verdict::not_found};
  WebhookRow& row = found->second;
  if (row.version != command.version) return {.verdict = cmdlog::Verdict::changed_since};
  // Only the delivery of a queued message can end a failure, so a failure needs such a message.
  if (row.outbox.empty()) return {.verdict = cmdlog::Verdict::redundant};
  if (row.outbox[0]->index != command.finished) {
    if (row.failure == command.failure) return {.verdict = cmdlog::Verdict::redundant};
  } else if (command.failure.empty()) {
    row.outbox.erase(row.outbox.begin());
  } else if (row.outbox.size() > 1) {
    drop_oldest_notification(row);
  } else {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  row.failure = command.failure;
  return {};
}

}  // namespace container
