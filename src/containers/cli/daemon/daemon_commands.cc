#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/server/log_lines.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/adapters/drives/drive_marker.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/container_daemon.h"
#include "containers/cli/daemon/membership.h"
#include "containers/cli/daemon/peer_address.h"

namespace app {
namespace {

std::vector<FlagSpec> config_flags(std::vector<FlagSpec> own = {}) {
  std::vector<FlagSpec> flags{
      {"config", "FILE", "clouduler.yaml", "Who this node is; docs/containers.md lists its keys"}};
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

// ---- daemon ----------------------------------------------------------------------------------

core::Result<DaemonOptions> daemon_options(const Flags& flags) {
  DaemonOptions options;
  TRY(options.config, read_node_config(flags.text("config")));
  TRY(options.trusts_everybody, flags.on("insecure-allow-remote"));
  const NodeConfig& config = options.config;
  if (options.trusts_everybody && config.asks_loopback) {
    return flags.refuse("insecure-allow-remote", "api.loopback: token says the opposite");
  }
  const bool is_open = !config.api_listen.is_loopback() && config.api_certificate.empty();
  if (is_open && !options.trusts_everybody) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("{}: api.listen: {} reaches beyond this machine, where clients show tokens, "
                    "which others could read on the way: it needs api.tls_cert and api.tls_key. "
                    "--insecure-allow-remote permits everybody everything instead",
                    flags.text("config"), config.api_listen.text()));
  }
  options.log_level = flags.text("log-level");
  if (std::find(kLogLevels.begin(), kLogLevels.end(), options.log_level) == kLogLevels.end()) {
    return flags.refuse("log-level", "must be trace, debug, info, warn or error");
  }
  return options;
}

int run_daemon(const Invocation& invocation) {
  auto options = daemon_options(invocation.flags);
  if (!options) return complain("daemon", options.error());
  start_log(options->log_level);
  for (const std::string& mistake : options->config.mistakes) spdlog::warn("{}", mistake);
  ContainerDaemon daemon(std::move(*options));
  return daemon.run();
}

// ---- init, join, mark-drive ------------------------------------------------------------------

/// Names the drives that have no name yet, and says which cannot be used. A replicated one that
/// others have has one already: if it is missing, this is not that drive.
std::string mark_drives(const NodeConfig& config, bool is_first) {
  std::string notes;
  for (const auto& [name, drive] : config.drives) {
    const bool may_mark = is_first || !drive.is_replicated;
    const auto id =
        may_mark ? adapters::mark_drive(drive.path) : adapters::read_drive_id(drive.path);
    if (!id) notes += fmt::format("drive {}: {}\n", name, id.error().context);
  }
  return notes;
}

/// The token decides what a node becomes; its owner may have believed otherwise.
std::string note_role(const NodeConfig& config, const adapters::NodeIdentity& identity) {
  using container::NodeRole;
  const NodeRole role = identity.signer() ? NodeRole::voter : NodeRole::learner;
  if (!config.role || *config.role == role) return "";
  return fmt::format(
      "the token makes {} a {}, and node.role is {}: `clouduler node {} {}` on a "
      "member changes it\n",
      config.name, name_of(role), name_of(*config.role),
      role == NodeRole::voter ? "demote" : "promote", config.name);
}

const FlagSpec kJson{"json", "", "", "Print the result as JSON, for scripts"};

int end_with(const std::string& command, const Flags& flags, const ApiJson& json,
             const std::string& for_people) {
  const auto is_json = flags.on("json");
  if (!is_json) return complain(command, is_json.error());
  return finish(command, print(*is_json ? json.dump() + "\n" : for_people));
}

int end_of(const std::string& command, const NodeConfig& config, bool is_first,
           const core::Result<adapters::NodeIdentity>& identity, const Flags& flags) {
  if (!identity) return complain(command, identity.error());
  tell("{}{}", note_role(config, *identity), mark_drives(config, is_first));
  const std::string cluster = text_of(identity->cluster);
  return end_with(
      command, flags,
      {{"name", config.name}, {"id", core::raw(identity->node)}, {"cluster", cluster}},
      fmt::format("{} is node {} of cluster {}; start it with\n"
                  "  clouduler daemon --config {}\n",
                  config.name, core::raw(identity->node), cluster, flags.text("config")));
}

/// Reads the configuration for `init` and `join`, before they write anything. A node that joins
/// again keeps the configuration that it has been running with.
core::Result<NodeConfig> read_config_of_new_node(const std::string& file) {
  TRY(NodeConfig config, read_node_config(file));
  if (!config.mistakes.empty() && !adapters::load_identity(config.data_dir)) {
    return core::fail(core::Errc::invalid, config.mistakes.front());
  }
  TRY_VOID(peer_listen_address(config.address));
  return config;
}

int run_init(const Invocation& invocation) {
  const std::string& file = invocation.flags.text("config");
  const auto config = read_config_of_new_node(file);
  if (!config) return complain("init", config.error());
  return end_of("init", *config, true, found_cluster(*config), invocation.flags);
}

core::Result<std::string> read_token(const Flags& flags) {
  TRY(const std::string given, flags.either("token", "token-file"));
  if (given.empty()) {
    return core::fail(core::Errc::invalid,
                      "give --token-file: `clouduler node token` on a member prints what "
                      "belongs there");
  }
  if (given == "token") return flags.text("token");
  auto text = read_text(flags.text("token-file"));
  if (!text) return flags.refuse("token-file", "it cannot be read");
  while (text->ends_with('\n')) text->pop_back();
  return text;
}

int run_join(const Invocation& invocation) {
  const std::string& file = invocation.flags.text("config");
  const auto config = read_config_of_new_node(file);
  if (!config) return complain("join", config.error());
  const auto token = read_token(invocation.flags);
  if (!token) return complain("join", token.error());
  return end_of("join", *config, false, join_cluster(*config, *token), invocation.flags);
}

int run_mark_drive(const Invocation& invocation) {
  const std::string command = "mark-drive";
  const auto config = read_node_config(invocation.flags.text("config"));
  if (!config) return complain(command, config.error());
  const std::string& name = invocation.arguments.at(0);
  const auto drive = config->drives.find(name);
  if (drive == config->drives.end()) {
    return complain(command, fmt::format("{}: the configuration has no such drive", name), kUsage);
  }
  const auto id = adapters::mark_drive(drive->second.path);
  if (!id) return complain(command, id.error());
  return end_with(command, invocation.flags, {{"drive", name}, {"id", *id}}, *id + "\n");
}

}  // namespace

