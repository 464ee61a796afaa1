#pragma once

#include "base/cli/command.h"

namespace app {

// The top-level commands of the stream service.
std::vector<CommandSpec> stream_commands();
std::vector<CommandSpec> admin_commands();
CommandSpec abandon_wal_command();
std::vector<CommandSpec> stream_backup_commands();  // Backup, restore and recovery.
std::vector<CommandSpec> topic_commands();
std::vector<CommandSpec> group_commands();
CommandSpec produce_command();
CommandSpec consume_command();
CommandSpec fsck_command();
CommandSpec bench_command();
CommandSpec verify_command();

// `clouduler stream ...`, one function for each; stream_commands() lists them.
CommandSpec stream_create_command();
CommandSpec stream_append_command();
CommandSpec stream_read_command();
CommandSpec stream_tail_command();
CommandSpec stream_head_command();
CommandSpec stream_ls_command();
CommandSpec stream_close_command();
CommandSpec stream_delete_command();
CommandSpec stream_trim_command();

// The parts of the other lists.
CommandSpec topic_compact_command();
CommandSpec abandon_objects_command();
CommandSpec admin_retention_command();
CommandSpec admin_erase_command();
CommandSpec recover_command();
CommandSpec admin_report_problems_command();
CommandSpec admin_backup_command();
CommandSpec admin_backups_command();
CommandSpec admin_verify_backup_command();
CommandSpec admin_prune_backups_command();
CommandSpec admin_restore_command();
CommandSpec admin_repair_command();
std::vector<CommandSpec> balance_commands();

}  // namespace app
