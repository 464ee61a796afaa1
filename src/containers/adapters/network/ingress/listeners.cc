#include "containers/adapters/network/ingress/listeners.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/network/agent/agent_messages.h"

namespace adapters::network {
namespace {

/// Any user can name a process, and the name ends up on the operator's terminal.
std::string describe_process(const std::string& process) {
  std::string name = read_text_file("/proc/" + process + "/comm");
  std::erase_if(name, [](char c) { return c < ' ' || c > '~'; });
  return fmt::format("{} (process {})", name, process);
}

}  // namespace

Listeners parse_listeners(std::string_view file, const std::string& table) {
  const std::string_view protocol = file.substr(0, 3);
  const std::string_view listening = protocol == "tcp" ? "0A" : "07";
  Listeners listeners;
  for (const std::string& line : split_words(table, "\n")) {
    // A number, the local and the remote address, the state, 3 others, the user, 1 other, the
    // inode.
    const Words fields = split_words(line);
    if (fields.size() < 10 || fields[3] != listening || fields[7] == std::to_string(kAgentUser)) {
      continue;
    }
    const auto port =
        core::parse_number<std::uint16_t>(fields[1].substr(fields[1].find(':') + 1), 16);
    const auto inode = core::parse_number<std::uint64_t>(fields[9]);
    if (!port || !inode) continue;
    listeners.emplace(fmt::format("{}/{}", *port, protocol), *inode);
  }
  return listeners;
}

Listeners read_listeners() {
  Listeners listeners;
  for (const std::string file : {"tcp", "tcp6", "udp", "udp6"}) {
    listeners.merge(parse_listeners(file, read_text_file("/proc/thread-self/net/" + file)));
  }
  return listeners;
}

std::map<std::string, std::string> find_port_users(const Words& ports) {
  std::map<std::string, std::string> users;
  std::map<std::string, std::string> wanted;  // Ports, by the target of a descriptor's link.
  for (const auto& [port, inode] : read_listeners()) {
    if (std::ranges::count(ports, port) == 0) continue;
    wanted.emplace(fmt::format("socket:[{}]", inode), port);
    users[port] = "the kernel";
  }
  // With socket activation, systemd has the socket too, and comes first.
  for (const std::string& process : list_directory("/proc").value_or(Words())) {
    if (wanted.empty() || !core::parse_number<pid_t>(process)) continue;
    const std::string folder = "/proc/" + process + "/fd/";
    for (const std::string& descriptor : list_directory(folder).value_or(Words())) {
      std::error_code ignored;
      const auto found = wanted.find(std::filesystem::read_symlink(folder + descriptor, ignored));
      if (found == wanted.end()) continue;
      users[found->second] = describe_process(process);
      wanted.erase(found);
    }
  }
  return users;
}

}  // namespace adapters::network
