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
std::string version_cause_text(const api::StackVersion& version) {
  std::string text =
      version.cause == "automatic_rollback" ? "automatic rollback" : version.cause.text;
  if (version.restores) text += fmt::format(" to {}", *version.restores);
  return text;
}

std::string history_table(const Reply<api::StackHistory>& history) {
  ApiJson rows = ApiJson::array();
  for (const api::StackVersion& version : history.versions) {
    ApiJson row = core::json_of(version);
    row["cause"] = version_cause_text(version);
    row["changes"] =
        version.changes.empty() ? "-" : fmt::format("{}", fmt::join(version.changes, "; "));
    rows.push_back(std::move(row));
  }
  return table_of(rows, {"version", "current", "deployed_at", "cause", "changes"});
}

/// Requests the rollback, and repeats the request while nodes are pulling its images.
ports::Task<core::Result<Reply<api::RollbackResult>>> submit_rollback(
    AdminClient& client, std::chrono::steady_clock::time_point deadline, std::string stack,
    api::Rollback body) {
  const std::string target = "/v1/stacks/" + escaped(stack) + "/rollback";
  std::set<std::string> printed;
  body.pull_wait = "1s";  // Short, so that progress is printed early.
  for (;;) {
    CO_TRY(auto response, co_await client.post<api::RollbackResult>(target, body));
    if (response.deploy.pulling.empty()) co_return response;
    for (const api::Pull& pull : response.deploy.pulling) {
      const std::string line = fmt::format("node {} is pulling {}\n", pull.node, pull.image);
      if (printed.insert(line).second) tell("{}", line);
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable,
                           "--timeout expired while images were still being pulled; the stack was "
                           "not changed, so repeat the rollback");
    }
    body.version = response.restores;
    body.pull_wait = "5s";
  }
}

AdminTask roll_back_stack(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const auto deadline = options.deadline();
  const std::string& stack = call.arguments.at(0);
  api::Rollback body{.choices = volume_choices(call.flags)};
  if (const std::string& text = call.arguments.at(1); !text.empty()) {
    body.version = core::parse_number<std::uint64_t>(text);
    if (!body.version) {
      co_return complain(call.command,
                         fmt::format("invalid version '{}': use a number from `clouduler stack "
                                     "history {}`",
                                     text, stack),
                         kUsage);
    }
  }
  CO_TRY(body.force, call.flags.on("force"));
  CO_TRY(body.dry_run, call.flags.on("dry-run"));
  CO_TRY(const auto response, co_await submit_rollback(call.client, deadline, stack, body));
  const api::DeployResult& result = response.deploy;
  print_release_warnings(result.warnings);
  if (body.dry_run)
    co_return show_with_survival(call, response.json, result.forecast.survival,
                                 dry_run_text(result));
  print_volume_changes(result.outcomes);
  if (options.waits) {
    InstanceWait wait = wait_for_change(stack, result.version.value_or(0), deadline);
    wait.version = wait.index;
    CO_TRY_VOID(co_await await_up(call.client, std::move(wait)));
  }
  co_return show_with_survival(
      call, response.json, result.forecast.survival,
      fmt::format("{} is {} back to version {}\n", stack, options.waits ? "rolled" : "rolling",
                  response.restores));
}

AdminTask show_stack_history(AdminCall& call) {
  return get_and_show(call, "/v1/stacks/" + escaped(call.arguments.at(0)) + "/history",
                      history_table);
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
          .run = calls(kContainerApi, show_stack_history)};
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
