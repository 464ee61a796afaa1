#include "containers/cli/network_tables.h"

#include <fmt/format.h>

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

ApiJson floating_ip_cell(const core::Nullable<api::FloatingIp>& ip) {
  if (!ip) return nullptr;
  if (!ip->holder) return ip->address + ", not held by any node";
  if (ip->used_by)
    return fmt::format("{}, not taken because {} uses it", ip->address, *ip->used_by);
  return fmt::format("{}, {} node {}", ip->address,
                     ip->withdrawn ? "being withdrawn from" : "held by", *ip->holder);
}

/// Such as `8080:80/tcp (ingress)`. Docker chooses the published port if the first number is
/// missing.
std::string service_port_cell(const api::ServicePort& port) {
  const container::PortRange range{port.host_ip, static_cast<int>(port.published),
                                   static_cast<int>(port.target), port.protocol};
  return fmt::format("{} ({})", port_range_text(range), port.mode);
}

std::string healthy_cell(const api::Service& service) {
  return fmt::format("{}/{}", service.healthy, service.replicas);
}

}  // namespace

std::string network_status_text(const api::NetworkStatus& status,
                                const std::vector<api::NetworkCheck>& checks) {
  const ApiJson summary{{"enabled", status.enabled},
                        {"mtu", status.mtu},
                        {"floating_ip", floating_ip_cell(status.floating_ip)}};
  std::string text =
      admin_table(summary) +
      titled_table("nodes", core::json_of(status.nodes),
                   {"name", "state", "link_mtu", "unreached", "blocked_ports", "problem"}) +
      titled_table("checks", core::json_of(checks), {"node", "step", "result", "detail"});
  for (const api::NetworkCheck& check : checks) {
    if (check.result != "failed") continue;
    text += fmt::format("warning: the {} check failed on node {}: {}\n", check.step, check.node,
                        check.remedy.value_or(""));
  }
  return text + warnings_text(status.warnings);
}

std::string networks_text(const Reply<api::NetworkList>& list) {
  ApiJson rows = ApiJson::array();
  for (const api::Network& network : list.networks) {
    rows.emplace_back(core::json_of(network))["services"] = network.services.size();
  }
  return table_of(
      rows, {"name", "subnet", "internal", "standalone", "services", "free_addresses", "stacks"});
}

std::string network_text(const Reply<api::Network>& network) {
  std::vector<api::NetworkBackend> backends;
  for (const api::NetworkService& service : network.services) {
    backends.insert(backends.end(), service.backends.begin(), service.backends.end());
  }
  return field_lines(network.json, {"name", "subnet", "internal", "standalone", "free_addresses",
                                    "docker_name"}) +
         titled_table("services", network.json["services"],
                      {"id", "virtual_ip", "healthy", "names"}) +
         titled_table("backends", core::json_of(backends),
                      {"instance", "node", "address", "state"});
}

std::string services_text(const Reply<api::ServiceList>& list) {
  ApiJson rows = ApiJson::array();
  for (const api::Service& service : list.services) {
    ApiJson& row = rows.emplace_back(core::json_of(service));
    row["healthy"] = healthy_cell(service);
    for (const api::ServiceNetwork& network : service.networks) {
      if (network.virtual_ip) row["virtual_ips"].push_back(*network.virtual_ip);
    }
    row["ports"].clear();
    for (const api::ServicePort& port : service.ports)
      row["ports"].push_back(service_port_cell(port));
  }
  return table_of(rows, {"id", "healthy", "cluster_network", "virtual_ips", "ports"});
}

std::string service_text(const Reply<api::Service>& service) {
  ApiJson cells = service.json;
  cells["healthy"] = healthy_cell(service);
  for (std::size_t i = 0; i < service.ports.size(); ++i) {
    if (service.ports[i].published == 0) cells["ports"][i]["published"] = "any";
    if (service.ports[i].host_ip.empty()) cells["ports"][i]["host_ip"] = nullptr;
  }
  for (std::size_t i = 0; i < service.backends.size(); ++i) {
    ApiJson& cell = cells["backends"][i]["addresses"] = nullptr;
    for (const auto& [network, address] : service.backends[i].addresses) cell.push_back(address);
  }
  return field_lines(cells, {"id", "healthy", "cluster_network", "endpoint_mode"}) +
         titled_table("networks", cells["networks"], {"name", "virtual_ip", "names"}) +
         titled_table("ports", cells["ports"],
                      {"published", "target", "protocol", "mode", "host_ip"}) +
         titled_table("backends", cells["backends"],
                      {"instance", "node", "state", "addresses", "gets_traffic"});
}

}  // namespace app
