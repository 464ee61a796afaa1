#pragma once

#include <map>

#include "containers/model/health/reported_problems.h"
#include "containers/ports/container_stats.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Reads the health checks of this node's containers that report problems.
class ProblemReader {
 public:
  ProblemReader(const ModuleContext& context, ports::ContainerStats& stats)
      : context_(context), stats_(stats) {}

  ports::Task<void> run();
  cluster::Problems problems() const;

 private:
  const ModuleContext& context_;
  ports::ContainerStats& stats_;
  std::map<container::Run, container::ProblemReport> reports_;
};

}  // namespace drivers
