#include "containers/cli/port_cells.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "containers/model/spec/port_range.h"

namespace app {
namespace {

using container::parse_port_text;
using container::PortRange;

bool continues_range(const PortRange& range, const PortRange& next) {
  return next.address == range.address && next.protocol == range.protocol &&
         next.target == range.target + range.count &&
         next.published == (range.published == 0 ? 0 : range.published + range.count);
}

}  // namespace

bool lacks_host_ports(const std::vector<api::Instance>& instances) {
  return std::ranges::any_of(instances, [](const api::Instance& instance) {
    return std::ranges::any_of(instance.ports, [](const std::string& port) {
      return parse_port_text(port).published == 0;
    });
  });
}

void add_assigned_ports(const std::vector<api::AssignedPort>& assigned,
                        std::vector<api::Instance>& instances) {
  for (api::Instance& instance : instances) {
    for (std::string& port : instance.ports) {
      PortRange range = parse_port_text(port);
      const std::string target = fmt::format("{}/{}", range.target, range.protocol);
      const auto found = std::ranges::find_if(assigned, [&](const api::AssignedPort& one) {
        return one.instance == instance.id && one.node == instance.node && one.target == target;
      });
      if (range.published != 0 || found == assigned.end()) continue;
      range.published = found->published;
      port = port_range_text(range);
    }
  }
}

api::Strings compact_ports(const api::Strings& ports) {
  std::vector<PortRange> ranges;
  for (const std::string& port : ports) {
    PortRange next = parse_port_text(port);
    if (next.address.find(':') != std::string::npos) next.address = "[" + next.address + "]";
    if (!ranges.empty() && continues_range(ranges.back(), next)) {
      ranges.back().count += 1;
    } else {
      ranges.push_back(std::move(next));
    }
  }
  api::Strings cells;
  for (const PortRange& range : ranges) cells.push_back(port_range_text(range));
  return cells;
}

}  // namespace app
