#pragma once

#include <functional>

#include "containers/ports/ceph_host.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Carries out plan_evictions() while this node's mount of the storage stalls. It only shortens the
/// stall: Ceph would evict the same clients after mds_reconnect_timeout. Never returns.
ports::Task<void> evict_failed_clients(const ModuleContext& context, ports::CephHost& host,
                                       std::function<bool()> is_stalled);

}  // namespace drivers
