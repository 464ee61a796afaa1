#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/adapters/files/file.h"
#include "base/core/result.h"
#include "base/core/time.h"

// Reaches other machines through the system's `ssh`. A process logs in to each machine once, and
// all its sessions share that connection. The functions block, because ssh may prompt the user.
// They are not thread-safe.

namespace app {

/// The command that connects its standard streams to the API of the machine's daemon.
constexpr const char* kDialCommand = "dial-stdio";
/// kDialCommand prints this once it is connected. The client sends nothing earlier, and discards
/// any earlier output, which comes from the login shell.
constexpr std::string_view kDialGreeting = "\nclouduler dial-stdio 1: connected\n";

struct SshAddress {
  std::string user{};      // Empty: as in the configuration of ssh.
  std::string host{};      // A name, an alias, or an IP address without brackets.
  std::uint16_t port = 0;  // 0: as in the configuration of ssh.
  bool operator==(const SshAddress&) const = default;

  std::string url() const;
};

/// `[ssh://][USER@]HOST[:PORT]`. Accepts nothing that ssh or a shell could read as an option or as
/// syntax. invalid: the context is the rule alone.
core::Result<SshAddress> parse_ssh_address(std::string_view text);

/// A socket that leads to the API of the machine's daemon, as the remote user. unavailable: there
/// is no connection, and nothing was sent to the daemon.
core::Result<adapters::File> dial_ssh_api(const SshAddress& address);

/// Whether the user's last dial_ssh_api() failed, in any process, within the last minutes.
bool has_failed_recently(const SshAddress& address);

/// Runs `clouduler COMMAND` on the machine, and returns its output. `command` is passed to the
/// remote shell, so all variable data belongs into `input`. unknown: the connection was lost.
core::Result<std::string> run_over_ssh(const SshAddress& address, const char* command,
                                       std::string input, core::Time timeout);

}  // namespace app
