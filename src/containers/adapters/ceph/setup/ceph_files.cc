#include "containers/adapters/ceph/setup/ceph_files.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <sstream>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/uuid.h"
#include "containers/adapters/ceph/ceph_client.h"

namespace adapters {
namespace {

constexpr std::string_view kConfigHeading = "# Written by `clouduler storage`.";

/// Each package with a program of it.
constexpr std::pair<const char*, const char*> kCephPackages[] = {
    {"ceph-common", "ceph"},  {"ceph-fuse", "ceph-fuse"}, {"ceph-mon", "ceph-mon"},
    {"ceph-mgr", "ceph-mgr"}, {"ceph-osd", "ceph-osd"},   {"ceph-mds", "ceph-mds"},
    {"radosgw", "radosgw"}};

/// Ceph runs from other paths on these systems, but uses the same ports.
constexpr const char* kOtherCephPaths[] = {"/etc/pve/ceph.conf", "/var/lib/rook",
                                           "/var/snap/microceph/current/conf/ceph.conf"};

bool is_present(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

std::string other_ceph(const std::string& evidence) {
  return fmt::format(
      "the machine has another Ceph ({}); use that as a drive with `type: cephfs`, or remove it",
      evidence);
}

/// The first path that shows a Ceph without our ceph.conf, or nothing.
std::string find_other_ceph() {
  for (const char* path : kOtherCephPaths) {
    if (is_present(path)) return path;
  }
  if (is_present(kCephAdminKeyring)) return kCephAdminKeyring;
  for (const char* kind : {"mon", "osd", "mds", "mgr", "radosgw"}) {
    const std::string folder = fmt::format("{}/{}", kCephDataFolder, kind);
    const auto names = list_directory(folder);
    if (names && !names->empty()) return folder + "/" + names->front();
  }
  for (const std::string& name : list_directory(kCephDataFolder).value_or(container::Words())) {
    // cephadm names a folder after the fsid.
    if (name.size() == core::kUuidTextBytes) return fmt::format("{}/{}", kCephDataFolder, name);
  }
  return "";
}

}  // namespace

std::string ceph_daemon_folder(const std::string& kind, const std::string& id) {
  return fmt::format("{}/{}/ceph-{}", kCephDataFolder, kind, id);
}

std::vector<std::string> ceph_daemon_ids(const std::string& kind) {
  constexpr std::string_view kPrefix = "ceph-";
  std::vector<std::string> ids;
  const auto names = list_directory(fmt::format("{}/{}", kCephDataFolder, kind));
  for (const std::string& name : names.value_or(container::Words())) {
    if (name.starts_with(kPrefix)) ids.push_back(name.substr(kPrefix.size()));
  }
  return ids;
}

std::map<std::string, std::string> marked_osds() {
  std::map<std::string, std::string> ids;
  for (const std::string& id : ceph_daemon_ids("osd")) {
    const auto uuid = read_file(ceph_daemon_folder("osd", id) + "/" + kOsdMarker);
    if (uuid && *uuid) ids[**uuid] = id;
  }
  return ids;
}

std::string ceph_config_text(const container::CephStep& step, const std::string& address) {
  return fmt::format(R"({0} It maintains the line mon_host, and keeps your other changes.
# `ceph config dump` shows the remaining options.
[global]
fsid = {1}
{2}
ms_bind_msgr1 = false
ms_client_mode = secure
ms_cluster_mode = secure
ms_service_mode = secure
ms_mon_client_mode = secure
ms_mon_cluster_mode = secure
ms_mon_service_mode = secure
mon_client_hunt_interval = 1
mon_client_hunt_interval_max_multiple = 2

[mon]
public_addrv = v2:{3}:{5}
mgr_initial_modules = iostat

[mgr]
public_addr = {3}

[mds]
public_addr = {3}

[osd]
public_addr = {3}
cluster_addr = {3}
crush_location = root=default host={4}
)",
                     kConfigHeading, step.fsid, container::monitors_line(step.monitors), address,
                     step.name, container::kCephMonitorPort);
}

std::string with_monitors(const std::string& config, const container::Words& monitors) {
  std::string text;
  std::istringstream lines(config);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("mon_host")) continue;
    text += line + "\n";
    if (line.starts_with("fsid")) text += container::monitors_line(monitors) + "\n";
  }
  return text;
}

