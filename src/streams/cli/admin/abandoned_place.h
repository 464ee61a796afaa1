#pragma once

#include "base/cluster/nodes.h"
#include "streams/node/wal_look.h"

namespace app {

/// Looks at a write-ahead log where the command log says that it is, from this machine and with its
/// credentials, and changes nothing there.
ports::Task<drivers::WalLook> look_where_it_was(stream::ViewPtr view, cluster::LifeRow row);

}  // namespace app
