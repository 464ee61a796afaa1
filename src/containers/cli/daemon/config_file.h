#pragma once

#include <string>
#include <vector>

#include "base/cli/flags.h"
#include "base/core/result.h"
#include "containers/cli/daemon/node_config.h"

namespace app {

// Where a container node's configuration is, and the one that `init` and `join` write.

/// Used by packaging/clouduler-daemon.service.
constexpr const char* kSystemConfig = "/etc/clouduler/clouduler.yaml";

FlagSpec config_flag();
/// --name, --address, --data-dir and --label.
std::vector<FlagSpec> new_config_flags();

/// --config if it is set. Otherwise ./clouduler.yaml or kSystemConfig, whichever exists first. If
/// neither does, root gets kSystemConfig and other users ./clouduler.yaml.
std::string find_config(const Flags& flags);

/// The command that starts the daemon with this configuration: the packaged unit, if that uses it.
std::string start_command(const std::string& file);

/// Empty if it cannot be read.
std::string host_name();

/// The values that a new configuration uses for flags that are not set.
struct MachineDefaults {
  std::string host_name;
  std::string address;  // Of the interface with the default route; empty: there is none.
};

MachineDefaults read_machine_defaults();

/// The text of a new configuration at `file`. invalid: a flag's value cannot be used.
core::Result<std::string> new_config_text(const Flags& flags, const MachineDefaults& machine,
                                          const std::string& file);

/// invalid: one of new_config_flags() was typed, and the existing configuration says otherwise.
core::Result<void> check_flags_match(const Flags& flags, const NodeConfig& config,
                                     const std::string& file);

}  // namespace app
