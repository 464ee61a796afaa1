#include "containers/cli/port_cells.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/encoding/number.h"

namespace app {
namespace {

struct PortRange {
  std::string address;
  int published = 0;  // 0: Docker chooses the port.
  int target = 0;
  std::string protocol;
  int count = 1;
};

/// Removes the last separator and the text after it, and returns that text.
std::string_view take_last_part(std::string_view& text, char separator) {
  const std::size_t at = text.rfind(separator);
  const std::string_view part = text.substr(at + 1);
  text = text.substr(0, at == std::string_view::npos ? 0 : at);
  return part;
}

/// Parses `[ADDRESS:][PUBLISHED]:TARGET/PROTOCOL`.
PortRange parse_port_cell(const ApiJson& port) {
  std::string_view text = port.get_ref<const std::string&>();
  PortRange range;
  range.protocol = take_last_part(text, '/');
  range.target = core::parse_number<int>(take_last_part(text, ':')).value_or(0);
  range.published = core::parse_number<int>(take_last_part(text, ':')).value_or(0);
  range.address = text;
  return range;
}

std::string port_numbers_text(int first, int count) {
  if (first == 0) return "";
  return count == 1 ? std::to_string(first) : fmt::format("{}-{}", first, first + count - 1);
}

std::string port_range_text(const PortRange& range) {
  return fmt::format("{}{}{}:{}/{}", range.address, range.address.empty() ? "" : ":",
                     port_numbers_text(range.published, range.count),
                     port_numbers_text(range.target, range.count), range.protocol);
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
