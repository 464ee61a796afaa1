#pragma once

#include <string>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "base/ports/timers.h"
#include "containers/adapters/docker/docker_api.h"

namespace adapters {

/// Detects whether Docker is still copying files into volumes, which its API does not report.
class VolumeGrowth {
 public:
  VolumeGrowth(DockerApi& api, ports::Timers& timers) : api_(api), timers_(timers) {}

  /// Returns once the volumes have kept their sizes for half of `timeout`, and not before `timeout`
  /// has passed. A volume that cannot be measured counts as unchanged.
  ports::Task<void> await_stall(std::vector<std::string> volumes, core::Time timeout);

 private:
  ports::Task<std::string> measure(std::vector<std::string> volumes, core::Time timeout);

  DockerApi& api_;
  ports::Timers& timers_;
  WorkerPool thread_{1};
};

}  // namespace adapters
