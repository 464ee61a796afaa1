#include "drivers/container/container_options.h"

namespace drivers {

ports::ContainerOptions container_options(const container::EngineOptions& engine) {
  ports::ContainerOptions options{.ulimits = {},
                                  .dns = engine.dns,
                                  .dns_search = engine.dns_search,
                                  .dns_options = engine.dns_options,
                                  .devices = {},
                                  .device_rules = engine.device_rules,
                                  .shm_bytes = engine.shm_bytes,
                                  .security = engine.security,
                                  .has_open_system_paths = engine.has_open_system_paths,
                                  .groups = engine.groups,
                                  .pid_mode = engine.pid_mode,
                                  .ipc_mode = engine.ipc_mode,
                                  .uts_mode = engine.uts_mode,
                                  .user_mode = engine.user_mode,
                                  .cgroup_mode = engine.cgroup_mode,
                                  .runtime = engine.runtime,
                                  .domain_name = engine.domain_name,
                                  .mac_address = engine.mac_address,
                                  .cpu_shares = engine.cpu_shares,
                                  .cpu_set = engine.cpu_set,
                                  .oom_score = engine.oom_score,
                                  .swappiness = engine.swappiness,
                                  .exposed = engine.exposed};
  for (const auto& [name, limit] : engine.ulimits) {
    options.ulimits[name] = {.soft = limit.soft, .hard = limit.hard};
  }
  for (const container::Device& device : engine.devices) {
    options.devices.push_back(
        {.source = device.source, .target = device.target, .permissions = device.permissions});
  }
  return options;
}

}  // namespace drivers
