#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/server/log_lines.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/config_file.h"
#include "containers/cli/daemon/container_daemon.h"
#include "containers/cli/daemon/membership.h"
#include "containers/cli/daemon/node_drives.h"
#include "containers/cli/daemon/peer_address.h"

namespace app {
namespace {

std::vector<FlagSpec> config_flags(std::vector<FlagSpec> own = {}) {
  std::vector<FlagSpec> flags{config_flag()};
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

std::vector<FlagSpec> new_node_flags(const std::vector<FlagSpec>& own) {
  std::vector<FlagSpec> flags = config_flags(new_config_flags());
  flags.insert(flags.end(), own.begin(), own.end());
  return flags;
}

// ---- daemon ----------------------------------------------------------------------------------

core::Result<DaemonOptions> daemon_options(const Flags& flags) {
  DaemonOptions options;
  TRY(options.config, read_node_config(find_config(flags)));
  TRY(options.trusts_everybody, flags.on("insecure-allow-remote"));
  const NodeConfig& config = options.config;
  if (options.trusts_everybody && config.loopback == LoopbackAccess::token) {
    return flags.refuse("insecure-allow-remote",
                        "cannot be combined with `api.loopback: token` in the configuration file");
  }
  const bool is_open = !config.api_listen.is_loopback() && config.api_certificate.empty();
  if (is_open && !options.trusts_everybody) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("{}: api.listen: {} is not a loopback address, so access tokens would cross "
                    "the network unencrypted. Set api.tls_cert and api.tls_key, or pass "
                    "--insecure-allow-remote to give every client full access without a token",
                    find_config(flags), config.api_listen.text()));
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
  if (options->config.loopback == LoopbackAccess::open) {
    spdlog::warn("{}; {} in {}", kOpenLoopbackRisk, kOpenLoopbackRemedy,
                 find_config(invocation.flags));
  }
  ContainerDaemon daemon(std::move(*options));
  return daemon.run();
}

// ---- init, join, mark-drive ------------------------------------------------------------------

/// Names the drives that have no name yet, and says which cannot be used. A replicated one that
/// others have has one already: if it is missing, this is not that drive.
std::string mark_drives(const NodeConfig& config, bool is_first) {
  std::string notes;
  for (const auto& [name, drive] : config.drives) {
    if (drive.ceph) continue;  // The daemon marks it.
    const auto id = drive_id_at(drive.path, is_first || !drive.is_replicated);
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
      "{} joined as a {} because the join token sets the role, but node.role is {}. To change the "
      "role, run `clouduler node {} {}` on a cluster member\n",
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

/// Writes the configuration from the flags if there is none. True: it did.
core::Result<bool> write_config_if_missing(const Flags& flags, const std::string& file) {
  TRY(const bool exists, adapters::exists(file));
  if (exists) return false;
  TRY(const std::string text, new_config_text(flags, read_machine_defaults(), file));
  const std::filesystem::path path = std::filesystem::absolute(file);
  if (const int error = adapters::make_directories(path.parent_path()); error != 0) {
    return adapters::disk_failure("cannot create", path.parent_path(), error);
  }
  TRY_VOID(adapters::replace_file(path.parent_path(), path.filename(), text));
  return true;
}

/// Reads the configuration for `init` and `join`, before they write any state. A node that joins
/// again keeps the configuration that it has been running with.
core::Result<NodeConfig> read_config_of_new_node(const Flags& flags, const std::string& file) {
  TRY(NodeConfig config, read_node_config(file));
  TRY_VOID(check_flags_match(flags, config, file));
  if (!config.mistakes.empty() && !adapters::load_identity(config.data_dir)) {
    return core::fail(core::Errc::invalid, config.mistakes.front());
  }
  TRY_VOID(peer_listen_address(config.address));
  return config;
}

using EnterCluster = std::function<core::Result<adapters::NodeIdentity>(const NodeConfig&)>;

int make_node(const std::string& command, const Flags& flags, const EnterCluster& enter) {
  const std::string file = find_config(flags);
  const auto is_new = write_config_if_missing(flags, file);
  if (!is_new) return complain(command, is_new.error());
  const auto config = read_config_of_new_node(flags, file);
  const auto identity = config.and_then(enter);
  if (!identity) {
    if (*is_new) (void)adapters::remove_file(file);  // The next attempt may have other flags.
    return complain(command, identity.error());
  }
  if (*is_new) {
    tell("wrote {}; other nodes will connect to this node at {}\n", file, config->address.text());
  }
  tell("{}{}", note_role(*config, *identity), mark_drives(*config, command == "init"));
  const std::string cluster = text_of(identity->cluster);
  return end_with(command, flags,
                  {{"name", config->name}, {"id", core::raw(identity->node)}, {"cluster", cluster}},
                  fmt::format("{} is node {} of cluster {}; start it with\n  {}\n", config->name,
                              core::raw(identity->node), cluster, start_command(file)));
}

int run_init(const Invocation& invocation) {
  return make_node("init", invocation.flags,
                   [](const NodeConfig& config) { return found_cluster(config); });
}

core::Result<std::string> read_token(const Flags& flags) {
  TRY(const std::string given, flags.either("token", "token-file"));
  if (given.empty()) {
    return core::fail(core::Errc::invalid,
                      "a join token is required: create one with `clouduler node token` on a "
                      "cluster member and pass it with --token-file");
  }
  if (given == "token") return flags.text("token");
  auto text = read_text(flags.text("token-file"));
  if (!text) return flags.refuse("token-file", "cannot read the file");
  while (text->ends_with('\n')) text->pop_back();
  return text;
}

int run_join(const Invocation& invocation) {
  const auto join = [&](const NodeConfig& config) -> core::Result<adapters::NodeIdentity> {
    TRY(const std::string token, read_token(invocation.flags));
    return join_cluster(config, token);
  };
  return make_node("join", invocation.flags, join);
}

int run_mark_drive(const Invocation& invocation) {
  const std::string command = "mark-drive";
  const auto config = read_node_config(find_config(invocation.flags));
  if (!config) return complain(command, config.error());
  const std::string& name = invocation.arguments.at(0);
  const auto drive = config->drives.find(name);
  if (drive == config->drives.end()) {
    return complain(
        command, fmt::format("drive '{}' is not defined in the configuration file", name), kUsage);
  }
  const bool is_managed = drive->second.ceph.has_value();
  const auto id = drive_id_at(drive->second.path, !is_managed);
  if (!id && is_managed && id.error().code == core::Errc::not_found) {
    return end_with(command, invocation.flags, {{"drive", name}, {"id", nullptr}},
                    fmt::format("the daemon marks drive {} when it mounts CephFS\n", name));
  }
  if (!id) return complain(command, id.error());
  return end_with(command, invocation.flags, {{"drive", name}, {"id", *id}}, *id + "\n");
}

}  // namespace

CommandSpec daemon_command() {
  return {.path = "daemon",
          .summary = "Run a container node",
          .arguments = {},
          .flags = config_flags(
              {{"log-level", "LEVEL", "info",
                "Minimum level of messages logged to stderr: trace, debug, info, warn or error"},
               {"insecure-allow-remote", "", "",
                "Give clients on other machines full API access without an access token"}}),
          .examples =
              "  # Create a single-node cluster and run it\n"
              "  clouduler init && clouduler daemon\n"
              "  # Run a node with a specific configuration file\n"
              "  clouduler daemon --config /etc/clouduler/clouduler.yaml\n",
          .run = run_daemon,
          .details =
              "SIGTERM or Ctrl-C stops only the daemon. Its containers keep running, and a daemon "
              "that restarts within failover.fence_timeout adopts them."};
}

CommandSpec init_command() {
  return {.path = "init",
          .summary = "Create a container cluster with this machine as its first node",
          .arguments = {},
          .flags = new_node_flags({kJson}),
          .examples =
              "  # Create a cluster with the default settings\n"
              "  clouduler init\n"
              "  # Set the node's name, peer address and a label\n"
              "  clouduler init --name a --address 10.0.0.1 --label zone=east\n",
          .run = run_init,
          .details =
              "If there is no configuration file, this command writes one. For root, the file is "
              "/etc/clouduler/clouduler.yaml."};
}

CommandSpec join_command() {
  return {.path = "join",
          .summary = "Join this machine to an existing container cluster",
          .arguments = {},
          .flags = new_node_flags(
              {{"token", "TOKEN", "",
                "Join token from `clouduler node token`; prefer --token-file, which stays out of "
                "shell history"},
               {"token-file", "FILE", "", "File that contains the join token, or - for stdin"},
               kJson}),
          .examples =
              "  # Join with a token that `clouduler node token > token` created on a member\n"
              "  clouduler join --token-file token\n"
              "  # Join under a specific name and peer address\n"
              "  clouduler join --token-file token --name b --address 10.0.0.2\n",
          .run = run_join,
          .details =
              "If there is no configuration file, this command writes one. After joining, start "
              "the node with `clouduler daemon`."};
}

CommandSpec mark_drive_command() {
  return {.path = "mark-drive",
          .summary = "Write an ID file to a new drive so that nodes can use it",
          .arguments = {"NAME"},
          .flags = config_flags({kJson}),
          .examples =
              "  # Mark the drive named shared, after mounting it\n"
              "  clouduler mark-drive shared\n",
          .run = run_mark_drive,
          .details =
              "Nodes use the ID file to distinguish a mounted drive from an empty mount point. "
              "Mark a replicated drive once, on any node. `init` marks all drives in the "
              "configuration file, and `join` marks the local ones."};
}

}  // namespace app
