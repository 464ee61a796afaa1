#include <fmt/format.h>

#include <chrono>
#include <limits>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/cli/command.h"
#include "base/cli/wait_flags.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/cluster.h"

namespace app {
namespace {

constexpr auto kPollPause = std::chrono::milliseconds(50);

std::string stream_question(std::string name) {
  while (name.starts_with('/')) name.erase(0, 1);
  return "/admin/streams/" + escaped_path(name);
}

template <class Response>
std::string reply_table(const Reply<Response>& reply) {
  return admin_table(reply.json);
}

template <class Response>
AdminWork gets_table(const char* target) {
  return [target](AdminCall& call) { return get_and_show(call, target, reply_table<Response>); };
}

template <class Response, class Request>
AdminTask post_for_table(AdminCall& call, std::string target, Request request) {
  CO_TRY(const Reply<Response> reply, co_await call.client.post<Response>(target, request));
  co_return call.show(reply, reply_table(reply));
}

template <class Response>
AdminWork posts_for_table(const char* target) {
  return [target](AdminCall& call) {
    return post_for_table<Response>(call, target, http::NoFields{});
  };
}

/// Until the stream is the node's; what became of it otherwise is an error.
ports::Task<core::Result<Reply<admin::StreamStatus>>> await_transfer(AdminClient& client,
                                                                     std::string name,
                                                                     std::uint64_t to,
                                                                     WaitOptions wait) {
  const auto give_up_at = wait.deadline();
  for (;;) {
    CO_TRY(auto place, co_await client.get<admin::StreamStatus>(stream_question(name)));
    const bool is_pending = place.pending_transfer.has_value();
    if (!is_pending && place.owner == to) co_return place;
    if (!is_pending) {
      co_return core::fail(
          core::Errc::conflict,
          fmt::format(
              "the stream is now owned by node {} because another transfer or a failover moved it",
              place.owner));
    }
    if (std::chrono::steady_clock::now() >= give_up_at) {
      co_return core::fail(
          core::Errc::unavailable,
          "the transfer did not finish within --timeout and continues in the background");
    }
    co_await pause_for(kPollPause);
  }
}

AdminTask transfer(AdminCall& call) {
  const std::string& name = call.arguments.at(0);
  if (!call.flags.is_set("to-node")) {
    co_return core::fail(core::Errc::invalid,
                         "--to-node is required: specify the ID of the target node");
  }
  CO_TRY(const auto to, call.flags.count("to-node", 1, std::numeric_limits<std::uint32_t>::max()));
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  CO_TRY(const bool is_unpinned, call.flags.on("no-pin"));
  const auto watchdog = Watchdog::for_whole_run(call.command, wait.timeout);
  admin::TransferRequest request{.stream = name, .to_node = static_cast<std::uint32_t>(to)};
  if (is_unpinned) request.pin = false;
  const auto started = co_await call.client.post<http::Done>("/admin/transfer", request);
  if (!started) co_return complain_about(call.command, name, started.error());
  if (!wait.waits) co_return call.show(*started, reply_table(*started));
  const auto moved = co_await await_transfer(call.client, name, to, wait);
  if (!moved) co_return complain_about(call.command, name, moved.error());
  co_return call.show(*moved, reply_table(*moved));
}

AdminTask set_slots(AdminCall& call) {
  const auto node = parse_count(call.arguments.at(0));
  if (!node) {
    co_return core::fail(core::Errc::invalid,
                         call.arguments.at(0) + ": the node ID " + node.error().context);
  }
  if (!call.flags.is_set("slots")) {
    co_return core::fail(core::Errc::invalid,
                         "--slots is required: specify the node's new number of slots");
  }
  CO_TRY(const auto slots, call.flags.count("slots", 1, admin::kMaxSlots));
  const admin::SlotsRequest request{.slots = static_cast<std::uint32_t>(slots)};
  const std::string target = fmt::format("/admin/nodes/{}", *node);
  co_return co_await post_for_table<http::Done>(call, target, request);
}

/// A command that sends one request without arguments.
CommandSpec question_command(std::string path, std::string summary, AdminWork work,
                             std::string examples) {
  return {.path = std::move(path),
          .summary = std::move(summary),
          .arguments = {},
          .flags = admin_flags(),
          .examples = std::move(examples),
          .run = calls(kStreamAdmin, std::move(work))};
}

CommandSpec stream_command() {
  return {.path = "admin stream",
          .summary = "Show a stream's owner, state and offsets",
          .arguments = {"NAME"},
          .flags = admin_flags(),
          .examples =
              "  # Find out which node owns orders/eu\n"
              "  clouduler admin stream orders/eu\n",
          .run = calls(kStreamAdmin, [](AdminCall& call) {
            return get_and_show(call, stream_question(call.arguments.at(0)),
                                reply_table<admin::StreamStatus>);
          })};
}

CommandSpec transfer_command() {
  return {.path = "admin transfer",
          .summary = "Move a stream to another node",
          .arguments = {"NAME"},
          .flags = admin_flags(with_waiting(
              kWaitsOnRequest, "the target node owns the stream",
              {{"to-node", "N", "", "ID of the node that receives the stream (required)"},
               {"no-pin", "", "", "Leave the stream unpinned, so that balancing may move it again"},
               timeout_flag("30s", "Maximum time that --wait waits for the transfer")})),
          .examples =
              "  # Move orders/eu to node 2 and wait until the move is complete\n"
              "  clouduler admin transfer orders/eu --to-node 2 --wait\n",
          .run = calls(kStreamAdmin, transfer),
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
          .run = calls(kStreamAdmin, set_slots),
          .details =
              "Existing streams move only when the cluster is rebalanced. When the node restarts, "
              "its own --slots flag replaces this value."};
}

}  // namespace

std::vector<CommandSpec> admin_commands() {
  std::vector<CommandSpec> commands;
  commands.push_back(question_command("admin cluster",
                                      "Show the cluster's status, format level and any data loss",
                                      gets_table<admin::ClusterStatus>("/admin/cluster"),
                                      "  # Show the cluster as the local node sees it\n"
                                      "  clouduler admin cluster\n"));
  commands.push_back(question_command(
      "admin nodes", "List nodes with their epochs, addresses, heartbeats and streams",
      gets_table<admin::StreamNodeList>("/admin/nodes"),
      "  # List the nodes of the stream cluster\n"
      "  clouduler admin nodes\n"));
  commands.push_back(stream_command());
  commands.push_back(transfer_command());
  commands.push_back(slots_command());
  for (CommandSpec& command : balance_commands()) commands.push_back(std::move(command));
  commands.push_back(
      question_command("admin finalize-upgrade", "Switch the cluster to the newest storage format",
                       posts_for_table<admin::FinalizedUpgrade>("/admin/finalize-upgrade"),
                       "  # Finalize after every node runs the new release\n"
                       "  clouduler admin finalize-upgrade\n"));
  commands.back().details =
      "This step cannot be undone: afterwards, releases that cannot read the new format refuse to "
      "start.";
  commands.push_back(question_command(
      "admin believe-clock", "Accept a jump of the node's wall clock and resume stream expiry",
      posts_for_table<admin::AcceptedClock>("/admin/believe-clock"),
      "  # Resume expiry after checking that the system time is correct\n"
      "  clouduler admin believe-clock\n"));
  commands.back().details =
      "When it deletes data by age, a node ignores a forward jump of its wall clock for an hour. "
      "This command makes one node use the new time immediately.";
  commands.push_back(question_command("admin failovers",
                                      "List recent failovers and the duration of each phase",
                                      gets_table<admin::StreamFailoverList>("/admin/failovers"),
                                      "  # List the failovers that the local node ran\n"
                                      "  clouduler admin failovers\n"));
  commands.back().details =
      "A node lists only the failovers that it has run since it started, so query every node.";
  commands.push_back(admin_report_problems_command());
  return commands;
}

}  // namespace app
