#include "containers/cli/commands.h"

#include <map>

#include "base/cli/client/contexts.h"
#include "base/cli/client/token_commands.h"
#include "base/cli/command.h"
#include "containers/cli/https/https_commands.h"
#include "containers/cli/remote/remote_commands.h"
#include "containers/cli/volumes/backup_commands.h"
#include "containers/cli/volumes/move_commands.h"
#include "main/command_line.h"
#include "main/openapi_command.h"
#include "main/status_command.h"
#include "streams/cli/server/serve.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

/// The commands that list, remove or show a group's own resource under another verb than `ls`, `rm`
/// or `inspect`. docs/internals/command-line.md has the rules, and the commands that get no alias.
const std::map<std::string, std::string>& standard_aliases() {
  // clang-format off
  static const std::map<std::string, std::string> kAliases{
      {"admin nodes", "ls"}, {"settings get", "ls"},
      {"stream delete", "rm"}, {"topic delete", "rm"}, {"group delete", "rm"},
      {"admin remove", "rm"}, {"storage remove", "rm"},
      {"stream head", "inspect"}, {"topic describe", "inspect"}, {"group describe", "inspect"},
      {"cluster status", "inspect"}, {"storage status", "inspect"}, {"backup status", "inspect"},
      {"https status", "inspect"}};
  // clang-format on
  return kAliases;
}

}  // namespace

const std::vector<GroupSpec>& groups() {
  static const std::vector<GroupSpec> list{
      {"stream", "Create, append to, read and follow streams",
       "  # Create a stream and follow it\n"
       "  clouduler stream create orders\n"
       "  clouduler stream tail orders\n"},
      {"topic", "Manage Kafka topics",
       "  # List the topics\n"
       "  clouduler topic ls\n"},
      {"group", "Inspect and manage Kafka consumer groups",
       "  # List the consumer groups\n"
       "  clouduler group ls\n"},
      {"token", "Manage the access tokens of either service (alias: admin user)",
       "  # List the access tokens of a stream cluster\n"
       "  clouduler token ls\n"},
      {"context", "Save and select the addresses and credentials of clusters",
       "  # Save a context for two nodes, and send later commands to them\n"
       "  clouduler context create prod --api ssh://root@a,ssh://root@b\n"
       "  clouduler context use prod\n"},
      {"admin", "Inspect, operate and repair a stream cluster",
       "  # List the nodes of the stream cluster\n"
       "  clouduler admin nodes\n"},
      {"node", "Add, inspect, drain and remove container nodes",
       "  # List the nodes, then drain node b\n"
       "  clouduler node ls\n"
       "  clouduler node drain b --wait\n"},
      {"stack", "Deploy and manage compose stacks",
       "  # Deploy ./compose.yaml and list its instances\n"
       "  clouduler stack deploy shop\n"
       "  clouduler stack ps shop\n"},
      {"service", "Inspect, restart and scale services, and read their logs",
       "  # List the services of all stacks\n"
       "  clouduler service ls\n"},
      {"network", "Inspect and manage the networks that span a container cluster",
       "  # Check the tunnels between the nodes, then list the networks\n"
       "  clouduler network status\n"
       "  clouduler network ls\n"},
      {"instance", "Inspect and move instances, and run commands in them",
       "  # List the instances of all stacks\n"
       "  clouduler instance ls\n"},
      {"volume", "List, move, back up, restore and remove volumes",
       "  # List the volumes on all nodes\n"
       "  clouduler volume ls\n"},
      {"drive", "Inspect the drives of a container cluster",
       "  # Show each drive on each node\n"
       "  clouduler drive ls\n"},
      {"storage", "Manage replicated storage on the nodes' own disks",
       "  # Show whether the storage survives another failure\n"
       "  clouduler storage status\n"},
      {"registry", "Manage the registry logins of a container cluster",
       "  # List the logins\n"
       "  clouduler registry ls\n"},
      {"https", "Serve the domains of a container cluster over HTTPS",
       "  # Turn HTTPS on, then show the domains and their certificates\n"
       "  clouduler https enable --email admin@example.com\n"
       "  clouduler https status\n"},
      {"notify", "Send the problems of a container cluster to webhooks",
       "  # List the webhooks\n"
       "  clouduler notify ls\n"},
      {"cluster", "Create a container cluster, show its status, and rebalance its instances",
       "  # Show which instances would move, then ask for confirmation\n"
       "  clouduler cluster rebalance\n"},
      {"config", "Manage configuration files for stacks",
       "  # List the configs\n"
       "  clouduler config ls\n"},
      {"secret", "Manage encrypted secrets for stacks",
       "  # List the names of the secrets\n"
       "  clouduler secret ls\n"},
      {"backup", "Back up a container cluster to a git repository",
       "  # Show the state of the backup\n"
       "  clouduler backup status\n"},
      {"recovery-key", "Manage the key that decrypts a container cluster's backup",
       "  # Create a recovery key\n"
       "  clouduler recovery-key create\n"},
      {"settings", "Show and change the settings of a container cluster",
       "  # Show the settings\n"
       "  clouduler settings get\n"},
  };
  return list;
}

std::vector<CommandSpec> all_commands() {
  std::vector<CommandSpec> commands;
  const auto add = [&commands](std::vector<CommandSpec> more) {
    for (CommandSpec& command : more) commands.push_back(std::move(command));
  };
  add({serve_command()});
  for (const auto list :
       {stream_commands, topic_commands, group_commands, token_commands, admin_commands})
    add(list());
  add({produce_command(), consume_command(), admin_retention_command(), admin_erase_command(),
       abandon_wal_command()});
  add(stream_backup_commands());
  add({fsck_command(), bench_command(), verify_command(), daemon_command(), init_command(),
       join_command(), mark_drive_command(), emergency_command(), restore_command(),
       guard_command(), network_agent_command(), git_worker_command(), drive_worker_command(),
       stop_node_command(), stack_check_command()});
  for (const auto list : {context_commands, machine_commands, ssh_helper_commands}) add(list());
  for (const auto list : {node_commands, stack_commands, service_commands, status_commands,
                          instance_commands, stack_config_commands, stop_commands})
    add(list());
  add({stack_history_command(), stack_rollback_command(), service_restart_command(),
       service_scale_command(), cluster_rebalance_command()});
  for (const auto list :
       {run_commands, exec_commands, log_commands, stats_commands, volume_commands,
        volume_move_commands, volume_archive_commands, volume_backup_commands,
        volume_policy_commands, drive_commands, storage_commands, registry_commands,
        network_commands, file_commands, backup_commands, settings_commands})
    add(list());
  add(notify_commands());
  add(https_commands());
  add({deploy_streams_command()});
  add({status_command(), doctor_command(), openapi_command(), completion_command()});
  for (CommandSpec& command : commands) {
    const auto alias = standard_aliases().find(command.path);
    if (alias != standard_aliases().end()) command.alias = alias->second;
  }
  return commands;
}

}  // namespace app
