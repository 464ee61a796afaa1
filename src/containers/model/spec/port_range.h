#pragma once

#include <string>
#include <string_view>

namespace container {

/// Consecutive published ports, as the API and the tables show them.
struct PortRange {
  std::string address;  // Empty: all addresses of the host.
  int published = 0;    // 0: Docker chooses the port.
  int target = 0;
  std::string protocol;
  int count = 1;
};

/// `[ADDRESS:][PUBLISHED]:TARGET/PROTOCOL`, such as `8080:80/tcp` or `8080-8082:80-82/tcp`.
std::string port_range_text(const PortRange& range);

/// Parses that text for a single port.
PortRange parse_port_text(std::string_view text);

}  // namespace container