std::string with_own_address(const std::string& config, const std::string& address) {
  constexpr std::string_view kMonitorLine = "\npublic_addrv = v2:";
  const std::size_t line = config.find(kMonitorLine);
  if (line == std::string::npos) return config;
  const std::size_t begin = line + kMonitorLine.size();
  const std::string old = config.substr(begin, config.find(':', begin) - begin);
  std::string text = std::string(config).replace(begin, old.size(), address);
  boost::replace_all(text, "_addr = " + old + "\n", "_addr = " + address + "\n");
  return text;
}

void read_ceph_config(const std::string& config, container::CephSetup& setup) {
  std::istringstream lines(config);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key;
    std::string word;
    words >> key >> word;
    if (key == "fsid") words >> setup.fsid;
    while (key == "mon_host" && words >> word) {  // [v2:ADDRESS:PORT]
      const std::size_t begin = word.find(':') + 1;
      setup.monitors.push_back(word.substr(begin, word.rfind(':') - begin));
    }
  }
  if (config.find(kConfigHeading) != std::string::npos && !setup.fsid.empty()) return;
  setup.obstacle = other_ceph(kCephConfigFile);
  setup.fsid.clear();
  setup.monitors.clear();
}

std::string ceph_unit_override(const std::string& kind,
                               const std::optional<std::string>& existing) {
  // Not before the daemon, which would otherwise stay down while both are restarted.
  const std::string order = fmt::format("Before={} docker.service", kShutdownUnit);
  const std::string folder = ceph_daemon_folder("osd", "%i");
  // The link can lead to another disk after a reboot.
  const std::string ownership = fmt::format(
      "ExecStartPre=-+/bin/sh -c 'cd {} && head -c 60 block | grep -qaFf {} && chown ceph:ceph "
      "block'\n",
      folder, kOsdMarker);
  if (existing) {  // Release 0.4 wrote these lines.
    std::string text = *existing;
    boost::replace_all(text, "Before=clouduler-daemon.service docker.service", order);
    boost::replace_all(text, "ExecStartPre=-+/bin/chown ceph:ceph " + folder + "/block\n",
                       ownership);
    return text;
  }
  return fmt::format(R"(# Written by `clouduler storage`.
[Unit]
# At shutdown, containers and the mount must stop first.
{}
# A daemon must come back by itself after an outage of any length.
StartLimitIntervalSec=0

[Service]
Restart=always
RestartSec=5
# An active metadata server can hang while it stops. Every daemon is safe to kill.
TimeoutStopSec=20
# Otherwise a daemon that gets the same process ID after a reboot is taken for its predecessor.
Environment=CEPH_USE_RANDOM_NONCE=1
{})",
                     order, kind == "osd" ? ownership : "");
}

core::Result<container::CephSetup> read_ceph_setup() {
  container::CephSetup setup;
  for (const auto& [package, program] : kCephPackages) {
    if (find_ceph_program(program).empty()) setup.missing.emplace_back(package);
  }
  if (::geteuid() != 0 || !is_present("/run/systemd/system")) {
    setup.obstacle =
        "the storage needs systemd and a daemon that runs as root; install the package, and use "
        "the service clouduler-daemon";
    return setup;
  }
  TRY(const auto config, read_file(kCephConfigFile));
  if (config) {
    read_ceph_config(*config, setup);
  } else if (const std::string other = find_other_ceph(); !other.empty()) {
    setup.obstacle = other_ceph(other);
  }
  if (setup.fsid.empty()) return setup;
  setup.has_keys = is_present(kCephAdminKeyring);
  for (const std::string& id : ceph_daemon_ids("mon")) setup.monitor = id;
  for (const auto& [uuid, id] : marked_osds()) setup.disks.push_back(uuid);
  for (const std::string& id : ceph_daemon_ids("radosgw")) {
    setup.has_gateway |= is_present(ceph_daemon_folder("radosgw", id) + "/" + kGatewayMarker);
  }
  return setup;
}

}  // namespace adapters
