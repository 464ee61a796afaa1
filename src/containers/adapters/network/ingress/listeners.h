#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "containers/adapters/network/host_tools.h"

namespace adapters::network {

/// The inodes of listening TCP sockets and unconnected UDP sockets, by port, such as `80/tcp`.
using Listeners = std::multimap<std::string, std::uint64_t>;

/// Parses /proc/net/`file`, which is tcp, tcp6, udp or udp6. Leaves out the network agent.
Listeners parse_listeners(std::string_view file, const std::string& table);

/// The listeners in the calling thread's network namespace.
Listeners read_listeners();

/// Describes the programs that listen on any of the ports, as in `nginx (process 612)`.
std::map<std::string, std::string> find_port_users(const Words& ports);

}  // namespace adapters::network
