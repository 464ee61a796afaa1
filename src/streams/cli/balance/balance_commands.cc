#include "streams/cli/balance/balance_commands.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/cli/client/admin_client.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "streams/cli/backup/watchdog.h"

namespace app {
namespace {

using AdminJson = nlohmann::ordered_json;
using BalanceClock = std::chrono::steady_clock;
using Printed = ports::Task<core::Result<void>>;

constexpr auto kProgressPoll = std::chrono::milliseconds(200);

/// The connection and the output of one command.
class BalanceSession {
 public:
  BalanceSession(const ports::asio::any_io_executor& executor, const Endpoints& endpoint,
                 bool is_json)
      : client_(executor, endpoint), is_json_(is_json) {}

  /// Sends a GET if `body` is null, and otherwise a POST.
  ports::Task<core::Result<AdminJson>> call(std::string target, AdminJson body) {
    AdminQuestion question;
    question.target = std::move(target);
    question.body = std::move(body);
    core::Result<AdminJson> reply = co_await ask_admin(client_, std::move(question));
    if (reply && reply->is_object()) co_return reply;
    std::string why = "the response is not a JSON object; check --admin-endpoint";
    if (!reply) why = reply.error().context;
    co_return core::fail(core::Errc::unavailable, std::move(why));
  }

  bool is_json() const { return is_json_; }

  core::Result<void> show(const AdminJson& json, const std::string& text) const {
    return print(is_json_ ? json.dump(2) + "\n" : text);
  }

  /// Writes a line to stderr, unless it repeats the previous line.
  void progress(std::string line) {
    if (line != last_progress_) (void)std::fputs((line + "\n").c_str(), stderr);
    last_progress_ = std::move(line);
  }

