#pragma once

#include <string>
#include <string_view>

#include "containers/model/compose/service.h"

namespace container::compose {

/// Why GPUs are refused, wherever a file asks for them.
inline constexpr std::string_view kNoGpus =
    "nodes do not report their GPUs. If Docker has the NVIDIA runtime, set `runtime: nvidia` and "
    "the environment variable `NVIDIA_VISIBLE_DEVICES: all` instead";

// Readers of the keys that come to EngineOptions and are more than a text or a number.

void read_ulimits(const Place& place, ServiceDraft& draft);
void read_dns(const Place& place, ServiceDraft& draft);
void read_devices(const Place& place, ServiceDraft& draft);
void read_security(const Place& place, ServiceDraft& draft);
void read_groups(const Place& place, ServiceDraft& draft);
void read_pid_mode(const Place& place, ServiceDraft& draft);
void read_ipc_mode(const Place& place, ServiceDraft& draft);
void read_mac_address(const Place& place, ServiceDraft& draft);
void read_cpu_set(const Place& place, ServiceDraft& draft);
void read_oom_score(const Place& place, ServiceDraft& draft);

// Earlier releases ignored these keys, so an invalid value is only a warning.
void read_cpu_quota(const Place& place, ServiceDraft& draft);
void read_cpu_period(const Place& place, ServiceDraft& draft);
void read_swap_limit(const Place& place, ServiceDraft& draft);
void read_oom_kill(const Place& place, ServiceDraft& draft);

/// `host` and nothing else.
std::string read_host_mode(const Place& place);
/// `host`, or `private`, which is what Docker has anyway.
std::string read_cgroup_mode(const Place& place);

}  // namespace container::compose
