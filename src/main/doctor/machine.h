#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/cli/quantity.h"
#include "main/doctor/findings.h"

namespace app::doctor {

// Facts about this machine. Everything here blocks, and changes nothing.

DirectoryFacts inspect_directory(const std::string& path);
/// `address` has an IP address or `localhost`.
PortFacts inspect_port(const HostPort& address);
std::optional<bool> is_clock_synchronized();
CgroupFacts inspect_cgroups();

/// Runs a check of `path` on another thread, and reports a failure after five seconds: a network
/// mount can block forever. `run` must own everything that it uses.
Finding unless_hung(const std::string& check, const std::string& path,
                    std::function<Finding()> run);

}  // namespace app::doctor
