#pragma once

#include <string>

#include "containers/model/api/notifications.h"
#include "containers/model/state/state.h"
#include "containers/ports/webhook_client.h"

namespace drivers {

/// A notification without changes is a test.
api::Notification notification_message(const container::Founding& cluster,
                                       const container::Notification& notification);

/// The request that delivers the message. In every format, the problems' texts cannot mention a
/// user, add markup or set a header.
ports::WebhookRequest webhook_request(std::string url, container::WebhookFormat format,
                                      const api::Notification& message);

}  // namespace drivers
