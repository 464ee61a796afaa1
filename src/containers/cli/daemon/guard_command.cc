#include "base/cli/command.h"
#include "containers/cli/commands.h"
#include "containers/guard/process.h"

namespace app {
namespace {

constexpr const char* kGuardCommand = "guard";

int run_guard_command(const Invocation& invocation) {
  const auto slices = invocation.flags.on("slices");
  if (!slices) return complain(kGuardCommand, slices.error());
  const guard::ProcessOptions options{.directory = invocation.flags.text("directory"),
                                      .group = invocation.flags.text("group"),
                                      .has_slices = *slices,
                                      .watchdog = invocation.flags.text("watchdog")};
  const auto started = guard::start(options);
  // Another one does what this one would have done.
  if (started || started.error().code == core::Errc::conflict) return kDone;
  return complain(kGuardCommand, started.error());
}

}  // namespace

CommandSpec guard_command() {
  return {.path = kGuardCommand,
          .summary = "Start the guard, which kills containers if the daemon cannot",
          .arguments = {},
          .flags = {{"directory", "DIR", "/run/clouduler",
                     "Directory for the guard's socket and state file"},
                    {"group", "NAME", "node",
                     "Name of this node in cgroup names; letters and digits only"},
                    {"slices", "", "",
                     "Use systemd slices, as required when Docker uses the systemd cgroup driver"},
                    {"watchdog", "DEVICE", "",
                     "Hardware watchdog device that the guard resets every second"}},
          .examples =
              "  # Start a guard for node a\n"
              "  clouduler guard --directory /run/clouduler/a --group a\n",
          .run = run_guard_command,
          .details =
              "The daemon starts the guard automatically, so you do not need to run this command "
              "yourself. See docs/internals/guard.md."};
}

}  // namespace app
