#pragma once

#include <vector>

#include "base/cli/command.h"

namespace app {

/// `volume backup`, `volume backups` and `volume restore`.
std::vector<CommandSpec> volume_backup_commands();

/// `volume backup-setup`, `backup-method`, `backup-status`, `backup-resume` and `volume quota`.
std::vector<CommandSpec> volume_policy_commands();

}  // namespace app
