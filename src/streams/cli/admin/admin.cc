#include <fmt/format.h>

#include <chrono>
#include <limits>
#include <nlohmann/json.hpp>

#include "base/cli/client/admin_client.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/cli/command.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/cli/balance/balance_commands.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;

constexpr auto kPollPause = std::chrono::milliseconds(50);

/// How an answer is to be had and shown.
struct Wish {
  std::string command;  // "admin nodes".
  Endpoints endpoint;
  bool json = false;
};

int show(const Wish& wish, const Json& body) {
  return finish(wish.command, print(wish.json ? body.dump(2) + "\n" : admin_table(body)));
}

ports::Task<int> run_question(ports::asio::any_io_executor executor, Wish wish,
                              AdminQuestion question) {
  StreamClient client(executor, wish.endpoint);
  const auto body = co_await ask_admin(client, std::move(question));
  if (!body) co_return complain(wish.command, body.error().context, kFailed);
  co_return show(wish, *body);
}

core::Result<Wish> wish_of(const std::string& command, const Flags& flags) {
  Wish wish;
  wish.command = command;
  TRY(wish.endpoint, endpoints_of(flags, "admin-endpoint"));
  TRY(wish.json, flags.on("json"));
  return wish;
}

int answer(const Invocation& invocation, const std::string& command,
           const AdminQuestion& question) {
  const auto wish = wish_of(command, invocation.flags);
  if (!wish) return complain(command, wish.error());
  return run_client([&](auto executor) { return run_question(executor, *wish, question); });
}

std::string stream_question(std::string name) {
  while (name.starts_with('/')) name.erase(0, 1);
  return "/admin/streams/" + escaped_path(name);
}

struct TransferWish {
  Wish wish;
  std::string name;
  std::uint64_t to = 0;
  bool waits = false;
  bool is_unpinned = false;
  core::Time patience{};
};

/// Until the stream is the node's; what became of it otherwise is an error.
ports::Task<core::Result<Json>> await_transfer(StreamClient& client, TransferWish moving) {
  const auto give_up_at = std::chrono::steady_clock::now() + moving.patience;
  for (;;) {
    AdminQuestion where{.target = stream_question(moving.name)};
    CO_TRY(Json place, co_await ask_admin(client, std::move(where)));
    const bool is_pending = !place.value("pending_transfer", Json()).is_null();
    if (!is_pending && place.value("owner", Json()) == moving.to) co_return place;
    if (!is_pending) {
      co_return core::fail(
          core::Errc::conflict,
          fmt::format(
              "the stream is now owned by node {} because another transfer or a failover moved it",
              place.value("owner", Json()).dump()));
    }
    if (std::chrono::steady_clock::now() >= give_up_at) {
      co_return core::fail(
          core::Errc::unavailable,
          "the transfer did not finish within --timeout and continues in the background");
    }
    co_await pause_for(kPollPause);
  }
}

ports::Task<int> run_transfer(ports::asio::any_io_executor executor, TransferWish moving) {
  const Wish& wish = moving.wish;
  StreamClient client(executor, wish.endpoint);
  AdminQuestion question{.target = "/admin/transfer",
                         .body = Json{{"stream", moving.name}, {"to_node", moving.to}}};
  if (moving.is_unpinned) question.body["pin"] = false;
  auto body = co_await ask_admin(client, std::move(question));
  if (body && moving.waits) body = co_await await_transfer(client, moving);
  if (!body) co_return complain(wish.command, moving.name + ": " + body.error().context, kFailed);
  co_return show(wish, *body);
}

core::Result<TransferWish> transfer_wish(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  TransferWish moving;
  TRY(moving.wish, wish_of("admin transfer", flags));
  moving.name = invocation.arguments.at(0);
  if (!flags.is_set("to-node")) {
    return core::fail(core::Errc::invalid,
                      "--to-node is required: specify the ID of the target node");
  }
  TRY(moving.to, flags.count("to-node", 1, std::numeric_limits<std::uint32_t>::max()));
  TRY(moving.waits, flags.on("wait"));
  TRY(moving.is_unpinned, flags.on("no-pin"));
  TRY(moving.patience, flags.seconds("timeout", core::Time(0)));
  return moving;
}

int transfer(const Invocation& invocation) {
  const auto moving = transfer_wish(invocation);
  if (!moving) return complain("admin transfer", moving.error());
  const auto watchdog = Watchdog::for_whole_run("admin transfer", moving->patience);
  return run_client([&](auto executor) { return run_transfer(executor, *moving); });
}

int set_slots(const Invocation& invocation) {
  const std::string command = "admin set-slots";
  const auto node = parse_count(invocation.arguments.at(0));
  if (!node) {
    return complain(command, invocation.arguments.at(0) + ": the node ID " + node.error().context,
                    kUsage);
  }
  if (!invocation.flags.is_set("slots")) {
    return complain(command, "--slots is required: specify the node's new number of slots", kUsage);
  }
  const auto slots = invocation.flags.count("slots", 1, 1'000'000);
  if (!slots) return complain(command, slots.error());
  return answer(invocation, command,
                {.target = fmt::format("/admin/nodes/{}", *node), .body = Json{{"slots", *slots}}});
}

