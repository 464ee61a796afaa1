#include "containers/service/modules/module_set.h"

#include "containers/service/modules/drives/drives_module.h"
#include "containers/service/modules/exec/exec_module.h"
#include "containers/service/modules/health/health_module.h"
#include "containers/service/modules/https/https_module.h"
#include "containers/service/modules/images/images_module.h"
#include "containers/service/modules/logs/logs_module.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/modules/notifications/notifications_module.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/stats/stats_module.h"
#include "containers/service/modules/storage/storage_module.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/modules/volume_jobs/volume_jobs_module.h"
#include "containers/service/modules/volumes/volumes_module.h"

namespace drivers {

std::vector<Module*> ModuleSet::all() const {
  std::vector<Module*> modules{exec,           logs,   stats,         images,  volumes,
                               drives,         run,    volume_jobs,   network, storage,
                               volume_backups, health, notifications, https};
  std::erase(modules, nullptr);
  return modules;
}

}  // namespace drivers
