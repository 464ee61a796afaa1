#include "containers/cli/modules/modules.h"
#include "containers/service/modules/drives/drives_module.h"

namespace app {

ModulePtr make_drives_module(const ModuleParts& parts) {
  return std::make_unique<drivers::DrivesModule>(parts.context, parts.node.drives());
}

}  // namespace app
