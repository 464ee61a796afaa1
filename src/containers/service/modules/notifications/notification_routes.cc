#include "containers/service/modules/notifications/notification_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"
#include "containers/model/state/names.h"
#include "containers/service/modules/notifications/notifications_module.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxWebhookUrlBytes = 2048;
constexpr std::uint64_t kMinHeartbeatMs = 1000;
constexpr std::uint64_t kMaxHeartbeatMs = std::uint64_t{24} * 3600 * 1000;

core::Result<std::string> encrypt_webhook_url(const ApiCall& call, const std::string& name,
                                              const std::string& url) {
  const core::UrlParts parts = core::split_url(url);
  const bool is_ascii = std::ranges::all_of(url, [](char c) { return c > ' ' && c < '\x7F'; });
  const core::AddressParts address = core::split_address(parts.address);
  const bool has_valid_port = core::parse_number<std::uint16_t>(address.port.value_or("80")) > 0;
  if ((parts.scheme != "http" && parts.scheme != "https") || !is_ascii || address.host.empty() ||
      !has_valid_port || url.size() > kMaxWebhookUrlBytes) {
    return core::fail(
        core::Errc::invalid,
        fmt::format(
            "invalid URL: it must begin with http:// or https://, a host and an optional port, "
            "and have at most {} ASCII characters without spaces",
            kMaxWebhookUrlBytes));
  }
  return call.options.secrets.seal(place_of_webhook(name), url);
}

template <class Enum, class Choice>
Enum enum_of_choice(const std::optional<Choice>& choice, Enum fallback) {
  if (!choice) return fallback;
  return static_cast<Enum>(std::ranges::find(Choice::kValues, choice->text) -
                           Choice::kValues.begin());
}

core::Nullable<std::string> delivery_failure(const std::string& failure) {
  if (failure.empty()) return std::nullopt;
  return failure;
}

NotificationsTask change_notifications(const ApiCall& call, container::Command command) {
  CO_TRY_VOID(call.service.view()->cluster.require(container::feature::kNotifications));
  const std::string subject = fmt::format("webhook {:.80}", call.name);
  CO_TRY_VOID(co_await call.propose(std::move(command), subject));
  co_return notification_settings(*call.service.view());
}

}  // namespace

api::NotificationSettings notification_settings(const container::State& state) {
  api::NotificationSettings all{.webhooks = {}, .heartbeat = std::nullopt};
  for (const auto& [name, row] : state.notifications.webhooks) {
    all.webhooks.push_back(
        {.name = name,
         .format = api::WebhookFormat::kValues.at(static_cast<std::size_t>(row.settings.format)),
         .min_severity = name_of(row.settings.min_severity),
         .queued = row.outbox.size(),
         .failure = delivery_failure(row.failure)});
  }
  const container::HeartbeatRow& heartbeat = state.notifications.heartbeat;
  if (!heartbeat.encrypted_url.empty()) {
    all.heartbeat = api::Heartbeat{.interval = core::duration_text(heartbeat.interval_ms),
                                   .failure = delivery_failure(heartbeat.failure)};
  }
  return all;
}

NotificationsTask set_webhook(ApiCall& call, api::NewWebhook request) {
  // The error does not quote the name, which may be a URL in the wrong place.
  if (!container::is_stack_name(call.name)) {
    co_return core::fail(core::Errc::invalid,
                         "invalid webhook name: it must have at most 63 letters, digits, '-' and "
                         "'_', and begin with a letter or a digit");
  }
  const container::StatePtr view = call.service.view();
  const auto& webhooks = view->notifications.webhooks;
  if (webhooks.size() >= container::kMaxWebhooks && !webhooks.contains(call.name)) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("the cluster has the maximum of {} webhooks", webhooks.size()),
                         "remove one with `clouduler notify rm`");
  }
  container::SetWebhook command{.name = call.name, .settings = {}, .at_ms = call.timers.wall_now()};
  container::WebhookSettings& settings = command.settings;
  if (webhooks.contains(call.name)) settings = webhooks.at(call.name).settings;
  CO_TRY(settings.encrypted_url, encrypt_webhook_url(call, call.name, request.url));
  settings.format = enum_of_choice(request.format, settings.format);
  settings.min_severity = enum_of_choice(request.min_severity, settings.min_severity);
  co_return co_await change_notifications(call, std::move(command));
}

NotificationsTask remove_webhook(ApiCall& call) {
  return change_notifications(call, container::RemoveWebhook{call.name, call.timers.wall_now()});
}

NotificationsTask set_heartbeat(ApiCall& call, api::NewHeartbeat request) {
  const auto interval_ms = core::parse_duration_ms(request.interval.value_or("1m"));
  if (!interval_ms || *interval_ms < kMinHeartbeatMs || *interval_ms > kMaxHeartbeatMs) {
    co_return core::fail(core::Errc::invalid,
                         "invalid heartbeat interval: it must be a duration from 1s to 24h");
  }
  container::SetHeartbeat command{"", *interval_ms, call.timers.wall_now()};
  CO_TRY(command.encrypted_url, encrypt_webhook_url(call, "", request.url));
  co_return co_await change_notifications(call, std::move(command));
}

NotificationsTask remove_heartbeat(ApiCall& call) {
  return change_notifications(call, container::SetHeartbeat{"", 0, call.timers.wall_now()});
}

ports::Task<core::Result<api::WebhookTest>> test_webhook(ApiCall& call,
                                                         http::NoFields /*request*/) {
  co_return co_await call.options.modules.notifications->test(call.name);
}

}  // namespace drivers
