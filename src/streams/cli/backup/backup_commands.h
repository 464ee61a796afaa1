#pragma once

#include "base/cli/command.h"

namespace app {

CommandSpec admin_backup_command();
CommandSpec admin_backups_command();
CommandSpec admin_verify_backup_command();
CommandSpec admin_prune_backups_command();
CommandSpec admin_restore_command();
CommandSpec admin_repair_command();

}  // namespace app
