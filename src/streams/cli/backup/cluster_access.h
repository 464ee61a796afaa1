#pragma once

#include "base/cli/client/endpoints.h"
#include "streams/cli/backup/repository_access.h"
#include "streams/node/backup_client/backup_routes.h"

namespace app {

/// Connects a command to the admin listeners of `nodes`, its watchdog and stderr.
drivers::BackupClientSetup backup_client_setup(const RepositoryCall& call, const Endpoints& nodes,
                                               core::Random& random);

}  // namespace app
