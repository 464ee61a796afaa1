#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ports/task.h"
#include "containers/model/network/probe_plan.h"

namespace ports {

/// Examines the cluster network of this machine without changing it. Called from one thread; calls
/// overlap. containers/adapters/network/probes and sim/containers/network implement it.
class NetworkProbe {
 public:
  NetworkProbe() = default;
  NetworkProbe(const NetworkProbe&) = delete;
  NetworkProbe& operator=(const NetworkProbe&) = delete;
  virtual ~NetworkProbe() = default;

  /// Sends the test packets of the plan that is in effect, which takes up to about ten seconds.
  /// Returns nothing if the network is not installed.
  virtual Task<std::vector<container::ProbeResult>> probe() = 0;

  /// Describes the programs that listen on any of the ports, such as `80/tcp`, by port.
  virtual Task<std::map<std::string, std::string>> port_users(std::vector<std::string> ports) = 0;
};

}  // namespace ports
