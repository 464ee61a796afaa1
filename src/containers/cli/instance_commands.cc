#include <fmt/format.h>

#include <chrono>
#include <limits>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "containers/cli/await_instances.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

std::string instance_target(const std::string& id) {
  return "/v1/instances/" + escaped(id);
}

struct MoveWish {
  ApiWish wish;
  std::string id;
  ApiJson body;
  bool waits = false;
  core::Time patience{};
};

/// Until it is up where it was sent.
ports::Task<core::Result<ApiJson>> await_move(ApiClient& client, MoveWish moving) {
  InstanceWait wait;
  wait.target = instance_target(moving.id);
  wait.select = [to = moving.body["to"]](const ApiJson& instance) -> core::Result<ApiJson> {
    const ApiJson& node = instance["node"];
    if (node.is_null() || node == to) return ApiJson{{"instances", ApiJson::array({instance})}};
    return core::fail(core::Errc::conflict,
                      fmt::format("the instance was placed on node {}, because node {} does not "
                                  "meet its constraints, ports or reservations",
                                  node.get<std::string>(), to.get<std::string>()));
  };
  wait.deadline = std::chrono::steady_clock::now() + moving.patience;
  wait.timeout_message = "the move is under way, and --patience is over; it goes on";
  return await_up(client, std::move(wait));
}

ports::Task<int> run_move(ports::asio::any_io_executor executor, MoveWish moving) {
  ApiClient client(std::move(executor), moving.wish.nodes);
  auto answer = co_await client.change(core::HttpMethod::post, instance_target(moving.id) + "/move",
                                       moving.body);
  if (answer && moving.waits) answer = co_await await_move(client, moving);
  if (!answer) co_return complain(moving.wish.command, answer.error());
  const std::string done =
      fmt::format("{} {} {}\n", moving.id, moving.waits ? "runs on" : "goes to",
                  moving.body["to"].get<std::string>());
  co_return show(moving.wish, *answer, [&](const ApiJson&) { return done; });
}

int move(const Invocation& invocation) {
  const std::string command = "instance move";
  const Flags& flags = invocation.flags;
  const auto wish = api_wish(command, flags);
  const auto leaves = flags.on("leave-volumes");
  const auto waits = flags.on("wait");
  const auto patience = flags.seconds("patience", core::Time(0));
  for (const core::Error* error :
       {wish ? nullptr : &wish.error(), leaves ? nullptr : &leaves.error(),
        waits ? nullptr : &waits.error(), patience ? nullptr : &patience.error()}) {
    if (error != nullptr) return complain(command, *error);
  }
  if (!flags.is_set("to")) return complain(command, "--to: to which node?", kUsage);
  const MoveWish moving{.wish = *wish,
                        .id = invocation.arguments.at(0),
                        .body = {{"to", flags.text("to")}, {"leave_volumes", *leaves}},
                        .waits = *waits,
                        .patience = *patience};
  return run_client([&](auto executor) { return run_move(executor, moving); });
}

CommandSpec move_command() {
  return {.path = "instance move",
          .summary = "Have an instance run on another node",
          .arguments = {"ID"},
          .flags = api_flags(
              {{"to", "NODE", "", "Where it is to run"},
               {"leave-volumes", "", "", "Its data in volumes of the old node stays there"},
               {"wait", "", "", "Return when it runs there"},
               {"patience", "SECONDS", "300", "With --wait: how long at most"}}),
          .examples =
              "  clouduler instance move shop.db.1 --to b --wait\n"
              "      what moved when a node was down does not move back by itself\n",
          .run = move};
}

ports::Task<int> run_logs(ports::asio::any_io_executor executor, ApiWish wish, std::string target) {
  ApiClient client(std::move(executor), wish.nodes);
  const auto text = co_await client.get_text(std::move(target));
  if (!text) co_return complain(wish.command, text.error());
  if (!wish.json) co_return finish(wish.command, print(*text));
  const ApiJson answer{{"logs", *text}};  // A container writes what it likes.
  const std::string line = answer.dump(-1, ' ', false, ApiJson::error_handler_t::replace);
  co_return finish(wish.command, print(line + "\n"));
}

int logs(const Invocation& invocation) {
  const std::string command = "instance logs";
  const auto wish = api_wish(command, invocation.flags);
  if (!wish) return complain(command, wish.error());
  const auto lines = invocation.flags.count("lines", 1, 100'000);
  if (!lines) return complain(command, lines.error());
  const auto exited = invocation.flags.on("exited");
  if (!exited) return complain(command, exited.error());
  const std::string target =
      fmt::format("{}/logs?lines={}{}", instance_target(invocation.arguments.at(0)), *lines,
                  *exited ? "&exited=1" : "");
  return run_client([&](auto executor) { return run_logs(executor, *wish, target); });
}

CommandSpec logs_command() {
  return {
      .path = "instance logs",
      .summary = "Print what an instance wrote last, wherever it runs",
      .arguments = {"ID"},
      .flags = api_flags({{"lines", "N", "100", "So many lines from the end"},
                          {"exited", "", "", "Print the log of the container that exited last"}}),
      .examples = "  clouduler instance logs shop.web.1 --lines 20\n",
      .run = logs};
}

CommandSpec instance_ls_command() {
  return {.path = "instance ls",
          .summary = "List what runs where, and why something does not",
          .arguments = {},
          .flags = api_flags({{"stack", "NAME", "", "Those of one stack"}}),
          .examples = "  clouduler instance ls\n  clouduler instance ls --stack shop --json\n",
          .run = [](const Invocation& invocation) {
            const std::string& stack = invocation.flags.text("stack");
            const std::string query = stack.empty() ? "" : "?stack=" + escaped(stack);
            return ask_api(invocation, "instance ls", {.target = "/v1/instances" + query},
                           instance_table);
          }};
}

}  // namespace

std::string instance_table(const ApiJson& answer) {
  std::string text = table_of(answer["instances"],
                              {"id", "node", "state", "restarts", "container", "ports", "why"});
  if (!answer["leaving"].empty()) {
    text += "\non their way out:\n" +
            table_of(answer["leaving"], {"id", "node", "epoch", "safe_in", "why"});
  }
  if (const ApiJson volumes = answer.value("volumes", ApiJson::array()); !volumes.empty()) {
    text += "\nvolumes that stay on their node:\n" +
            table_of(volumes, {"instance", "path", "node", "state", "name"});
  }
  return text;
}

std::vector<CommandSpec> instance_commands() {
  return {instance_ls_command(), move_command(), logs_command()};
}

}  // namespace app
