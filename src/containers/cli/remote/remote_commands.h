#pragma once

#include <string>
#include <vector>

#include "base/cli/command.h"

namespace app {

/// `cluster create` and `node add`, which set up machines through SSH.
std::vector<CommandSpec> machine_commands();

/// The internal commands that ssh runs on a machine.
std::vector<CommandSpec> ssh_helper_commands();

/// Reads a MachineRequest from stdin, and prints a MachineReport as its last line. The two sides
/// can be of different releases.
constexpr const char* kSetupCommand = "setup-node";

struct MachineRequest {
  /// `check` changes nothing. `init` and `join` refuse a member of a cluster. `start` enables and
  /// starts the daemon.
  std::string action{};
  std::string name{};          // Empty: that of an existing configuration, or else `default_name`.
  std::string default_name{};  // Empty: the machine's host name.
  std::string address{};       // Empty: as for `init` without --address.
  std::string token{};         // For `join`.
};

/// The node that the machine is, or would become.
struct MachineReport {
  std::string name{};
  std::string address{};
  std::string cluster{};  // The cluster's ID. Empty: the machine belongs to none.
  bool is_loopback = false;
  bool has_docker = false;
  bool has_api_access = false;  // The user who logged in needs no access token.
};

}  // namespace app
