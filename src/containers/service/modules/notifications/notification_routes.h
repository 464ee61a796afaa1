#pragma once

#include "containers/model/api/notifications.h"
#include "containers/service/api/api_call.h"

// The routes below /v1/notifications. A change returns the new settings.

namespace drivers {

using NotificationsTask = ports::Task<core::Result<api::NotificationSettings>>;

api::NotificationSettings notification_settings(const container::State& state);

NotificationsTask set_webhook(ApiCall& call, api::NewWebhook request);
NotificationsTask remove_webhook(ApiCall& call);
NotificationsTask set_heartbeat(ApiCall& call, api::NewHeartbeat request);
NotificationsTask remove_heartbeat(ApiCall& call);
ports::Task<core::Result<api::WebhookTest>> test_webhook(ApiCall& call, http::NoFields request);

}  // namespace drivers
