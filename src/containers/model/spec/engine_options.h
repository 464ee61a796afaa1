#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace container {

/// A limit of each process; -1: none.
struct Ulimit {
  std::int64_t soft = 0;
  std::int64_t hard = 0;
  bool operator==(const Ulimit&) const = default;
};

struct Device {
  std::string source;  // On the node.
  std::string target;
  std::string permissions = "rwm";
  bool operator==(const Device&) const = default;
};

/// What a service asks of the engine that runs its containers, and of nobody else: no node is
/// chosen by it. What is empty is as the engine has it. Stored: fields are only ever appended.
struct EngineOptions {
  std::map<std::string, Ulimit> ulimits;
  std::vector<std::string> dns;
  std::vector<std::string> dns_search;
  std::vector<std::string> dns_options;
  std::vector<Device> devices;
  std::vector<std::string> device_rules;  // device_cgroup_rules.
  std::uint64_t shm_bytes = 0;
  std::vector<std::string> security;   // security_opt; a seccomp profile is in it as a whole.
  bool has_open_system_paths = false;  // Of security_opt, too: nothing of /proc is out of reach.
  std::vector<std::string> groups;
  std::string pid_mode;
  std::string ipc_mode;
  std::string uts_mode;
  std::string user_mode;
  std::string cgroup_mode;
  std::string runtime;
  std::string domain_name;
  std::string mac_address;
  std::uint64_t cpu_shares = 0;
  std::string cpu_set;
  std::int32_t oom_score = 0;
  std::optional<std::uint32_t> swappiness;
  std::vector<std::string> exposed;  // `80/tcp`: told to whoever asks the engine, not published.
  std::vector<std::string>
      unset_variables;            // The container lacks these, even if the image has them.
  std::int64_t cpu_quota_us = 0;  // -1: no limit.
  std::uint64_t cpu_period_us = 0;
  std::int64_t memory_and_swap_bytes = 0;  // -1: no limit on swap.
  bool disables_oom_kill = false;
  std::uint64_t start_interval_ms = 0;  // Between health checks in the start period.
  std::map<std::string, std::string> storage_options = {};
  static constexpr std::size_t kFieldsAtFirst = 22;
  bool operator==(const EngineOptions&) const = default;
};

}  // namespace container
