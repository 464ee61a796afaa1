#pragma once

#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "base/cli/command.h"
#include "containers/model/api/cluster.h"
#include "containers/model/api/stacks.h"

namespace app {

// What a user types of the container service, one function a group; commands.cc lists them.
CommandSpec daemon_command();
CommandSpec init_command();
CommandSpec join_command();
CommandSpec mark_drive_command();
CommandSpec emergency_command();
CommandSpec rotate_keys_command();
std::vector<CommandSpec> node_commands();
std::vector<CommandSpec> status_commands();  // cluster status, events and service ps
std::vector<CommandSpec> stack_commands();
std::vector<CommandSpec> instance_commands();
std::vector<CommandSpec> service_commands();
std::vector<CommandSpec> network_commands();
std::vector<CommandSpec> settings_commands();
std::vector<CommandSpec> file_commands();  // config and secret
std::vector<CommandSpec> backup_commands();
std::vector<CommandSpec> exec_commands();
std::vector<CommandSpec> log_commands();
std::vector<CommandSpec> stats_commands();
std::vector<CommandSpec> registry_commands();
std::vector<CommandSpec> notify_commands();
std::vector<CommandSpec> volume_commands();
std::vector<CommandSpec> drive_commands();
std::vector<CommandSpec> storage_commands();
std::vector<CommandSpec> run_commands();
std::vector<CommandSpec> stop_commands();
CommandSpec service_restart_command();
CommandSpec service_scale_command();
CommandSpec stack_history_command();
CommandSpec stack_rollback_command();
CommandSpec cluster_rebalance_command();
std::vector<CommandSpec> stack_config_commands();
CommandSpec restore_command();
CommandSpec git_worker_command();
CommandSpec drive_worker_command();
CommandSpec stop_node_command();
CommandSpec guard_command();
CommandSpec network_agent_command();
CommandSpec stack_check_command();
CommandSpec deploy_streams_command();

/// Runs `stack deploy` and returns its exit status. The invocation has deploy_flags(), of which
/// `api` replaces those of the connection.
int deploy_stack(const Invocation& invocation, const AdminOptions& api);
std::vector<FlagSpec> deploy_flags();

/// What the daemon starts as a process of its own: git_worker_command().
constexpr const char* kGitWorker = "git-worker";

/// The responses of /v1/nodes and /v1/stacks as tables.
std::string stack_table(const Reply<api::StackList>& list);
std::string node_table(const Reply<api::NodeList>& list);

/// Replaces the `verdict` of each row by its state, which fits into a table's cell.
ApiJson with_short_verdicts(ApiJson rows);

/// Lists the instances, the stopping containers and the volumes that stay on their node.
std::string instance_table(api::InstanceList list);

}  // namespace app
