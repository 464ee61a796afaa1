#include "containers/service/modules/notifications/notifications_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/health/bounded_line.h"
#include "containers/service/modules/notifications/webhook_formats.h"

namespace drivers {

using ports::Task;

namespace {

constexpr core::Time kNotificationTick = std::chrono::seconds(1);
/// A receiver's restart should not become a problem.
constexpr core::Time kReceiverFailureHold = std::chrono::seconds(30);
constexpr core::Time kMaxReceiverRetryAfter = std::chrono::minutes(15);

/// How long a message that gets this status may block later ones. None: without a limit.
std::optional<core::Time> refusal_limit(int status) {
  if (status == 0 || status == 429) return std::nullopt;
  // Other statuses usually mean that the receiver is down, and would refuse later messages too.
  const bool is_about_message = status == 400 || status == 413 || status == 422;
  return is_about_message ? std::chrono::minutes(1) : std::chrono::minutes(60);
}

}  // namespace

std::string place_of_webhook(const std::string& name) {
  return container::place_of("", "/webhook/" + name);
}

NotificationsModule::NotificationsModule(ModuleContext context, ports::WebhookClient& client,
                                         const cluster::Problems& problems)
    : context_(std::move(context)), client_(client), problems_(problems), due_(context_.logic) {}

Task<void> NotificationsModule::run() {
  // Each webhook and the heartbeat can occupy one loop, so none waits for another.
  return ports::both_of(watch_problems(), run_senders(container::kMaxWebhooks + 1));
}

bool NotificationsModule::is_leading() const {
  const ContainerStatus status = context_.service.status();
  return status.is_leader && status.has_quorum;
}

Task<void> NotificationsModule::watch_problems() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kNotificationTick);
    const container::StatePtr view = context_.service.view();
    if (!view->cluster.supports(container::feature::kNotifications)) continue;
    const ContainerStatus status = context_.service.status();
    if (!status.has_quorum) continue;
    watch_.observe(view->notifications, problems_, context_.timers.now());
    if (!status.is_leader || view->lead.life.node != status.self) continue;
    auto plan = watch_.plan(view->notifications);
    if (!plan) continue;
    plan->lead = view->lead.index;
    plan->at_ms = context_.timers.wall_now();
    const container::Command command = std::move(*plan);
    (void)co_await context_.service.propose(command);
    due_.notify_all();
  }
}

Task<void> NotificationsModule::run_senders(std::size_t count) {
  if (count == 0) return wake_senders();
  return ports::both_of(keep_sending(), run_senders(count - 1));
}

Task<void> NotificationsModule::wake_senders() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kNotificationTick);
    if (find_due_sender()) due_.notify_all();
  }
}

std::optional<std::string> NotificationsModule::find_due_sender() {
  const container::StatePtr view = context_.service.view();
  const container::Notifications& state = view->notifications;
  std::map<std::string, core::Index> busy;
  if (!state.heartbeat.encrypted_url.empty()) busy[""] = state.heartbeat.version;
  for (const auto& [name, row] : state.webhooks) {
    if (!row.outbox.empty()) busy[name] = row.version;
  }
  if (!busy.empty() && !context_.service.status().is_leader) busy.clear();
  std::erase_if(senders_, [&busy](const auto& entry) {
    const auto found = busy.find(entry.first);
    const bool is_current = found != busy.end() && found->second == entry.second.version;
    return !is_current && !entry.second.is_running;
  });
  for (const auto& [name, version] : busy) {
    const Sender& sender = senders_.try_emplace(name, Sender{.version = version}).first->second;
    if (!sender.is_running && sender.due <= context_.timers.now() && is_leading()) return name;
  }
  return std::nullopt;
}

Task<void> NotificationsModule::keep_sending() {
  for (;;) {
    const std::optional<std::string> name = find_due_sender();
    if (!name) {
      co_await due_.wait();
      continue;
    }
    Sender& sender = senders_.at(*name);
    sender.is_running = true;
    Task<void> work = name->empty() ? send_heartbeat(sender) : deliver(*name, sender);
    co_await std::move(work);
    sender.is_running = false;
  }
}

Task<NotificationsModule::Attempt> NotificationsModule::attempt(std::string name,
                                                                ports::WebhookRequest request) {
  Attempt result;
  auto url = context_.secrets.open(place_of_webhook(name), request.url);
  if (!url) {
    result.failure = "the URL cannot be decrypted";
    co_return result;
  }
  request.url = std::move(*url);
  const auto response = co_await client_.send(std::move(request));
  if (response) result.response = *response;
  if (!response) {
    result.failure =
        container::bounded_line(response.error().context, container::kMaxProblemTextBytes);
  } else if (response->status / 100 != 2) {
    result.failure = fmt::format("HTTP status {}", response->status);
  }
  co_return result;
}

