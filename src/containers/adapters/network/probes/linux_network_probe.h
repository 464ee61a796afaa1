#pragma once

#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/network/ingress/listeners.h"
#include "containers/adapters/network/probes/prober.h"
#include "containers/ports/network_probe.h"

namespace adapters {

class LinuxNetworkProbe final : public ports::NetworkProbe {
 public:
  ports::Task<std::vector<container::ProbeResult>> probe() override {
    return workers_.run([] { return network::run_probes(); });
  }

  ports::Task<std::map<std::string, std::string>> port_users(
      std::vector<std::string> ports) override {
    return workers_.run([ports = std::move(ports)] { return network::find_port_users(ports); });
  }

 private:
  WorkerPool workers_{2};  // A deploy does not wait for a probe.
};

}  // namespace adapters
