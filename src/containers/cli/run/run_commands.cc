#include <fmt/format.h>

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <random>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/commands.h"
#include "containers/cli/run/attached_run.h"

namespace app {
namespace {

constexpr const char* kRunCommand = "service run";

core::Result<api::OneOffRun> run_request_body(const AdminCall& call) {
  const Flags& flags = call.flags;
  api::OneOffRun body;
  const std::vector<std::string> command(call.arguments.begin() + 1, call.arguments.end());
  if (!command.empty()) body.command = command;
  if (flags.is_set("entrypoint")) {
    body.entrypoint.emplace();
    if (!flags.text("entrypoint").empty()) body.entrypoint->push_back(flags.text("entrypoint"));
  }
  if (flags.is_typed("user")) body.user = flags.text("user");
  if (flags.is_typed("workdir")) body.workdir = flags.text("workdir");
  for (const std::string& variable : flags.list("env")) {
    const std::size_t equals = variable.find('=');
    if (equals != std::string::npos) {
      body.environment[variable.substr(0, equals)] = variable.substr(equals + 1);
    } else if (const auto value = process_variable(variable)) {
      body.environment[variable] = *value;
    }
  }
  TRY(body.allow_second_writer, flags.on("allow-second-writer"));
  if (!is_valid_utf8(core::json_of(body))) {
    return core::fail(core::Errc::invalid, "the command and its options must be valid UTF-8");
  }
  return body;
}

ports::Task<core::Result<Reply<api::OneOffStarted>>> create_run(AdminCall& call,
                                                                api::OneOffRun body) {
  body.key = fmt::format("{:08x}", std::random_device()());
  const std::string target = fmt::format("/v1/services/{}/run", escaped(call.arguments.at(0)));
  auto started = co_await call.client.post<api::OneOffStarted>(target, body);
  const bool may_be_old_node = !started && started.error().code == core::Errc::invalid &&
                               body.output && !body.stdin_ && !body.tty;
  if (!may_be_old_node) co_return started;
  body.output.reset();
  started = co_await call.client.post<api::OneOffStarted>(target, body);
  if (started) {
    tell(
        "warning: the node runs an earlier release, so output is missing if the service's log "
        "rotates or cannot be read; upgrade the cluster\n");
  }
  co_return started;
}

/// Returns only if the run was refused, or if the client could not attach to it.
ports::Task<core::Result<core::Error>> create_and_follow(AdminCall& call, api::OneOffRun body,
                                                         container::ExecOptions options) {
  // A signal that arrives during the request stays queued, and then stops the run.
  const auto signals = std::make_shared<ports::asio::signal_set>(call.executor, SIGINT, SIGTERM);
  CO_TRY(const auto started, co_await create_run(call, std::move(body)));
  const auto run = std::make_shared<AttachedRun>(call.executor, call, started, options);
  signals->async_wait([run, signals](const boost::system::error_code& error, int signal) {
    if (error) return;
    signals->clear();  // A second signal ends this process.
    run->interrupt(signal);
  });
  core::Result<core::Error> refusal = co_await run->follow();
  signals->cancel();
  co_return refusal;
}

AdminTask run_one_off(AdminCall& call, container::ExecOptions options) {
  CO_TRY(const bool waits, should_wait(call.flags));
  CO_TRY(api::OneOffRun body, run_request_body(call));
  const bool needs_session = options.has_stdin || options.has_terminal;
  if (!waits && needs_session) {
    co_return call.flags.refuse(options.has_stdin ? "interactive" : "tty",
                                "cannot be combined with --detach");
  }
  if (!waits) {
    const auto started = co_await create_run(call, std::move(body));
    if (!started) co_return complain(call.command, started.error().context, kRunFailed);
    co_return call.show(*started, started->id + "\n");
  }
  if (!options.has_stdin && has_redirected_input()) {
    tell("warning: the command does not get this stdin; to send it, add -i\n");
  }
  body.output = "attach";
  body.stdin_ = options.has_stdin;
  body.tty = options.has_terminal;
  auto refusal = co_await create_and_follow(call, body, options);
  if (refusal && !needs_session) {
    tell("warning: {}; reading the container's log instead\n", refusal->context);
    body.output = "log";
    refusal = co_await create_and_follow(call, body, options);
  }
  co_return complain(call.command, refusal ? refusal->context : refusal.error().context,
                     kRunFailed);
}

int run_service_command(const Invocation& invocation) {
  container::ExecOptions options;
  // Before the access token is read, which could come from stdin.
  const auto read = read_stream_flags(invocation.flags, options);
  if (!read) return complain(kRunCommand, read.error());
  return run_admin(invocation, admin_options(invocation, kContainerApi),
                   [&options](AdminCall& call) { return run_one_off(call, options); });
}

}  // namespace

std::vector<CommandSpec> run_commands() {
  std::vector<FlagSpec> flags{
      without_variable({"interactive", "", "", "Send stdin to the command", false, 'i'}),
      without_variable({"tty", "", "", "Run the command in a terminal", false, 't'}),
      repeatable({"env", "NAME=VALUE", "",
                  "Set an environment variable; a NAME alone takes its value from this shell",
                  false, 'e'}),
      {"user", "USER[:GROUP]", "", "Run as this user instead of the service's user", false, 'u'},
      {"workdir", "PATH", "", "Working directory in the container", false, 'w'},
      {"entrypoint", "PROGRAM", "", "Replace the service's entrypoint and default command"},
      without_variable({"allow-second-writer", "", "",
                        "Run beside the stack's containers that write to the same volume, on "
                        "their node"})};
  return {{.path = kRunCommand,
           .summary = "Run a one-off command with a service's image, settings and storage",
           .arguments = {"STACK.SERVICE", "-- COMMAND...?"},
           .flags = api_flags(
               with_waiting(kWaitsUnlessDetached, "the command has ended", std::move(flags))),
           .examples = "  # Migrate the database with the image and secrets of shop.web\n"
                       "  clouduler service run shop.web -- ./manage.py migrate\n"
                       "  # Send a file to the command\n"
                       "  clouduler service run -i shop.web -- ./manage.py import < orders.csv\n",
           .run = run_service_command,
           .details = "Prints the command's output and exits with its status, or with 125 if the "
                      "command did not run, its result is unknown, or it succeeded but output was "
                      "lost. The command gets no traffic "
                      "and is never run twice. Ctrl-C stops it. With --detach, only the instance "
                      "ID is printed."}};
}

}  // namespace app