bool NotificationsModule::note_attempt(const std::string& name, Sender& sender,
                                       const Attempt& result) {
  const core::Time now = context_.timers.now();
  if (result.failure.empty()) {
    sender.failing_since.reset();
    sender.backoff.reset();
    return false;
  }
  if (!sender.failing_since) {
    sender.failing_since = now;
    context_.log_warning(fmt::format("a request to {} failed: {}; retrying",
                                     name.empty() ? "the heartbeat URL" : "webhook " + name,
                                     result.failure));
  }
  sender.due = now + std::max(sender.backoff.next(context_.random),
                              std::min(result.response.retry_after, kMaxReceiverRetryAfter));
  return now + result.response.retry_after - *sender.failing_since >= kReceiverFailureHold;
}

Task<void> NotificationsModule::deliver(std::string name, Sender& sender) {
  const container::StatePtr view = context_.service.view();
  const container::WebhookRow& row = view->notifications.webhooks.at(name);
  const container::Notification& message = *row.outbox.at(0);
  container::ReportDelivery report{.webhook = name, .version = row.version};
  if (sender.accepted != message.index) {
    ports::WebhookRequest request = webhook_request(row.settings.encrypted_url, row.settings.format,
                                                    notification_message(view->cluster, message));
    const Attempt result = co_await attempt(name, std::move(request));
    const bool is_lasting = note_attempt(name, sender, result);
    const core::Time now = context_.timers.now();
    report.failure = result.failure;
    const auto limit = refusal_limit(result.response.status);
    if (result.failure.empty()) {
      sender.accepted = message.index;
    } else if (!limit || sender.refused != message.index) {
      sender.refused = limit ? message.index : core::Index{};
      sender.refused_at = now;
    } else if (now - sender.refused_at >= *limit && row.outbox.size() > 1) {
      report.finished = message.index;
      context_.log_warning(fmt::format("dropping a message that webhook {} keeps refusing: {}",
                                       name, result.failure));
    }
    const bool is_news = report.finished != core::Index{} || result.failure.empty() ||
                         (is_lasting && result.failure != row.failure);
    if (!is_news) co_return;
  }
  if (sender.accepted == message.index) report.finished = message.index;
  const container::Command command = std::move(report);
  const auto outcome = co_await context_.service.propose(command);
  if (!outcome) sender.due = std::max(sender.due, context_.timers.now() + kNotificationTick);
}

Task<void> NotificationsModule::send_heartbeat(Sender& sender) {
  const container::HeartbeatRow row = context_.service.view()->notifications.heartbeat;
  const core::Time next = context_.timers.now() + std::chrono::milliseconds(row.interval_ms);
  ports::WebhookRequest request{.url = row.encrypted_url};
  const Attempt result = co_await attempt("", std::move(request));
  const bool is_lasting = note_attempt("", sender, result);
  if (result.failure.empty() || (next < sender.due && result.response.status != 429)) {
    sender.due = next - kNotificationTick / 2;  // The nearest tick, so that no delay adds up.
  }
  if (result.failure == row.failure || (!result.failure.empty() && !is_lasting)) co_return;
  const container::Command command =
      container::ReportDelivery{.webhook = "", .version = row.version, .failure = result.failure};
  (void)co_await context_.service.propose(command);
}

Task<core::Result<api::WebhookTest>> NotificationsModule::test(std::string name) {
  const container::StatePtr view = context_.service.view();
  const auto found = view->notifications.webhooks.find(name);
  if (found == view->notifications.webhooks.end()) {
    co_return core::fail(core::Errc::not_found, fmt::format("webhook {:.80} does not exist", name));
  }
  const container::WebhookSettings& settings = found->second.settings;
  const container::NodeRow* self = find_node(*view, context_.service.status().self);
  // A random ID, so that a receiver does not discard a second test as a duplicate.
  const container::Notification empty{.index = core::Index{context_.random.next()},
                                      .at_ms = context_.timers.wall_now()};
  api::WebhookTest sent{.node = self == nullptr ? "" : self->name,
                        .message = notification_message(view->cluster, empty)};
  ports::WebhookRequest request =
      webhook_request(settings.encrypted_url, settings.format, sent.message);
  const Attempt result = co_await attempt(name, std::move(request));
  if (result.failure.empty()) co_return sent;
  co_return core::fail(
      core::Errc::conflict,
      fmt::format("the request from node {} to webhook {} failed: {}", sent.node, name,
                  result.failure),
      "check the receiver, or correct the URL and the format with `clouduler notify add`");
}

}  // namespace drivers
