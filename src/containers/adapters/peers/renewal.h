#pragma once

#include <string>

#include "base/adapters/files/worker_pool.h"
#include "base/ports/signal.h"
#include "containers/adapters/peers/hub.h"

namespace adapters {

/// TlsPeers::run_renewal. `disk` is used until the hub is stopped.
ports::Task<void> run_renewal(PeerHubPtr hub, ports::Signal& stopped, WorkerPool& disk,
                              std::string data_dir);

}  // namespace adapters
