#include "containers/cli/commands.h"

#include "base/cli/client/token_commands.h"
#include "base/cli/command.h"
#include "main/command_line.h"
#include "streams/cli/kafka/kafka_commands.h"
#include "streams/cli/stream_commands.h"

namespace app {

const std::vector<GroupSpec>& groups() {
  static const std::vector<GroupSpec> list{
      {"stream", "Create, fill, read and follow streams"},
      {"topic", "Create, look at and delete topics of Kafka's protocol"},
      {"group", "Look at Kafka's groups of consumers, and where they are"},
      {"token", "Say who may do what with streams, or with a container cluster (also: admin user)"},
      {"admin", "Look at a stream node and its cluster, and help it when something is lost"},
      {"node", "Add, look at, empty and remove the nodes of a container cluster"},
      {"stack", "Run compose files on a container cluster"},
      {"instance", "Look at what a container cluster runs, and move it"},
      {"config", "Keep files that the stacks of a container cluster read"},
      {"secret", "Keep passwords and keys for the stacks of a container cluster"},
      {"backup", "Keep what a container cluster runs in a git repository"},
      {"recovery-key", "Make what opens a container cluster's backup"},
      {"settings", "Read and change what holds for a whole container cluster"},
  };
  return list;
}

std::vector<CommandSpec> all_commands() {
  std::vector<CommandSpec> commands{serve_command()};
  for (auto& command : stream_commands()) commands.push_back(std::move(command));
  for (auto& command : topic_commands()) commands.push_back(std::move(command));
  for (auto& command : group_commands()) commands.push_back(std::move(command));
  commands.push_back(produce_command());
  commands.push_back(consume_command());
  for (auto& command : token_commands()) commands.push_back(std::move(command));
  for (auto& command : admin_commands()) commands.push_back(std::move(command));
  commands.push_back(abandon_wal_command());
  commands.push_back(fsck_command());
  commands.push_back(bench_command());
  commands.push_back(verify_command());
  for (const auto& command :
       {daemon_command(), init_command(), join_command(), mark_drive_command(), emergency_command(),
        restore_command(), guard_command(), git_worker_command(), stack_check_command()}) {
    commands.push_back(command);
  }
  for (const auto& group : {node_commands(), stack_commands(), instance_commands(), file_commands(),
                            backup_commands(), settings_commands()}) {
    commands.insert(commands.end(), group.begin(), group.end());
  }
  commands.push_back(doctor_command());
  commands.push_back(completion_command());
  return commands;
}

}  // namespace app
