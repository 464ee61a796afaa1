#include "containers/cli/modules/modules.h"

namespace app {

std::vector<ModulePtr> make_modules(const ModuleParts& parts) {
  std::vector<ModulePtr> modules;
  for (const auto make : {make_exec_module, make_logs_module, make_stats_module, make_images_module,
                          make_volumes_module, make_drives_module, make_run_module}) {
    modules.push_back(make(parts));
  }
  return modules;
}

}  // namespace app
