#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace ports {

/// What a container may do and has at hand beyond the usual. What is empty is as the engine has it.
struct ContainerOptions {
  struct Limit {
    std::int64_t soft = 0;  // -1: none.
    std::int64_t hard = 0;
    bool operator==(const Limit&) const = default;
  };
  struct Device {
    std::string source;  // On this machine.
    std::string target;
    std::string permissions;
    bool operator==(const Device&) const = default;
  };

  std::map<std::string, Limit> ulimits;
  std::vector<std::string> dns;
  std::vector<std::string> dns_search;
  std::vector<std::string> dns_options;
  std::vector<Device> devices;
  std::vector<std::string> device_rules;
  std::uint64_t shm_bytes = 0;
  std::vector<std::string> security;
  bool has_open_system_paths = false;  // The engine masks none of /proc and /sys.
  std::vector<std::string> groups;
  std::string pid_mode;  // These are `host`, or what else the engine has.
  std::string ipc_mode;
  std::string uts_mode;
  std::string user_mode;
  std::string cgroup_mode;
  std::string runtime;
  std::string domain_name;
  std::string mac_address;
  std::uint64_t memory_reservation_bytes = 0;  // Soft limit, applied under memory pressure.
  std::uint64_t cpu_shares = 0;
  std::string cpu_set;
  std::int32_t oom_score = 0;
  std::optional<std::uint32_t> swappiness;
  std::vector<std::string> exposed;  // `80/tcp`.
  bool operator==(const ContainerOptions&) const = default;
};

}  // namespace ports
