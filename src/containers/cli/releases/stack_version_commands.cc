#include <fmt/format.h>

#include <set>
#include <utility>
#include <vector>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "base/core/encoding/number.h"
#include "containers/cli/commands.h"
#include "containers/cli/releases/dry_run_text.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/cli/releases/volume_choices.h"

namespace app {
namespace {

/// `deploy`, `automatic rollback to 12`.
std::string version_cause_text(const ApiJson& version) {
  std::string text = version.value("cause", "");
  if (text == "automatic_rollback") text = "automatic rollback";
  if (version["restores"].is_number()) text += " to " + version["restores"].dump();
  return text;
}

std::string history_table(const ApiJson& history) {
  ApiJson rows = ApiJson::array();
  for (const ApiJson& version : history["versions"]) {
    const auto changes = version["changes"].get<std::vector<std::string>>();
    ApiJson row = version;
    row["cause"] = version_cause_text(version);
    row["changes"] = changes.empty() ? "-" : fmt::format("{}", fmt::join(changes, "; "));
    rows.push_back(std::move(row));
  }
  return table_of(rows, {"version", "current", "deployed_at", "cause", "changes"});
}

/// Requests the rollback, and repeats the request while nodes are pulling its images.
ports::Task<core::Result<ApiJson>> submit_rollback(AdminClient& client,
                                                   std::chrono::steady_clock::time_point deadline,
                                                   std::string stack, ApiJson body) {
  const std::string target = "/v1/stacks/" + escaped(stack) + "/rollback";
  std::set<std::string> printed;
  body["pull_wait"] = "1s";  // Short, so that progress is printed early.
  for (;;) {
    CO_TRY(ApiJson response, co_await client.post(target, body));
    if (!response.contains("pulling")) co_return response;
    for (const ApiJson& pull : response["pulling"]) {
      const std::string line =
          fmt::format("node {} is pulling {}\n", pull.value("node", ""), pull.value("image", ""));
      if (printed.insert(line).second) tell("{}", line);
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable,
                           "--timeout expired while images were still being pulled; the stack was "
                           "not changed, so repeat the rollback");
    }
    body["version"] = response["restores"];
    body["pull_wait"] = "5s";
  }
}

AdminTask roll_back_stack(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  const std::string& stack = call.arguments.at(0);
  ApiJson body = volume_choice_fields(call.flags);
  if (const std::string& text = call.arguments.at(1); !text.empty()) {
    const auto version = core::parse_number<std::uint64_t>(text);
    if (!version) {
      co_return complain(call.command,
                         fmt::format("invalid version '{}': use a number from `clouduler stack "
                                     "history {}`",
                                     text, stack),
                         kUsage);
    }
    body["version"] = *version;
  }
  CO_TRY_VOID(add_force(call.flags, body));
  CO_TRY(const bool is_dry_run, call.flags.on("dry-run"));
  if (is_dry_run) body["dry_run"] = true;
  CO_TRY(const ApiJson response,
         co_await submit_rollback(call.client, deadline, stack, std::move(body)));
  print_release_warnings(response);
  if (is_dry_run) co_return show_with_survival(call, response, dry_run_text(response));
  print_volume_changes(response);
  if (options.waits) {
    const InstanceFilter all = [](const std::string&) { return true; };
    InstanceWait wait =
        wait_for_change(stack, json_field::number(response, "version"), all, deadline);
    wait.is_release = true;
    CO_TRY_VOID(co_await await_up(call.client, std::move(wait)));
  }
  co_return show_with_survival(
      call, response,
      fmt::format("{} is {} back to version {}\n", stack, options.waits ? "rolled" : "rolling",
                  json_field::number(response, "restores")));
}

int show_stack_history(const Invocation& invocation) {
  const std::string target = "/v1/stacks/" + escaped(invocation.arguments.at(0)) + "/history";
  return show_response(invocation, kContainerApi, {.target = target}, history_table);
}

}  // namespace

CommandSpec stack_history_command() {
  return {.path = "stack history",
          .summary = "List a stack's recent versions and their changes",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # List the versions of the stack named shop, newest first\n"
              "  clouduler stack history shop\n",
          .run = show_stack_history};
}

CommandSpec stack_rollback_command() {
  std::vector<FlagSpec> flags = release_flags();
  flags.insert(flags.begin(),
               dry_run_flag("Show the effect on services and volumes, and change nothing"));
  flags.push_back(force_flag());
  return {.path = "stack rollback",
          .summary = "Return a stack to an earlier version",
          .arguments = {"NAME", "VERSION?"},
          .flags = with_volume_choices(std::move(flags)),
          .examples =
              "  # Undo the latest change of the stack named shop\n"
              "  clouduler stack rollback shop\n"
              "  # Return to version 42, as listed by stack history\n"
              "  clouduler stack rollback shop 42\n",
          .run = calls(kContainerApi, roll_back_stack),
          .details =
              "A rollback restores the version's services, replicas and image digests, and the "
              "relative binds that no container has modified. It does not restore other data in "
              "volumes, or external configs and secrets."};
}

}  // namespace app
