#include "main/dry_run_guard.h"

#include <algorithm>
#include <array>

namespace app {
namespace {

// clang-format off
constexpr auto kExemptFromDryRun = std::to_array<std::string_view>({
    // These change nothing.
    "stream read", "stream tail", "stream head", "stream ls", "admin cluster", "admin nodes",
    "admin stream", "admin failovers", "admin report-problems",
    "admin backups", "admin verify-backup", "topic ls",
    "topic describe", "group ls", "group describe", "stack check", "stack ls", "stack ps",
    "stack config", "stack history", "stack logs", "stack stats", "service ls", "service inspect",
    "service ps", "service logs", "instance ls", "instance logs", "instance health", "node tokens",
    "node ls", "node inspect", "node stats", "cluster status", "events", "network status",
    "network ls", "network inspect", "volume ls", "volume inspect", "volume jobs",
    "volume backups",
    "volume backup-status", "drive ls", "storage status", "registry ls", "config ls",
    "config inspect", "secret ls", "secret inspect", "settings get", "backup status", "token ls",
    "consume", "status", "doctor", "fsck", "openapi", "completion", "notify ls",
    "context ls", "context inspect", "https status",
    // A server and its helper processes must start in any environment.
    "serve", "daemon", "network-agent", "drive-worker", "git-worker", "guard", "stop-node",
    "dial-stdio", "setup-node",
});
// clang-format on

/// Whether the flags select a mode of the command that only reports.
bool only_reports(const CommandSpec& command, const Flags& flags) {
  if (command.path == "admin abandon-objects") return !flags.is_typed("i-accept-loss");
  const bool has_status = command.path == "admin erase" || command.path == "topic compact";
  return has_status && flags.on("status").value_or(false);
}

}  // namespace

std::span<const std::string_view> commands_exempt_from_dry_run() {
  return kExemptFromDryRun;
}

bool is_exempt_from_dry_run(const CommandSpec& command, const Flags& given) {
  return std::ranges::contains(kExemptFromDryRun, command.path) || only_reports(command, given);
}

core::Result<void> check_dry_run_variable(const CommandSpec& command, const Flags& given,
                                          const Environment& environment) {
  if (std::ranges::count(command.flags, "dry-run", &FlagSpec::name) > 0) return {};
  if (is_exempt_from_dry_run(command, given)) return {};
  const Flags flags({dry_run_flag("")}, {}, environment);
  TRY(const bool is_dry_run, flags.on("dry-run"));
  if (!is_dry_run) return {};
  return flags.refuse(
      "dry-run", "this command has no preview, so nothing was done; unset the variable to run it");
}

}  // namespace app
