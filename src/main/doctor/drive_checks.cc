#include "main/doctor/drive_checks.h"

#include <fmt/format.h>

#include "containers/adapters/ceph/ceph_blocklist.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/drives/drive_worker.h"

namespace app::doctor {
namespace {

constexpr core::Time kDriveCheckTimeout = std::chrono::seconds(5);

Finding drive_failure(const std::string& check, const core::Error& error) {
  const std::string remedy = error.remedy();
  return {check, Status::fail, error.problem(),
          remedy.empty() ? "check the mount and the storage" : remedy};
}

Finding check_drive(const std::string& node, const std::string& name, const DriveConfig& drive) {
  const std::string check = "drive " + name;
  if (drive.ceph) {
    const auto point = adapters::call_drive_worker<adapters::check_ceph_mount_point>(
        kDriveCheckTimeout, drive.path);
    if (!point) return drive_failure(check, point.error());
    if (!*point) {
      return {check, Status::warn, "CephFS is not mounted at " + drive.path,
              "start the daemon, which mounts it; if the daemon runs, see `clouduler drive ls`"};
    }
  }
  const adapters::ProbeOptions options{
      .node = node, .file = "doctor", .is_replicated = drive.is_replicated, .is_one_off = true};
  const auto response = adapters::call_drive_worker<adapters::lock_and_probe>(
      kDriveCheckTimeout, drive.path, "", options);
  if (!response && response.error().code == core::Errc::not_found) {
    return {
        check, Status::warn, response.error().context,
        fmt::format(
            "mount the drive; if it is new, `clouduler init` or `clouduler mark-drive {}` marks it",
            name)};
  }
  if (!response) return drive_failure(check, response.error());
  const adapters::ProbeResult& probe = *response;
  if (probe.is_full)
    return {check, Status::fail, drive.path + " is full", "delete files or add capacity"};
  if (probe.total_bytes == 0 && !probe.is_in_memory)
    return {check, Status::ok, drive.path + " is writable"};
  return judge_directory(check, {drive.path, drive.path, 0, probe.is_in_memory, probe.free_bytes},
                         fmt::format("drives.{}.path", name));
}

Finding check_ceph(const std::string& name, const adapters::CephOptions& options) {
  const std::string check = fmt::format("drive {} ceph", name);
  const auto clients = adapters::usable_ceph_clients(options);
  if (!clients) return drive_failure(check, clients.error());
  const auto allowed = adapters::check_blocklist_access(adapters::ceph_access(options));
  if (!allowed) return drive_failure(check, allowed.error());
  const bool has_kernel = clients->front() == adapters::CephClientKind::kernel;
  return {check, Status::ok,
          fmt::format("{} is installed, and client.{} may edit the blocklist",
                      has_kernel ? "the kernel client" : "ceph-fuse", options.user)};
}

}  // namespace

void check_node_drives(const NodeConfig& config, Findings& findings) {
  for (const auto& [name, drive] : config.drives) {
    findings.push_back(check_drive(config.name, name, drive));
    if (drive.ceph) findings.push_back(check_ceph(name, *drive.ceph));
  }
}

}  // namespace app::doctor
