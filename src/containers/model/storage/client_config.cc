#include "containers/model/storage/client_config.h"

#include <fmt/format.h>

#include "containers/model/storage/ceph_facts.h"

namespace container {

std::string monitors_line(const std::vector<std::string>& addresses) {
  std::string line = "mon_host =";
  for (const std::string& address : addresses) {
    line += fmt::format(" [v2:{}:{}]", address, kCephMonitorPort);
  }
  return line;
}

std::string client_config(const CephRow& ceph, const std::string& key) {
  std::vector<std::string> monitors;
  monitors.reserve(ceph.members.size());
  for (const auto& [name, member] : ceph.members) monitors.push_back(member.address);
  return fmt::format(R"([global]
fsid = {}
{}
ms_client_mode = secure
ms_mon_client_mode = secure
mon_client_hunt_interval = 1
mon_client_hunt_interval_max_multiple = 2
key = {}
)",
                     ceph.fsid, monitors_line(monitors), key);
}

}  // namespace container
