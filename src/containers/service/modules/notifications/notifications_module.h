#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/core/backoff.h"
#include "base/ports/signal.h"
#include "containers/model/api/notifications.h"
#include "containers/model/notifications/problem_watch.h"
#include "containers/ports/webhook_client.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// The context in which the URL of a webhook is encrypted. The heartbeat has the empty name.
std::string place_of_webhook(const std::string& name);

/// Watches the problems on every node. On the leader it also records their changes, delivers the
/// queued messages and sends the heartbeat. See docs/internals/notifications.md.
class NotificationsModule final : public Module {
 public:
  /// `problems` is the health module's list, which must outlive this module.
  NotificationsModule(ModuleContext context, ports::WebhookClient& client,
                      const cluster::Problems& problems);

  ports::Task<void> run() override;

  /// Sends a test message from this node, without the command log. conflict: it was not accepted.
  ports::Task<core::Result<api::WebhookTest>> test(std::string name);

 private:
  struct Attempt {
    std::string failure;  // Empty: the receiver has accepted the request.
    ports::WebhookResponse response = {};
  };

  /// The leader's attempts to reach one version of a webhook, or of the heartbeat.
  struct Sender {
    core::Index version{};
    bool is_running = false;
    core::Time due{};
    core::Backoff backoff{{.first = std::chrono::seconds(2), .longest = std::chrono::minutes(1)},
                          core::Time(0)};
    std::optional<core::Time> failing_since = {};
    core::Index refused{};  // The message that the receiver has been refusing since `refused_at`.
    core::Time refused_at{};
    core::Index accepted{};  // The last message that was delivered, perhaps without a confirmation.
  };

  bool is_leading() const;
  ports::Task<void> watch_problems();
  /// Runs the delivery loops and the clock that wakes them.
  ports::Task<void> run_senders(std::size_t count);
  ports::Task<void> wake_senders();
  ports::Task<void> keep_sending();
  /// The name of a webhook that needs an attempt now. The empty name is the heartbeat.
  std::optional<std::string> find_due_sender();
  ports::Task<void> deliver(std::string name, Sender& sender);
  ports::Task<void> send_heartbeat(Sender& sender);
  /// The request's `url` is still encrypted.
  ports::Task<Attempt> attempt(std::string name, ports::WebhookRequest request);
  /// Schedules the retry of a failed attempt. Returns whether the failure has lasted long enough
  /// to be a problem.
  bool note_attempt(const std::string& name, Sender& sender, const Attempt& result);

  const ModuleContext context_;
  ports::WebhookClient& client_;
  const cluster::Problems& problems_;
  container::ProblemWatch watch_;
  std::map<std::string, Sender> senders_;  // An entry stays while it is running.
  ports::Signal due_;
};

}  // namespace drivers
