#include "containers/cli/network_tables.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/cli/client/admin_table.h"
#include "containers/model/spec/port_range.h"

namespace app {
namespace {

/// The listed fields of an object, one on each line.
std::string field_lines(const ApiJson& object, const std::vector<std::string>& names) {
  ApiJson fields = ApiJson::object();
  for (const std::string& name : names) fields[name] = object.value(name, ApiJson());
  return admin_table(fields);
}

/// Empty if there are no rows.
std::string titled_table(const char* title, const ApiJson& rows,
                         const std::vector<std::string>& columns) {
  return rows.empty() ? "" : fmt::format("\n{}:\n{}", title, table_of(rows, columns));
}

ApiJson floating_ip_cell(const ApiJson& floating) {
  if (floating.is_null()) return nullptr;
  const std::string address = floating.value("address", "");
  if (floating["holder"].is_null()) return address + ", not held by any node";
  if (const auto user = floating.find("used_by"); user != floating.end() && user->is_string()) {
    return fmt::format("{}, not taken because {} uses it", address, user->get<std::string>());
  }
  return fmt::format("{}, {} node {}", address,
                     floating.value("withdrawn", false) ? "being withdrawn from" : "held by",
                     floating.value("holder", ""));
}

/// Such as `8080:80/tcp (ingress)`. Docker chooses the published port if the first number is
/// missing.
ApiJson port_cells(const ApiJson& ports) {
  ApiJson cells = ApiJson::array();
  for (const ApiJson& port : ports) {
    const container::PortRange range{port.value("host_ip", ""), port.value("published", 0),
                                     port.value("target", 0), port.value("protocol", "")};
    cells.push_back(fmt::format("{} ({})", port_range_text(range), port.value("mode", "")));
  }
  return cells;
}

std::string healthy_cell(const ApiJson& service) {
  return fmt::format("{}/{}", service.value("healthy", 0), service.value("replicas", 0));
}

std::string checks_text(const ApiJson& checks) {
  std::string text = titled_table("checks", checks, {"node", "step", "result", "detail"});
  for (const ApiJson& check : checks) {
    if (json_field::text(check, "result") != "failed") continue;
    text += fmt::format("warning: the {} check failed on node {}: {}\n",
                        json_field::text(check, "step"), json_field::text(check, "node"),
                        json_field::text(check, "remedy"));
  }
  return text;
}

}  // namespace

std::string network_status_text(const ApiJson& status) {
  const ApiJson summary{{"enabled", status["enabled"]},
                        {"mtu", status["mtu"]},
                        {"floating_ip", floating_ip_cell(status["floating_ip"])}};
  return admin_table(summary) +
         titled_table("nodes", status["nodes"],
                      {"name", "state", "link_mtu", "unreached", "blocked_ports", "problem"}) +
         checks_text(json_field::list(status, "checks")) + warnings_text(status);
}

std::string networks_text(const ApiJson& response) {
  ApiJson rows = response["networks"];
  for (ApiJson& row : rows) row["services"] = row["services"].size();
  return table_of(
      rows, {"name", "subnet", "internal", "standalone", "services", "free_addresses", "stacks"});
}

std::string network_text(const ApiJson& network) {
  ApiJson backends = ApiJson::array();
  for (const ApiJson& service : network["services"]) {
    backends.insert(backends.end(), service["backends"].begin(), service["backends"].end());
  }
  return field_lines(network, {"name", "subnet", "internal", "standalone", "free_addresses",
                               "docker_name"}) +
         titled_table("services", network["services"], {"id", "virtual_ip", "healthy", "names"}) +
         titled_table("backends", backends, {"instance", "node", "address", "state"});
}

std::string services_text(const ApiJson& response) {
  ApiJson rows = response["services"];
  for (ApiJson& row : rows) {
    ApiJson addresses = ApiJson::array();
    for (const ApiJson& network : row["networks"]) {
      if (!network["virtual_ip"].is_null()) addresses.push_back(network["virtual_ip"]);
    }
    row["virtual_ips"] = std::move(addresses);
    row["healthy"] = healthy_cell(row);
    row["ports"] = port_cells(row["ports"]);
  }
  return table_of(rows, {"id", "healthy", "cluster_network", "virtual_ips", "ports"});
}

std::string service_text(const ApiJson& service) {
  ApiJson summary = service;
  summary["healthy"] = healthy_cell(service);
  ApiJson ports = service["ports"];
  for (ApiJson& port : ports) {
    if (port["published"] == 0) port["published"] = "any";
    if (port.value("host_ip", "").empty()) port["host_ip"] = nullptr;
  }
  ApiJson backends = service["backends"];
  for (ApiJson& backend : backends) {
    ApiJson addresses = ApiJson::array();
    for (const ApiJson& address : backend["addresses"]) addresses.push_back(address);
    backend["addresses"] = std::move(addresses);
  }
  return field_lines(summary, {"id", "healthy", "cluster_network", "endpoint_mode"}) +
         titled_table("networks", service["networks"], {"name", "virtual_ip", "names"}) +
         titled_table("ports", ports, {"published", "target", "protocol", "mode", "host_ip"}) +
         titled_table("backends", backends,
                      {"instance", "node", "state", "addresses", "gets_traffic"});
}

}  // namespace app
