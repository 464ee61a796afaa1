#include <fmt/format.h>

#include <chrono>
#include <set>
#include <utility>

#include "app/admin_table.h"
#include "app/client_flags.h"
#include "app/client_loop.h"
#include "app/container/commands.h"
#include "app/container/compose_folder.h"
#include "app/container/deploy_progress.h"
#include "app/tell.h"
#include "drivers/container/api/deploy_request.h"

namespace app {
namespace {

using core::HttpMethod;

constexpr auto kPollPause = std::chrono::milliseconds(100);

std::string stack_target(const std::string& name) {
  return "/v1/stacks/" + escaped(name);
}

void say(const std::string& text) {
  tell("{}", text);
}

struct DeployWish {
  ApiWish wish;
  std::string name;
  ApiJson body;
  std::set<std::string> told;  // What was said against the file before it was sent.
  bool is_detached = false;
  core::Time patience{};
};

/// Until all of it is up, telling what happens meanwhile. A node that does not answer is asked
/// again.
ports::Task<core::Result<ApiJson>> await_stack(ApiClient& client, DeployWish deploying) {
  const auto give_up_at = std::chrono::steady_clock::now() + deploying.patience;
  DeployProgress progress;
  for (;;) {
    auto stack = co_await client.get(stack_target(deploying.name));
    if (stack) {
      say(progress.look(*stack));
      if (progress.end() == DeployProgress::End::up) co_return stack;
    } else if (stack.error().code != core::Errc::unavailable) {
      co_return stack;
    }
    if (progress.end() == DeployProgress::End::failed) {
      co_return core::fail(core::Errc::conflict, progress.missing());
    }
    if (std::chrono::steady_clock::now() >= give_up_at) {
      co_return core::fail(core::Errc::unavailable,
                           "--patience is over, the cluster goes on: " + progress.missing());
    }
    co_await pause_for(kPollPause);
  }
}

ports::Task<int> run_deploy(ports::asio::any_io_executor executor, DeployWish deploying) {
  const std::string& command = deploying.wish.command;
  ApiClient client(std::move(executor), deploying.wish.nodes);
  auto answer = co_await client.change(HttpMethod::put, stack_target(deploying.name),
                                       std::move(deploying.body));
  if (!answer) co_return complain(command, answer.error());
  for (const std::string& warning : answer->value("warnings", std::vector<std::string>())) {
    if (!deploying.told.contains(warning)) say(warning + "\n");
  }
  if (!deploying.is_detached) answer = co_await await_stack(client, deploying);
  if (!answer) co_return complain(command, answer.error());
  const std::string done =
      fmt::format("{} is {}\n", deploying.name, deploying.is_detached ? "deployed" : "up");
  co_return show(deploying.wish, *answer, [&](const ApiJson&) { return done; });
}

/// The body of the deployment. Complains about what the compose file gets wrong, all of it at once.
core::Result<ApiJson> read_stack(const std::string& file, const std::string& name,
                                 std::set<std::string>& told) {
  ComposeFolder folder(file);
  TRY(const std::string text, folder.text());
  const auto parsed = folder.parse(text, name);
  for (const auto& message : parsed.messages) {
    say(fmt::format("{}:{}\n", file, text_of(message)));
    told.insert(text_of(message));
  }
  if (parsed.has_errors()) {
    return core::fail(core::Errc::invalid, file + " cannot be deployed as it is");
  }
  ApiJson files = ApiJson::object();
  for (const auto& [path, content] : folder.files()) files[path] = drivers::file_json(content);
  container::Texts variables = parsed.variables;
  variables.insert(parsed.secret_variables.begin(), parsed.secret_variables.end());
  return ApiJson{{"compose", text}, {"variables", variables}, {"files", std::move(files)}};
}

core::Result<DeployWish> deploy_wish(const std::string& command, const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  DeployWish deploying;
  TRY(deploying.wish, api_wish(command, flags));
  TRY(deploying.is_detached, flags.on("detach"));
  TRY(deploying.patience, flags.seconds("patience", core::Time(0)));
  deploying.name = invocation.arguments.at(0);
  TRY(deploying.body, read_stack(flags.text("compose-file"), deploying.name, deploying.told));
  return deploying;
}

int deploy(const Invocation& invocation) {
  const std::string command = "stack deploy";
  const auto deploying = deploy_wish(command, invocation);
  if (!deploying) return complain(command, deploying.error());
  return run_client([&](auto executor) { return run_deploy(executor, *deploying); });
}

CommandSpec deploy_command() {
  return {.path = "stack deploy",
          .summary = "Run what a compose file describes, or change what runs to it",
          .arguments = {"NAME"},
          .flags =
              api_flags({{.name = "compose-file",
                          .value = "FILE",
                          .fallback = "compose.yaml",
                          .help = "The compose file; .env and other files beside it travel along",
                          .letter = 'c'},
                         {"detach", "", "", "Return as soon as the cluster knows of it"},
                         {"patience", "SECONDS", "600", "How long to wait until all of it is up"}}),
          .examples =
              "  clouduler stack deploy -c compose.yaml shop\n"
              "      tells what comes up and what holds it up; 0 once all of it runs\n"
              "  clouduler stack check compose.yaml\n"
              "      what of the file is understood, without a cluster\n",
          .run = deploy};
}

CommandSpec ls_command() {
  return {.path = "stack ls",
          .summary = "List the stacks, and how much of each is up",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler stack ls\n",
          .run = [](const Invocation& invocation) {
            return ask_api(
                invocation, "stack ls", {.target = "/v1/stacks"}, [](const ApiJson& answer) {
                  return table_of(answer["stacks"],
                                  {"name", "service_count", "instance_count", "up", "deployed_at"});
                });
          }};
}

CommandSpec ps_command() {
  return {.path = "stack ps",
          .summary = "List what a stack runs where, and why something does not",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = "  clouduler stack ps shop\n",
          .run = [](const Invocation& invocation) {
            return ask_api(invocation, "stack ps",
                           {.target = stack_target(invocation.arguments.at(0))}, instance_table);
          }};
}

CommandSpec rm_command() {
  return {.path = "stack rm",
          .summary = "Stop all that a stack runs and forget it; its data stays",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = "  clouduler stack rm shop\n",
          .run = [](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return ask_api(invocation, "stack rm",
                           {.method = HttpMethod::remove, .target = stack_target(name)},
                           [&](const ApiJson&) { return fmt::format("{} is removed\n", name); });
          }};
}

}  // namespace

std::vector<CommandSpec> stack_commands() {
  return {deploy_command(), ls_command(), ps_command(), rm_command()};
}

}  // namespace app
