#include "streams/cli/stream_commands.h"

namespace app {

std::vector<CommandSpec> stream_commands() {
  return {stream_create_command(), stream_append_command(), stream_read_command(),
          stream_tail_command(),   stream_head_command(),   stream_ls_command(),
          stream_close_command(),  stream_delete_command(), stream_trim_command()};
}

std::vector<CommandSpec> stream_backup_commands() {
  return {admin_backup_command(),
          admin_backups_command(),
          admin_verify_backup_command(),
          admin_prune_backups_command(),
          admin_restore_command(),
          admin_repair_command(),
          recover_command(),
          abandon_objects_command()};
}

}  // namespace app