 private:
  StreamClient client_;
  bool is_json_;
  std::string last_progress_;
};

using BalanceAction = std::function<Printed(BalanceSession&)>;

ports::Task<int> run_in_session(ports::asio::any_io_executor executor, Endpoints endpoint,
                                bool is_json, std::string command, BalanceAction action) {
  BalanceSession session(executor, endpoint, is_json);
  const core::Result<void> done = co_await action(session);
  co_return finish(command, done);
}

int run_balance_action(const std::string& command, const Flags& flags,
                       const core::Result<BalanceAction>& action) {
  if (!action) return complain(command, action.error());
  const auto endpoint = endpoints_of(flags, "admin-endpoint");
  if (!endpoint) return complain(command, endpoint.error());
  const auto is_json = flags.on("json");
  if (!is_json) return complain(command, is_json.error());
  return run_client([&](const ports::asio::any_io_executor& executor) {
    return run_in_session(executor, *endpoint, *is_json, command, *action);
  });
}

std::uint64_t count_in(const AdminJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

std::string text_in(const AdminJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::string warnings_text(const AdminJson& reply) {
  std::string text;
  for (const AdminJson& warning : reply.value("warnings", AdminJson::array())) {
    if (warning.is_string()) text += "\nwarning: " + warning.get<std::string>();
  }
  return text;
}

std::string loads_text(const AdminJson& status) {
  return admin_table(status.value("nodes", AdminJson::array()));
}

std::string plan_text(const AdminJson& status) {
  const AdminJson moves = status.value("moves", AdminJson::array());
  const std::uint64_t total = count_in(status, "total_moves");
  std::string text = loads_text(status) + "\n";
  if (total == 0) {
    text += "No stream needs to move.";
  } else {
    text += admin_table(moves) + fmt::format("\nStreams to move: {}", total);
    text += moves.size() < total ? fmt::format(" (the first {} are shown).", moves.size()) : ".";
  }
  const bool is_automatic = status.value("auto", AdminJson()) == true;
  return fmt::format("{} Automatic balancing is {}.{}\n", text, is_automatic ? "on" : "off",
                     warnings_text(status));
}

Printed post_and_show(BalanceSession& session, std::string target, AdminJson body,
                      std::string text) {
  CO_TRY(const AdminJson reply, co_await session.call(std::move(target), std::move(body)));
  co_return session.show(reply, text + "\n");
}

BalanceAction post_action(std::string target, AdminJson body, std::string text) {
  return [target = std::move(target), body = std::move(body), text = std::move(text)](
             BalanceSession& session) { return post_and_show(session, target, body, text); };
}

Printed show_plan(BalanceSession& session) {
  CO_TRY(const AdminJson status, co_await session.call("/admin/balance", nullptr));
  co_return session.show(status, plan_text(status));
}

/// Returns the number of transfers that it started, after they have all ended.
ports::Task<core::Result<std::uint64_t>> run_steps(BalanceSession& session, core::Time timeout) {
  const auto deadline = BalanceClock::now() + timeout;
  const AdminJson no_options = AdminJson::object();
  for (std::uint64_t moved = 0;;) {
    CO_TRY(const AdminJson step, co_await session.call("/admin/balance/step", no_options));
    const std::uint64_t started = count_in(step, "started");
    const std::uint64_t remaining = count_in(step, "remaining");
    if (started + remaining + count_in(step, "pending") == 0) co_return moved;
    moved += started;
    const std::string reason = text_in(step, "waiting_for");
    const std::string state = fmt::format("started {} of {} moves{}{}", moved, moved + remaining,
                                          reason.empty() ? "" : "; waiting because ", reason);
    session.progress(state);
    if (BalanceClock::now() >= deadline) {
      co_return core::fail(
          core::Errc::unavailable,
          fmt::format("not finished within --timeout: {}. Run the command again to continue",
                      state));
    }
    if (started == 0) co_await pause_for(kProgressPoll);
  }
}

Printed rebalance(BalanceSession& session, core::Time timeout) {
  const auto watchdog = Watchdog::for_whole_run("admin rebalance", timeout);
  if (!session.is_json()) CO_TRY_VOID(co_await show_plan(session));
  CO_TRY(const std::uint64_t moved, co_await run_steps(session, timeout));
  CO_TRY(AdminJson status, co_await session.call("/admin/balance", nullptr));
  status["moved"] = moved;
  std::string text;
  if (moved > 0) text = fmt::format("\n{}\nStreams moved: {}.\n", loads_text(status), moved);
  co_return session.show(status, text);
}

core::Result<BalanceAction> rebalance_action(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  TRY(const bool is_dry_run, flags.on("dry-run"));
  TRY(const core::Time timeout, flags.seconds("timeout", core::Time(0)));
  if (flags.is_set("auto")) {
    if (is_dry_run) return flags.refuse("auto", "cannot be combined with --dry-run");
    const auto is_on = parse_switch(flags.text("auto"));
    if (!is_on) return flags.refuse("auto", "must be on or off");
    return post_action("/admin/balance", {{"auto", *is_on}},
                       fmt::format("Automatic balancing is {}.", *is_on ? "on" : "off"));
  }
  if (is_dry_run) return BalanceAction(show_plan);
  return BalanceAction([timeout](BalanceSession& session) { return rebalance(session, timeout); });
}

core::Result<std::uint64_t> node_argument(const Invocation& invocation) {
  const std::string& text = invocation.arguments.at(0);
  const auto node = parse_count(text);
  if (node && *node <= std::numeric_limits<std::uint32_t>::max()) return *node;
  return core::fail(core::Errc::invalid,
                    text + ": the node ID must be a whole number from 0 to 4294967295");
}

/// The number of streams that a draining node owns, from a response of /admin/nodes.
core::Result<std::uint64_t> streams_left(const AdminJson& list, std::uint64_t node) {
  for (const AdminJson& row : list.value("nodes", AdminJson::array())) {
    if (count_in(row, "id") != node) continue;
    if (text_in(row, "mode") == "draining") return count_in(row, "streams");
    return core::fail(core::Errc::unavailable,
                      fmt::format("the drain of node {} was undone before it finished", node));
  }
  return 0;  // Only an empty node can be removed.
}

Printed drain(BalanceSession& session, std::uint64_t node, core::Time timeout) {
  const auto watchdog = Watchdog::for_whole_run("admin drain", timeout);
  const auto deadline = BalanceClock::now() + timeout;
  const AdminJson body{{"node", node}};
  CO_TRY(AdminJson reply, co_await session.call("/admin/balance/drain", body));
  for (;;) {
    CO_TRY(const AdminJson list, co_await session.call("/admin/nodes", nullptr));
    CO_TRY(const std::uint64_t left, streams_left(list, node));
    if (left == 0) break;
    session.progress(fmt::format("streams left on node {}: {}{}", node, left, warnings_text(list)));
    if (BalanceClock::now() >= deadline) {
      co_return core::fail(
          core::Errc::unavailable,
          fmt::format("node {} is not empty after --timeout; the drain continues in the background",
                      node));
    }
    co_await pause_for(kProgressPoll);
  }
  reply["streams"] = 0;
  co_return session.show(reply, fmt::format("Node {} is drained and can be stopped.\n", node));
}

core::Result<BalanceAction> drain_action(const Invocation& invocation) {
  TRY(const std::uint64_t node, node_argument(invocation));
  TRY(const bool is_undo, invocation.flags.on("undo"));
  TRY(const core::Time timeout, invocation.flags.seconds("timeout", core::Time(0)));
  if (is_undo) {
    return post_action("/admin/balance/undrain", {{"node", node}},
                       fmt::format("Node {} receives streams again.", node));
  }
  return BalanceAction(
      [node, timeout](BalanceSession& session) { return drain(session, node, timeout); });
}

core::Result<BalanceAction> remove_action(const Invocation& invocation) {
  TRY(const std::uint64_t node, node_argument(invocation));
  return post_action("/admin/balance/remove", {{"node", node}},
                     fmt::format("Node {} is removed.", node));
}

core::Result<BalanceAction> unpin_action(const Invocation& invocation) {
  const std::string& name = invocation.arguments.at(0);
  const auto as_json = [&name](AdminJson::error_handler_t on_invalid_byte) {
    return AdminJson(name).dump(-1, ' ', false, on_invalid_byte);
  };
  if (as_json(AdminJson::error_handler_t::replace) != as_json(AdminJson::error_handler_t::ignore)) {
    return core::fail(core::Errc::invalid, "the stream name must be valid UTF-8");
  }
  return post_action("/admin/balance/unpin", {{"stream", name}},
                     fmt::format("Stream {} is no longer pinned.", name));
}

CommandSpec with_action(CommandSpec spec, core::Result<BalanceAction> (*parse)(const Invocation&)) {
  spec.run = [path = spec.path, parse](const Invocation& invocation) {
    return run_balance_action(path, invocation.flags, parse(invocation));
  };
  return spec;
}

CommandSpec rebalance_spec() {
  return {.path = "admin rebalance",
          .summary = "Even out streams and traffic across the nodes",
          .arguments = {},
          .flags = admin_flags(
              {{"dry-run", "", "", "Show the plan without moving any stream"},
               {"auto", "on|off", "", "Switch automatic balancing on or off, and move nothing now"},
               {"timeout", "SECONDS", "3600", "Time after which no further step is started"}}),
          .examples =
              "  # Show the load of each node and the planned moves\n"
              "  clouduler admin rebalance --dry-run\n"
              "  # Carry out the plan\n"
              "  clouduler admin rebalance\n"
              "  # Let the cluster balance itself after nodes join or return\n"
              "  clouduler admin rebalance --auto on\n",
          .run = {},
          .details =
              "Each node's share is proportional to its slots. At most 256 streams move at a time, "
              "and it is safe to interrupt the command. Streams that admin transfer has pinned "
              "stay on their node or return to it."};
}

CommandSpec drain_spec() {
  return {.path = "admin drain",
          .summary = "Move all streams off a node and give it no new ones",
          .arguments = {"NODE"},
          .flags = admin_flags(
              {{"undo", "", "", "End the drain, so that the node receives streams again"},
               {"timeout", "SECONDS", "3600", "Maximum time to wait until the node is empty"}}),
          .examples =
              "  # Empty node 3 before maintenance\n"
              "  clouduler admin drain 3\n"
              "  # Put node 3 back into service\n"
              "  clouduler admin drain 3 --undo\n",
          .run = {},
          .details =
              "The drain continues if the command is interrupted, and it stays in effect when the "
              "node restarts. The last active node cannot be drained."};
}

CommandSpec remove_spec() {
  return {.path = "admin remove",
          .summary = "Remove a stopped node from the cluster",
          .arguments = {"NODE"},
          .flags = admin_flags(),
          .examples =
              "  # Remove node 3 after draining and stopping it\n"
              "  clouduler admin remove 3\n",
          .run = {},
          .details =
              "The node must be fenced and recovered, and must own no streams. If it starts again, "
              "it joins as a new node."};
}

CommandSpec unpin_spec() {
  return {.path = "admin unpin",
          .summary = "Let balancing move a stream that admin transfer has pinned",
          .arguments = {"NAME"},
          .flags = admin_flags(),
          .examples =
              "  # Include orders/eu in balancing again\n"
              "  clouduler admin unpin orders/eu\n",
          .run = {}};
}

}  // namespace

std::vector<CommandSpec> balance_commands() {
  return {with_action(rebalance_spec(), rebalance_action), with_action(drain_spec(), drain_action),
          with_action(remove_spec(), remove_action), with_action(unpin_spec(), unpin_action)};
}

}  // namespace app