/// A command that shows what the node says at one address.
CommandSpec question_command(std::string path, std::string summary, std::string target,
                             std::string examples) {
  const std::string command = path;
  return {.path = std::move(path),
          .summary = std::move(summary),
          .arguments = {},
          .flags = admin_flags(),
          .examples = std::move(examples),
          .run = [command, target](const Invocation& invocation) {
            return answer(invocation, command, {.target = target});
          }};
}

CommandSpec stream_command() {
  return {.path = "admin stream",
          .summary = "Show a stream's owner, state and offsets",
          .arguments = {"NAME"},
          .flags = admin_flags(),
          .examples =
              "  # Find out which node owns orders/eu\n"
              "  clouduler admin stream orders/eu\n",
          .run = [](const Invocation& invocation) {
            return answer(invocation, "admin stream",
                          {.target = stream_question(invocation.arguments.at(0))});
          }};
}

CommandSpec transfer_command() {
  return {.path = "admin transfer",
          .summary = "Move a stream to another node",
          .arguments = {"NAME"},
          .flags = admin_flags(
              {{"to-node", "N", "", "ID of the node that receives the stream (required)"},
               {"wait", "", "", "Wait until the target node owns the stream"},
               {"no-pin", "", "", "Leave the stream unpinned, so that balancing may move it again"},
               timeout_flag("30", "Maximum time that --wait waits for the transfer")}),
          .examples =
              "  # Move orders/eu to node 2 and wait until the move is complete\n"
              "  clouduler admin transfer orders/eu --to-node 2 --wait\n",
          .run = transfer,
          .details =
              "The stream is pinned to the node, so balancing leaves it there until admin unpin. "
              "Pins need format level 8."};
}

CommandSpec slots_command() {
  return {.path = "admin set-slots",
          .summary = "Change a node's weight for placing and balancing streams",
          .arguments = {"NODE"},
          .flags = admin_flags(
              {{"slots", "N", "", "New weight of the node, relative to other nodes (required)"}}),
          .examples =
              "  # Give node 2 four times the default share of new streams\n"
              "  clouduler admin set-slots 2 --slots 4\n",
          .run = set_slots,
          .details =
              "Existing streams move only when the cluster is rebalanced. When the node restarts, "
              "its own --slots flag replaces this value."};
}

/// A command that has the node do something and takes no more words.
CommandSpec order_command(std::string path, std::string summary, std::string target,
                          std::string examples) {
  const std::string command = path;
  return {.path = std::move(path),
          .summary = std::move(summary),
          .arguments = {},
          .flags = admin_flags(),
          .examples = std::move(examples),
          .run = [command, target](const Invocation& invocation) {
            return answer(invocation, command, {.target = target, .body = Json::object()});
          }};
}

}  // namespace

std::vector<CommandSpec> admin_commands() {
  std::vector<CommandSpec> commands;
  commands.push_back(question_command("admin cluster",
                                      "Show the cluster's status, format level and any data loss",
                                      "/admin/cluster",
                                      "  # Show the cluster as the local node sees it\n"
                                      "  clouduler admin cluster\n"));
  commands.push_back(question_command(
      "admin nodes", "List nodes with their epochs, addresses, heartbeats and streams",
      "/admin/nodes",
      "  # List the nodes of the stream cluster\n"
      "  clouduler admin nodes\n"));
  commands.push_back(stream_command());
  commands.push_back(transfer_command());
  commands.push_back(slots_command());
  for (CommandSpec& command : balance_commands()) commands.push_back(std::move(command));
  commands.push_back(order_command("admin finalize-upgrade",
                                   "Switch the cluster to the newest storage format",
                                   "/admin/finalize-upgrade",
                                   "  # Finalize after every node runs the new release\n"
                                   "  clouduler admin finalize-upgrade\n"));
  commands.back().details =
      "This step cannot be undone: afterwards, releases that cannot read the new format refuse to "
      "start.";
  commands.push_back(order_command(
      "admin believe-clock", "Accept a jump of the node's wall clock and resume stream expiry",
      "/admin/believe-clock",
      "  # Resume expiry after checking that the system time is correct\n"
      "  clouduler admin believe-clock\n"));
  commands.back().details =
      "When it expires streams, a node ignores a jump of its wall clock for an hour. This command "
      "makes one node use the new time immediately.";
  commands.push_back(question_command(
      "admin failovers", "List recent failovers and the duration of each phase", "/admin/failovers",
      "  # List the failovers that the local node ran\n"
      "  clouduler admin failovers\n"));
  commands.back().details =
      "A node lists only the failovers that it has run since it started, so query every node.";
  return commands;
}

}  // namespace app
