#include <cstdlib>

#include "containers/cli/commands.h"
#include "containers/cli/exec/exec_client.h"
#include "containers/cli/exec/local_terminal.h"

namespace app {
namespace {

constexpr const char* kExecCommand = "instance exec";

/// As in Docker, a bare NAME passes on this process's variable if it is set.
std::vector<std::string> exec_environment(const Flags& flags) {
  std::vector<std::string> entries;
  for (const std::string& entry : flags.list("env")) {
    if (entry.empty() || entry.find('=') != std::string::npos) {
      entries.push_back(entry);
    } else if (const char* value = std::getenv(entry.c_str())) {
      entries.push_back(entry + "=" + value);
    }
  }
  return entries;
}

core::Result<ExecJob> exec_job(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  ExecJob job;
  container::ExecOptions& options = job.options;
  TRY_VOID(read_stream_flags(flags, options));
  TRY(job.api, admin_options(invocation, kContainerApi));
  job.instance = invocation.arguments.at(0);
  options.command.assign(invocation.arguments.begin() + 1, invocation.arguments.end());
  options.env = exec_environment(flags);
  options.user = flags.text("user");
  options.workdir = flags.text("workdir");
  TRY_VOID(container::check_exec_options(options));
  return job;
}

int exec_in_instance(const Invocation& invocation) {
  const auto job = exec_job(invocation);
  return job ? run_exec(*job) : complain(kExecCommand, job.error());
}

}  // namespace

std::vector<CommandSpec> exec_commands() {
  return {{
      .path = kExecCommand,
      .summary = "Run a command in the container of an instance on any node",
      .arguments = {"ID", "-- COMMAND..."},
      .flags = api_flags(
          {{"interactive", "", "", "Send stdin to the command", false, 'i'},
           {"tty", "", "", "Run the command in a terminal", false, 't'},
           repeatable({"env", "NAME=VALUE", "",
                       "Set an environment variable; NAME alone passes on its local value", false,
                       'e'}),
           {"user", "USER[:GROUP]", "", "Run as this user instead of the container's", false, 'u'},
           {"workdir", "DIR", "", "Run in this directory of the container", false, 'w'}}),
      .examples = "  # Open a shell\n"
                  "  clouduler instance exec -it shop.web.1 -- sh\n"
                  "  # Run a command as another user\n"
                  "  clouduler instance exec -u postgres shop.db.1 -- pg_dump shop\n",
      .run = exec_in_instance,
      .details = "Exits with the command's status, or with 125 if the connection is lost and that "
                 "status is unknown. The command and the caller are written to the node's log.",
  }};
}

}  // namespace app