CommandSpec daemon_command() {
  return {.path = "daemon",
          .summary = "Run a container node",
          .arguments = {},
          .flags = config_flags(
              {{"log-level", "LEVEL", "info", "trace, debug, info, warn or error; to stderr"},
               {"insecure-allow-remote", "", "",
                "Ask nobody for a token, whatever machine they come from"}}),
          .examples =
              "  clouduler init && clouduler daemon\n"
              "      a cluster of one node, described by ./clouduler.yaml\n"
              "SIGTERM or Ctrl-C ends the daemon alone: containers go on, and the next start\n"
              "adopts them if it comes within failover.fence_timeout.\n",
          .run = run_daemon};
}

CommandSpec init_command() {
  return {.path = "init",
          .summary = "Make a container cluster whose first node this machine is",
          .arguments = {},
          .flags = config_flags({kJson}),
          .examples =
              "  echo 'node: {name: a}' > clouduler.yaml\n"
              "  clouduler init\n",
          .run = run_init};
}

CommandSpec join_command() {
  return {.path = "join",
          .summary = "Enter a container cluster with a token from one of its nodes",
          .arguments = {},
          .flags = config_flags({{"token", "TOKEN", "",
                                  "What `clouduler node token` printed; a shell keeps it in its "
                                  "history, so rather use the next one"},
                                 {"token-file", "FILE", "", "A file that holds it; - is stdin"},
                                 kJson}),
          .examples =
              "  clouduler node token > token           on a member\n"
              "  clouduler join --token-file token      here, then: clouduler daemon\n",
          .run = run_join};
}

CommandSpec mark_drive_command() {
  return {.path = "mark-drive",
          .summary = "Name a new drive, so that nodes know it from an empty folder",
          .arguments = {"NAME"},
          .flags = config_flags({kJson}),
          .examples =
              "  clouduler mark-drive shared\n"
              "      once it is mounted, on any one node; init and join do it for the drives\n"
              "      that are configured then\n",
          .run = run_mark_drive};
}

}  // namespace app
