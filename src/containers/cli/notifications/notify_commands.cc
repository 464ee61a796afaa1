#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/duration.h"
#include "containers/cli/commands.h"
#include "containers/model/api/notifications.h"

namespace app {
namespace {

using NotifyReply = Reply<api::NotificationSettings>;

constexpr const char* kWebhooksPath = "/v1/notifications/webhooks";

core::Result<std::string> read_receiver_url(const Flags& flags) {
  if (flags.text("url-file") == "-") TRY_VOID(keep_stdin(flags));
  const auto text =
      flags.is_set("url-file") ? read_text(flags.text("url-file")) : ask_secret("URL: ");
  if (text) return std::string(core::trimmed(*text, " \t\r\n"));
  // The error does not quote the flag's value, which may be the URL itself.
  return core::fail(core::Errc::invalid, "cannot read the URL",
                    "pass --url-file with a readable file that contains it, or with - for stdin");
}

std::string notify_text(const NotifyReply& all) {
  const auto& beat = all.heartbeat;
  return table_of(all.json["webhooks"], {"name", "format", "min_severity", "queued", "failure"}) +
         fmt::format("heartbeat: {}{}\n", beat ? "every " + printable_line(beat->interval) : "off",
                     beat && beat->failure ? ", failing: " + printable_line(*beat->failure) : "");
}

AdminTask notify_add(AdminCall& call) {
  CO_TRY(const std::string target, member_path(call, kWebhooksPath));
  api::NewWebhook request{};
  if (call.flags.is_set("format")) request.format = call.flags.text("format");
  if (call.flags.is_set("min-severity")) request.min_severity = call.flags.text("min-severity");
  CO_TRY(request.url, read_receiver_url(call.flags));
  CO_TRY(const auto all, co_await call.client.put<api::NotificationSettings>(target, request));
  co_return call.show(all, notify_text(all));
}

AdminTask notify_rm(AdminCall& call) {
  CO_TRY(const std::string target, member_path(call, kWebhooksPath));
  CO_TRY(const auto all, co_await call.client.remove<api::NotificationSettings>(target));
  co_return call.show(all, notify_text(all));
}

AdminTask notify_test(AdminCall& call) {
  CO_TRY(const std::string target, member_path(call, kWebhooksPath));
  const http::NoFields request;
  CO_TRY(const auto sent, co_await call.client.post<api::WebhookTest>(target + "/test", request));
  co_return call.show(sent, fmt::format("webhook {} accepted a test message from node {}\n",
                                        call.arguments[0], printable_line(sent.node)));
}

AdminTask notify_heartbeat(AdminCall& call) {
  const std::string target = "/v1/notifications/heartbeat";
  CO_TRY(const bool is_off, call.flags.on("off"));
  if (is_off && (call.flags.is_set("every") || call.flags.is_set("url-file"))) {
    co_return core::fail(core::Errc::invalid, "--off cannot be used with --every or --url-file");
  }
  if (is_off) {
    CO_TRY(const auto all, co_await call.client.remove<api::NotificationSettings>(target));
    co_return call.show(all, notify_text(all));
  }
  CO_TRY(const core::Time every, call.flags.seconds("every", std::chrono::seconds(1)));
  api::NewHeartbeat request{"", core::duration_text(core::ms_of(every))};
  CO_TRY(request.url, read_receiver_url(call.flags));
  CO_TRY(const auto all, co_await call.client.put<api::NotificationSettings>(target, request));
  co_return call.show(all, notify_text(all));
}

}  // namespace

std::vector<CommandSpec> notify_commands() {
  const FlagSpec url = without_variable(
      {"url-file", "FILE", "",
       "File with the secret URL, or - for stdin; without it, the command prompts"});
  return {{.path = "notify add",
           .summary = "Add or change a webhook that is notified when problems begin and end",
           .arguments = {"NAME"},
           .flags = api_flags(
               {url,
                without_variable({"format", "FORMAT", "json",
                                  "Format of the messages: json, slack, discord or ntfy"}),
                {"min-severity", "SEVERITY", "unknown",
                 "Lowest severity that is sent: notice, unknown, warning or critical"}}),
           .examples = "  # Notify a Slack channel\n"
                       "  clouduler notify add ops --format slack --url-file slack-url.txt\n",
           .run = calls(kContainerApi, notify_add),
           .details = "An existing webhook keeps its format and severity unless you pass them."},
          {.path = "notify ls",
           .summary = "List the webhooks and the heartbeat, without their URLs",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # Show whether deliveries fail\n  clouduler notify ls\n",
           .run = shows(kContainerApi, "/v1/notifications", notify_text)},
          {.path = "notify rm",
           .summary = "Remove a webhook and its undelivered messages",
           .arguments = {"NAME"},
           .flags = api_flags(),
           .examples = "  # Remove the webhook ops\n  clouduler notify rm ops\n",
           .run = calls(kContainerApi, notify_rm)},
          {.path = "notify test",
           .summary = "Send a test message to a webhook from the connected node",
           .arguments = {"NAME"},
           .flags = api_flags(),
           .examples = "  # Test the webhook ops\n  clouduler notify test ops\n",
           .run = calls(kContainerApi, notify_test)},
          {.path = "notify heartbeat",
           .summary = "Request a monitor's URL regularly while the cluster has a quorum",
           .arguments = {},
           .flags = api_flags(
               {url, without_variable({"every", "DURATION", "1m", "Time between two heartbeats"}),
                without_variable({"off", "", "", "Turn the heartbeat off"})}),
           .examples = "  # Send a heartbeat every minute\n"
                       "  clouduler notify heartbeat --url-file monitor-url.txt\n",
           .run = calls(kContainerApi, notify_heartbeat)}};
}

}  // namespace app
