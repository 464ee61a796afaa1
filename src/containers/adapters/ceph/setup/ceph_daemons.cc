#include "containers/adapters/ceph/setup/ceph_daemons.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <thread>

#include "base/adapters/files/file.h"
#include "base/adapters/files/shared_folder.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;
using container::Words;

/// udev resets a device's owner whenever a writer closes it.
constexpr const char* kUdevRule =
    "# Written by `clouduler storage`.\n"
    "SUBSYSTEM==\"block\", ENV{ID_FS_TYPE}==\"ceph_bluestore\", OWNER=\"ceph\", GROUP=\"ceph\"\n";

constexpr const char* kNeedrestartFile = "/etc/needrestart/conf.d/clouduler.conf";
constexpr const char* kNeedrestartRules = R"(# Written by `clouduler storage`.
# Automatic updates would restart these services on all hosts at once. Reboot the hosts in turn.
$nrconf{override_rc}{qr(^ceph)} = 0;
$nrconf{override_rc}{qr(^clouduler-daemon)} = 0;
)";

core::Result<void> write_ceph_file(const fs::path& path, const std::string& text,
                                   unsigned mode = 0644) {
  if (const int error = make_shared_directories(path.parent_path())) {
    return disk_failure("cannot create", path.parent_path(), error);
  }
  return replace_file(path.parent_path(), path.filename(), text, mode);
}

core::Result<void> systemctl(Words words) {
  words.insert(words.begin(), {"systemctl", "--quiet"});
  TRY_VOID(run_ceph_tool(std::move(words)));
  return {};
}

std::string unit_of(const std::string& kind, const std::string& id) {
  return fmt::format("ceph-{}@{}.service", kind, id);
}

/// Starts the daemon now and at every boot.
core::Result<void> enable_daemon(const std::string& kind, const std::string& id) {
  const std::string folder = ceph_daemon_folder(kind, id);
  TRY_VOID(run_ceph_tool({"chown", "-R", "ceph:ceph", folder}));
  TRY_VOID(sync_file_system(folder));
  TRY_VOID(systemctl({"enable", "ceph.target", "ceph-" + kind + ".target"}));
  // `enable` fails on the invalid alias in Debian's gateway unit of Ceph 20.
  TRY_VOID(systemctl({"add-wants", "ceph-" + kind + ".target", unit_of(kind, id)}));
  TRY_VOID(sync_file_system("/etc/systemd/system"));
  return systemctl({"start", unit_of(kind, id)});
}

/// Moves the folder aside, because a monitor's store can help to recover a cluster.
core::Result<void> retire_daemon(const std::string& kind, const std::string& id) {
  const std::string folder = ceph_daemon_folder(kind, id);
  TRY(const bool is_there, exists(folder));
  if (!is_there) return {};
  TRY_VOID(systemctl({"disable", "--now", unit_of(kind, id)}));
  const std::string removed = fmt::format("{}/removed", kCephDataFolder);
  if (const int error = make_directories(removed)) {
    return disk_failure("cannot create", removed, error);
  }
  const std::string target = fmt::format("{}/{}-{}-{}", removed, kind, id, ::time(nullptr));
  if (::rename(folder.c_str(), target.c_str()) != 0) return disk_failure("cannot move", folder);
  return sync_file_system(removed);
}

/// `caps` alternate between a service and what the daemon may do there.
core::Result<void> store_daemon_key(const std::string& folder, const std::string& entity,
                                    Words caps) {
  caps.insert(caps.begin(), {"auth", "get-or-create", entity});
  TRY(const std::string keyring, ceph_admin(std::move(caps)));
  return write_ceph_file(folder + "/keyring", keyring, 0600);
}

/// `prepare(folder)` writes the files `keyring` and `monmap` there. The monitor's folder appears
/// complete or not at all, so an existing one is never created again.
template <class Prepare>
core::Result<void> create_monitor(const std::string& name, const Prepare& prepare) {
  const std::string folder = ceph_daemon_folder("mon", name);
  TRY(const bool is_there, exists(folder));
  if (!is_there) {
    const std::string work = fmt::format("{}/tmp/clouduler-monitor", kCephDataFolder);
    std::error_code ignored;
    fs::remove_all(work, ignored);
    if (const int error = make_directories(work)) return disk_failure("cannot create", work, error);
    TRY_VOID(prepare(work));
    TRY_VOID(run_ceph_formatter({"ceph-mon", "--mkfs", "--id", name, "--mon-data", work + "/store",
                                 "--monmap", work + "/monmap", "--keyring", work + "/keyring",
                                 "--log-file="}));
    TRY_VOID(sync_file_system(work));
    if (::rename((work + "/store").c_str(), folder.c_str()) != 0) {
      return disk_failure("cannot create", folder);
    }
    fs::remove_all(work, ignored);
  }
  return enable_daemon("mon", name);
}

