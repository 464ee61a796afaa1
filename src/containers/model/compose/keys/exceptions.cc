#include "containers/model/compose/keys/exceptions.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "containers/model/compose/syntax/key_path.h"
#include "containers/model/spec/parts.h"

namespace container::compose {
namespace {

using UserCounts = std::map<std::string, std::size_t>;  // Of services, by network.

/// Compose cannot run replicas that publish a fixed port, so no file relies on their addresses.
void warn_of_virtual_ip(const Place& place, const ServiceSpec& spec, const UserCounts& users) {
  const auto is_fixed = [](const PublishedPort& port) { return port.host_port != 0; };
  const auto is_shared = [&users](const NetworkUse& use) { return users.at(use.network) > 1; };
  if (spec.is_global || spec.replicas <= 1 || std::ranges::any_of(spec.ports, is_fixed)) return;
  if (find_path(place, {"deploy", "endpoint_mode"})) return;
  if (std::ranges::none_of(spec.networks, is_shared)) return;
  place.warn_of_key_for(
      AppliesTo::cluster_network,
      fmt::format(
          "other services resolve this name to one virtual IP that balances over the {} "
          "replicas: for their addresses, use tasks.{} or set deploy.endpoint_mode to dnsrr",
          spec.replicas, spec.name));
}

/// Describes something that exists only on the service's node. Empty if the service uses nothing.
std::string find_host_use(const ServiceSpec& spec) {
  std::string path_use;  // Comes last, because its warning does not apply to every stack.
  for (const Mount& mount : spec.mounts) {
    if (mount.kind != MountKind::bind) continue;
    if (mount.source.ends_with("/docker.sock")) return "sees only the containers";
    const bool is_everywhere = mount.source == "/etc/localtime" || mount.source == "/etc/timezone";
    if (is_everywhere || !path_use.empty()) continue;
    path_use = fmt::format("mounts {} from the file system", shown(mount.source));
  }
  if (spec.network_mode == "host") return "uses the network";
  for (const PublishedPort& port : spec.ports) {
    if (has_host_address(port) || port.host_port == 0 || spec.network_mode == "bridge") {
      return fmt::format("publishes its port {} only on an address", port.container_port);
    }
  }
  if (!spec.engine.devices.empty()) return "uses the devices";
  return uses_host_gateway(spec) ? "resolves host-gateway to an address" : path_use;
}

void warn_of_host_use(const Place& place, const ServiceSpec& spec) {
  if (spec.is_global || spec.replicas == 0 || !spec.constraints.empty()) return;
  const std::string use = find_host_use(spec);
  if (use.empty()) return;
  const bool is_path = use.starts_with("mounts ");
  place.warn_of_key_for(is_path ? AppliesTo::unplaced_paths : AppliesTo::several_nodes,
                        fmt::format("the service {} of the node that runs it, which can be any "
                                    "node: choose one with deploy.placement.constraints",
                                    use));
}

}  // namespace

void warn_of_exceptions(const std::map<std::string, ReadService>& services) {
  UserCounts users;
  for (const auto& [name, service] : services) {
    for (const NetworkUse& use : service.draft.spec.networks) users[use.network] += 1;
  }
  for (const auto& [name, service] : services) {
    if (service.place.reading().is_swarm == true) return;  // Swarm behaves in the same way.
    warn_of_virtual_ip(service.place, service.draft.spec, users);
    warn_of_host_use(service.place, service.draft.spec);
  }
}

}  // namespace container::compose
