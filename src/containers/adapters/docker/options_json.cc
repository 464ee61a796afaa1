#include "containers/adapters/docker/options_json.h"

#include <chrono>
#include <nlohmann/json.hpp>

namespace adapters {

using Json = nlohmann::json;
using container::EngineOptions;

namespace {

template <class Value>
void add_option(Json& json, const char* name, const Value& value) {
  if (value != Value()) json[name] = value;
}

void add_devices(const EngineOptions& options, Json& host) {
  for (const container::Device& device : options.devices) {
    host["Devices"].push_back({{"PathOnHost", device.source},
                               {"PathInContainer", device.target},
                               {"CgroupPermissions", device.permissions}});
  }
  add_option(host, "DeviceCgroupRules", options.device_rules);
}

void add_security(const EngineOptions& options, Json& host) {
  add_option(host, "SecurityOpt", options.security);
  add_option(host, "GroupAdd", options.groups);
  if (!options.has_open_system_paths) return;
  host["MaskedPaths"] = Json::array();  // Without these keys Docker has lists of its own.
  host["ReadonlyPaths"] = Json::array();
}

}  // namespace

void add_options(const ports::ContainerConfig& config, Json& body) {
  const EngineOptions& options = config.options;
  add_option(body, "Domainname", options.domain_name);
  // Newer versions of the API have it at a network, too, and still take it here.
  add_option(body, "MacAddress", options.mac_address);
  for (const std::string& name : options.unset_variables) {
    if (!config.environment.contains(name)) body["Env"].push_back(name);
  }
  if (config.stop_timeout) {
    body["StopTimeout"] = std::chrono::ceil<std::chrono::seconds>(*config.stop_timeout).count();
  }
  Json& host = body["HostConfig"];
  for (const auto& [name, limit] : options.ulimits) {
    host["Ulimits"].push_back({{"Name", name}, {"Soft", limit.soft}, {"Hard", limit.hard}});
  }
  add_option(host, "Dns", options.dns);
  add_option(host, "DnsSearch", options.dns_search);
  add_option(host, "DnsOptions", options.dns_options);
  add_devices(options, host);
  add_security(options, host);
  add_option(host, "ShmSize", options.shm_bytes);
  add_option(host, "PidMode", options.pid_mode);
  add_option(host, "IpcMode", options.ipc_mode);
  add_option(host, "UTSMode", options.uts_mode);
  add_option(host, "UsernsMode", options.user_mode);
  add_option(host, "CgroupnsMode", options.cgroup_mode);
  add_option(host, "Runtime", options.runtime);
  add_option(host, "MemoryReservation", config.memory_reservation_bytes);
  add_option(host, "CpuShares", options.cpu_shares);
  add_option(host, "CpusetCpus", options.cpu_set);
  add_option(host, "OomScoreAdj", options.oom_score);
  if (options.swappiness) host["MemorySwappiness"] = *options.swappiness;
  add_option(host, "CpuQuota", options.cpu_quota_us);
  add_option(host, "CpuPeriod", options.cpu_period_us);
  add_option(host, "MemorySwap", options.memory_and_swap_bytes);
  add_option(host, "OomKillDisable", options.disables_oom_kill);
  add_option(host, "StorageOpt", options.storage_options);
  // Docker before version 25 ignores this field.
  if (options.start_interval_ms != 0) {
    body["Healthcheck"]["StartInterval"] = options.start_interval_ms * 1'000'000;
  }
}

}  // namespace adapters
