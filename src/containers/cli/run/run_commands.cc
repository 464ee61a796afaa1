#include <fmt/format.h>

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <random>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/commands.h"
#include "containers/cli/run/attached_run.h"

namespace app {
namespace {

constexpr const char* kRunCommand = "service run";

core::Result<ApiJson> run_request_body(const AdminCall& call) {
  const Flags& flags = call.flags;
  ApiJson body{{"key", fmt::format("{:08x}", std::random_device()())}};
  const std::vector<std::string> command(call.arguments.begin() + 1, call.arguments.end());
  if (!command.empty()) body["command"] = command;
  if (flags.is_set("entrypoint")) {
    body["entrypoint"] = ApiJson::array();
    if (!flags.text("entrypoint").empty()) body["entrypoint"].push_back(flags.text("entrypoint"));
  }
  for (const char* name : {"user", "workdir"}) {
    if (flags.is_typed(name)) body[name] = flags.text(name);
  }
  for (const std::string& variable : flags.list("env")) {
    const std::size_t equals = variable.find('=');
    if (equals != std::string::npos) {
      body["environment"][variable.substr(0, equals)] = variable.substr(equals + 1);
    } else if (const auto value = process_variable(variable)) {
      body["environment"][variable] = *value;
    }
  }
  const auto dump = [&body](ApiJson::error_handler_t handler) {
    return body.dump(-1, ' ', false, handler);
  };
  if (dump(ApiJson::error_handler_t::replace) != dump(ApiJson::error_handler_t::ignore)) {
    return core::fail(core::Errc::invalid, "the command and its options must be valid UTF-8");
  }
  return body;
}

AdminTask run_one_off(AdminCall& call) {
  CO_TRY(const bool waits, should_wait(call.flags));
  CO_TRY(ApiJson body, run_request_body(call));
  // A signal that arrives during the request stays queued, and then stops the run.
  const auto signals = std::make_shared<ports::asio::signal_set>(call.executor, SIGINT, SIGTERM);
  const std::string target = fmt::format("/v1/services/{}/run", escaped(call.arguments.at(0)));
  const auto started = co_await call.client.post(target, std::move(body));
  if (!started) co_return complain(call.command, started.error().context, kRunFailed);
  const std::string id = started->value("id", "");
  if (!waits) co_return call.show(*started, id + "\n");

  const auto run =
      std::make_shared<AttachedRun>(call.executor, call, id, started->value("stack", ""));
  signals->async_wait([run, signals](const boost::system::error_code& error, int signal) {
    if (error) return;
    signals->clear();  // A second signal ends this process.
    run->interrupt(signal);
  });
  const int status = co_await run->follow();
  signals->cancel();
  co_return status;
}

}  // namespace

std::vector<CommandSpec> run_commands() {
  std::vector<FlagSpec> flags{
      repeatable({"env", "NAME=VALUE", "",
                  "Set an environment variable; a NAME alone takes its value from this shell",
                  false, 'e'}),
      {"user", "USER[:GROUP]", "", "Run as this user instead of the service's user", false, 'u'},
      {"workdir", "PATH", "", "Working directory in the container", false, 'w'},
      {"entrypoint", "PROGRAM", "", "Replace the service's entrypoint and default command"}};
  return {{.path = kRunCommand,
           .summary = "Run a one-off command with a service's image, settings and storage",
           .arguments = {"STACK.SERVICE", "-- COMMAND...?"},
           .flags = api_flags(
               with_waiting(kWaitsUnlessDetached, "the command has ended", std::move(flags))),
           .examples = "  # Migrate the database with the image and secrets of shop.web\n"
                       "  clouduler service run shop.web -- ./manage.py migrate\n",
           .run = calls(kContainerApi, run_one_off),
           .details = "Prints the command's output and exits with its status, or with 125 if the "
                      "command did not run or its result is unknown. The command gets no traffic "
                      "and is never run twice. Ctrl-C stops it. With --detach, only the instance "
                      "ID is printed."}};
}

}  // namespace app
