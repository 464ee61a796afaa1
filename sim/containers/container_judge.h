#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "sim/containers/container_host.h"

namespace sim {

/// A workload gives this label to the services that it means to share a path. They may use the path
/// together on one node, and their read-only mounts count like writable ones.
inline constexpr const char* kGroupLabel = "sim.group";

using ContainerHosts = std::vector<std::unique_ptr<ContainerHost>>;

/// Two containers that could write to the same path of a replicated drive at the same time, on one
/// machine or on two, as the machines saw it; empty: there never were. Asks neither log nor
/// daemons.
std::string find_two_writers(const ContainerHosts& hosts, core::Time now);

/// A write that reached `drive` after a later run of the same cluster generation had started on its
/// path; empty: there was none. Only a drive with a storage fence guarantees that.
std::string find_late_write(const ContainerHosts& hosts, const std::string& drive);

/// Where the simulated machines have their replicated drives.
inline constexpr const char* kReplicatedPath = "/replicated/";

}  // namespace sim
