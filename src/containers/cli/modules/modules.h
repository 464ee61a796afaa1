#pragma once

#include <memory>
#include <vector>

#include "containers/adapters/docker/docker_engine.h"
#include "containers/cli/daemon/node_config.h"
#include "containers/service/modules/module.h"
#include "containers/service/node.h"

namespace app {

/// The parts of a daemon from which its modules are built. They outlive the modules.
struct ModuleParts {
  drivers::ModuleContext context;
  const NodeConfig& config;
  adapters::DockerEngine& docker;
  drivers::ContainerNode& node;
};

using ModulePtr = std::unique_ptr<drivers::Module>;

// Each function connects one module to its adapters.
ModulePtr make_exec_module(const ModuleParts& parts);
ModulePtr make_logs_module(const ModuleParts& parts);
ModulePtr make_stats_module(const ModuleParts& parts);
ModulePtr make_images_module(const ModuleParts& parts);
ModulePtr make_volumes_module(const ModuleParts& parts);
ModulePtr make_drives_module(const ModuleParts& parts);
ModulePtr make_run_module(const ModuleParts& parts);

std::vector<ModulePtr> make_modules(const ModuleParts& parts);

}  // namespace app
