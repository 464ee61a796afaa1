#include "containers/cli/port_cells.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "containers/model/spec/port_range.h"

namespace app {
namespace {

using container::PortRange;

PortRange parse_port_cell(const ApiJson& port) {
  return container::parse_port_text(port.get_ref<const std::string&>());
}

bool continues_range(const PortRange& range, const PortRange& next) {
  return next.address == range.address && next.protocol == range.protocol &&
         next.target == range.target + range.count &&
         next.published == (range.published == 0 ? 0 : range.published + range.count);
}

}  // namespace

bool lacks_host_ports(const ApiJson& instances) {
  return std::ranges::any_of(instances, [](const ApiJson& instance) {
    return std::ranges::any_of(json_field::list(instance, "ports"), [](const ApiJson& port) {
      return parse_port_cell(port).published == 0;
    });
  });
}

void add_assigned_ports(const ApiJson& assigned, ApiJson& instances) {
  for (ApiJson& instance : instances) {
    for (ApiJson& port : instance["ports"]) {
      PortRange range = parse_port_cell(port);
      const std::string target = fmt::format("{}/{}", range.target, range.protocol);
      const auto found = std::ranges::find_if(assigned, [&](const ApiJson& one) {
        return one["instance"] == instance["id"] && one["node"] == instance["node"] &&
               one["target"] == target;
      });
      if (range.published != 0 || found == assigned.end()) continue;
      range.published = found->value("published", 0);
      port = port_range_text(range);
    }
  }
}

ApiJson compact_ports(const ApiJson& ports) {
  std::vector<PortRange> ranges;
  for (const ApiJson& port : ports) {
    PortRange next = parse_port_cell(port);
    if (next.address.find(':') != std::string::npos) next.address = "[" + next.address + "]";
    if (!ranges.empty() && continues_range(ranges.back(), next)) {
      ranges.back().count += 1;
    } else {
      ranges.push_back(std::move(next));
    }
  }
  ApiJson cells = ApiJson::array();
  for (const PortRange& range : ranges) cells.push_back(port_range_text(range));
  return cells;
}

}  // namespace app
