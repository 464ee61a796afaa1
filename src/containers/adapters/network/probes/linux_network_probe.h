#pragma once

#include <utility>

#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/network/ingress/listeners.h"
#include "containers/adapters/network/probes/prober.h"
#include "containers/ports/network_probe.h"

namespace adapters {

class LinuxNetworkProbe final : public ports::NetworkProbe {
 public:
  using Results = std::vector<container::ProbeResult>;
  using Users = std::map<std::string, std::string>;

  ports::Task<Results> probe() override {
    return or_empty(workers_.run([]() -> core::Result<Results> { return network::run_probes(); }));
  }

  ports::Task<Users> port_users(std::vector<std::string> ports) override {
    return or_empty(workers_.run([ports = std::move(ports)]() -> core::Result<Users> {
      return network::find_port_users(ports);
    }));
  }

 private:
  /// A task fails only if it is cancelled.
  template <class T>
  static ports::Task<T> or_empty(ports::Task<core::Result<T>> task) {
    auto result = co_await std::move(task);
    co_return std::move(result).value_or(T());
  }

  WorkerPool workers_{2};  // A deploy does not wait for a probe.
};

}  // namespace adapters