core::Result<std::string> new_keyring(const std::string& entity, const Words& services) {
  TRY(const std::string key, run_ceph_tool({"ceph-authtool", "--gen-print-key"}));
  std::string text = fmt::format("[{}]\nkey = {}", entity, key);
  for (const std::string& service : services) text += "caps " + service + " = \"allow *\"\n";
  return text;
}

/// Waits until a monitor has joined the quorum, or an OSD is up.
core::Result<void> wait_for_daemon(const std::string& kind, const std::string& id) {
  const Words query{"daemon", kind + "." + id, kind == "mon" ? "mon_status" : "status"};
  const auto deadline = std::chrono::steady_clock::now() + kCephToolTimeout;
  while (std::chrono::steady_clock::now() < deadline && !CephToolCancellation::is_requested()) {
    const auto status = core::json_or_null<nlohmann::json>(ceph_admin(query).value_or(""));
    for (const char* state : {"leader", "peon", "active"}) {
      if (status.contains("state") && status["state"] == state) return {};
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  return core::fail(core::Errc::unknown, unit_of(kind, id) + " has not joined the cluster",
                    fmt::format("see /var/log/ceph/ceph-{}.{}.log", kind, id));
}

/// `notice` tells Ceph that the daemons have stopped. Clients then need no timeout, and the next
/// safety check cannot take the old processes for running ones.
core::Result<void> restart_units(const std::string& kind, const Words& ids, const Words& notice) {
  if (ids.empty()) return {};
  Words command{"stop"};
  for (const std::string& id : ids) command.push_back(unit_of(kind, id));
  core::Result<void> stopped = systemctl(command);
  if (stopped && !notice.empty()) stopped = ceph_admin_each({notice});
  command[0] = "start";
  TRY_VOID(systemctl(command));
  return stopped;
}

}  // namespace

core::Result<void> update_ceph_files() {
  // It outlives an interruption between a change and the reload.
  const std::string reload_marker = "/run/clouduler-reload-needed";
  for (const char* kind : {"mon", "mgr", "osd", "mds", "radosgw"}) {
    const auto path = fmt::format("/etc/systemd/system/ceph-{}@.service.d/clouduler.conf", kind);
    TRY(const auto existing, read_file(path));
    const std::string text = ceph_unit_override(kind, existing);
    if (text == existing) continue;
    TRY_VOID(write_ceph_file(reload_marker, ""));
    TRY_VOID(write_ceph_file(path, text));
  }
  if (exists(reload_marker).value_or(true)) TRY_VOID(systemctl({"daemon-reload"}));
  TRY_VOID(remove_file(reload_marker));
  TRY(const bool has_rules, exists(kNeedrestartFile));
  return has_rules ? core::Result<void>() : write_ceph_file(kNeedrestartFile, kNeedrestartRules);
}

core::Result<void> link_ceph_disk(const container::CephDisk& disk) {
  std::error_code error;
  const fs::path device = fs::canonical(disk.path, error);
  if (error) return disk_failure("cannot resolve", disk.path, error.value());
  for (const auto& [uuid, id] : marked_osds()) {
    const std::string link = ceph_daemon_folder("osd", id) + "/block";
    // The OSD that had this name before must not open the device.
    if (uuid == disk.uuid || fs::canonical(link, error) == device) TRY_VOID(remove_file(link));
    if (uuid == disk.uuid && ::symlink(disk.path.c_str(), link.c_str()) != 0)
      return disk_failure("cannot create", link);
  }
  return {};
}

core::Result<void> configure_ceph(const container::CephStep& step, const std::string& address) {
  TRY(const auto config, read_file(kCephConfigFile));
  if (config) return write_ceph_file(kCephConfigFile, with_monitors(*config, step.monitors));
  TRY_VOID(update_ceph_files());
  TRY_VOID(write_ceph_file("/etc/udev/rules.d/96-clouduler-ceph.rules", kUdevRule));
  return write_ceph_file(kCephConfigFile, ceph_config_text(step, address));
}

core::Result<void> install_ceph_keyring(const std::string& path, const std::string& keyring) {
  return write_ceph_file(path, keyring, 0600);
}

core::Result<void> found_ceph(const container::CephStep& step, const std::string& address) {
  TRY_VOID(create_monitor(step.name, [&](const std::string& work) -> core::Result<void> {
    TRY(const auto admin, new_keyring("client.admin", {"mon", "mgr", "osd", "mds"}));
    TRY(const auto monitor, new_keyring("mon.", {"mon"}));
    TRY_VOID(install_ceph_keyring(kCephAdminKeyring, admin));
    TRY_VOID(install_ceph_keyring(work + "/keyring", monitor + admin));
    TRY_VOID(run_ceph_tool({"monmaptool", "--create", "--fsid", step.fsid, "--addv", step.name,
                            fmt::format("[v2:{}:{}]", address, container::kCephMonitorPort),
                            work + "/monmap"}));
    return {};
  }));
  // This keeps the options that the operator has set.
  std::string options = "[global]\n";
  for (const auto& [name, value] : step.settings) options += fmt::format("{} = {}\n", name, value);
  TRY_VOID(ceph_admin({"config", "assimilate-conf", "-i", "-"}, options));
  return {};
}

core::Result<void> add_ceph_host(const std::string& name, const std::string& address) {
  // The node's address may have changed since it received the file.
  TRY(const auto config, read_file(kCephConfigFile));
  if (config && ceph_daemon_ids("mon").empty())
    TRY_VOID(write_ceph_file(kCephConfigFile, with_own_address(*config, address)));
  TRY_VOID(create_monitor(name, [](const std::string& work) {
    return ceph_admin_each({{"auth", "get", "mon.", "-o", work + "/keyring"},
                            {"mon", "getmap", "-o", work + "/monmap"}});
  }));
  TRY_VOID(wait_for_daemon("mon", name));
  TRY_VOID(store_daemon_key(ceph_daemon_folder("mgr", name), "mgr." + name,
                            {"mon", "allow profile mgr", "osd", "allow *", "mds", "allow *"}));
  TRY_VOID(enable_daemon("mgr", name));
  TRY_VOID(store_daemon_key(ceph_daemon_folder("mds", name), "mds." + name,
                            {"mon", "allow profile mds", "mgr", "allow profile mds", "osd",
                             "allow rw tag cephfs *=*", "mds", "allow"}));
  return enable_daemon("mds", name);
}

core::Result<void> add_ceph_disk(const container::CephDisk& disk) {
  TRY(const std::string output, ceph_admin({"osd", "new", disk.uuid}));
  const std::string id = output.substr(0, output.find('\n'));
  if (!core::parse_number<std::uint32_t>(id)) {
    return core::fail(core::Errc::unknown, fmt::format("`ceph osd new` printed '{:.80}'", id));
  }
  // Ceph gives the ID of a purged OSD to the next one.
  for (const auto& [uuid, other] : marked_osds()) {
    if (other == id && uuid != disk.uuid) TRY_VOID(retire_daemon("osd", id));
  }
  const std::string folder = ceph_daemon_folder("osd", id);
  TRY_VOID(write_ceph_file(folder + "/" + kOsdMarker, disk.uuid));
  TRY_VOID(
      store_daemon_key(folder, "osd." + id,
                       {"mon", "allow profile osd", "mgr", "allow profile osd", "osd", "allow *"}));
  // ceph-osd writes this file last. Without it, the OSD has never run.
  TRY(const bool is_formatted, exists(folder + "/ready"));
  TRY_VOID(link_ceph_disk(disk));
  if (!is_formatted) {
    TRY_VOID(run_ceph_formatter({"ceph-osd", "--mkfs", "--id", id, "--osd-uuid", disk.uuid,
                                 "--osd-objectstore=bluestore", "--log-file="}));
  }
  TRY_VOID(run_ceph_tool({"chmod", "o=", disk.path}));
  TRY_VOID(enable_daemon("osd", id));
  return wait_for_daemon("osd", id);
}

core::Result<void> add_ceph_gateway(const std::string& name) {
  const std::string id = "rgw." + name;
  const std::string folder = ceph_daemon_folder("radosgw", id);
  TRY_VOID(store_daemon_key(folder, "client." + id,
                            {"mon", "allow rw", "mgr", "allow r", "osd", "allow rwx tag rgw *=*"}));
  TRY_VOID(enable_daemon("radosgw", id));
  return write_ceph_file(folder + "/" + kGatewayMarker, "");
}

core::Result<void> stop_ceph_disk(const std::string& uuid) {
  const auto ids = marked_osds();
  return ids.contains(uuid) ? retire_daemon("osd", ids.at(uuid)) : core::Result<void>();
}

core::Result<void> stop_ceph_host(const std::string& name) {
  for (const char* kind : {"mds", "mgr", "mon"}) TRY_VOID(retire_daemon(kind, name));
  return {};
}

core::Result<void> restart_ceph_daemon(container::CephDaemon daemon, const std::string& name) {
  using container::CephDaemon;
  switch (daemon) {
    case CephDaemon::monitor:
      TRY_VOID(restart_units("mon", {name}, {}));
      return wait_for_daemon("mon", name);
    case CephDaemon::manager: return restart_units("mgr", {name}, {"mgr", "fail", name});
    case CephDaemon::metadata_server: return restart_units("mds", {name}, {"mds", "fail", name});
    case CephDaemon::gateway: return restart_units("radosgw", ceph_daemon_ids("radosgw"), {});
    case CephDaemon::disks: break;
  }
  const Words ids = ceph_daemon_ids("osd");
  Words notice{"osd", "down"};
  notice.insert(notice.end(), ids.begin(), ids.end());
  return restart_units("osd", ids, notice);
}

}  // namespace adapters
