#include "containers/model/network/address_layout.h"

#include <fmt/format.h>

namespace container {

std::string interface_name(const char* prefix, const Subnet& subnet) {
  return fmt::format("{}{:08x}", prefix, subnet.first);
}

std::string qualified_network_name(const std::string& name, const Subnet& subnet) {
  return fmt::format("{}.{:08x}", name, subnet.first);
}

std::string docker_network_name(const std::string& name, const NetworkRow& network) {
  return network.has_compose_name ? name : qualified_network_name(name, network.subnet);
}

}  // namespace container
