#include "base/cli/command.h"
#include "containers/cli/commands.h"
#include "containers/guard/process.h"

namespace app {
namespace {

constexpr const char* kGuardCommand = "guard";

int run(const Invocation& invocation) {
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
  return {
      .path = kGuardCommand,
      .summary = "Start what kills this machine's containers if the daemon cannot",
      .arguments = {},
      .flags = {{"directory", "DIR", "/run/clouduler", "Of its socket and of what it remembers"},
                {"group", "NAME", "node", "This node in the names of cgroups: letters, digits"},
                {"slices", "", "", "Docker has systemd make its cgroups"},
                {"watchdog", "DEVICE", "", "The machine's watchdog, to be kicked every second"}},
      .examples =
          "  clouduler guard --directory /run/clouduler/a --group a\n"
          "The daemon does this by itself. docs/guard.md says what comes of it.\n",
      .run = run};
}

}  // namespace app
