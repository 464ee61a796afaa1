#include "containers/model/storage/host_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/core/encoding/size_unit.h"

namespace container {
namespace {

constexpr std::uint64_t kCephGiB = std::uint64_t{1} << 30;
/// BlueStore's own metadata can take more than 1 GiB.
constexpr std::uint64_t kMinDiskBytes = 4 * kCephGiB;
/// The caches of the monitor and the metadata server, the manager, and the system itself.
constexpr std::uint64_t kHostMemoryBytes = 2 * kCephGiB;
constexpr std::uint64_t kDiskMemoryBytes = kCephGiB;
/// A monitor stops when its file system has 5 % free.
constexpr std::uint32_t kMinFreePercent = 10;
/// A quarter of the monitors' lease.
constexpr std::int64_t kMaxClockOffsetMs = 500;
constexpr std::uint32_t kOldestCephMajor = 16;

bool is_needed_for(CephRole role, const std::string& package) {
  if (package == "ceph-common" || package == "ceph-fuse") return true;
  return role == (package == "radosgw" ? CephRole::gateway : CephRole::member);
}

/// Without a client, the setup would format the disks and then wait for the mount forever.
void check_clients(const HostInventory& inventory, HostFindings& found) {
  constexpr std::uint32_t kFirstKernelWithAes256k = 7;
  const bool lacks_key_type = inventory.has_kernel_client && inventory.has_aes256k &&
                              inventory.kernel_major < kFirstKernelWithAes256k;
  const std::string why =
      lacks_key_type
          ? "its Ceph creates aes256k keys, which the kernel's client supports only from Linux 7.0"
          : "it cannot use the kernel's CephFS client";
  if ((lacks_key_type || !inventory.has_kernel_client) && !inventory.has_fuse_client) {
    found.problems.push_back(why +
                             ", and it cannot use ceph-fuse; load the kernel module fuse, and do "
                             "not set `ceph.client: kernel`");
  } else if (lacks_key_type) {
    found.warnings.push_back(why +
                             ", so it may have to use ceph-fuse, which is slower with small files");
  }
}

void check_new_member(const HostSurvey& survey, Words& problems) {
  const std::string& address = survey.setup.address;
  if (address.starts_with("127.") || address.find(':') != std::string::npos) {
    problems.push_back(
        fmt::format("its address is {}; set node.address to an IPv4 address that the other "
                    "machines can reach",
                    address));
  }
  for (const std::uint16_t port : survey.busy_ports) {
    problems.push_back(fmt::format("port {} is in use; stop the program that has it", port));
  }
  if (survey.free_percent < kMinFreePercent) {
    problems.push_back(
        fmt::format("the file system of /var/lib/ceph has {} % free; free at least {} %",
                    survey.free_percent, kMinFreePercent));
  }
  if (survey.ceph_major != 0 && survey.ceph_major < kOldestCephMajor) {
    problems.push_back(
        fmt::format("it has Ceph {}; install {} or later", survey.ceph_major, kOldestCephMajor));
  }
}

}  // namespace

std::string setup_problem(const CephSetup& setup, const std::string& fsid, CephRole role) {
  if (!setup.obstacle.empty()) return setup.obstacle;
  if (!setup.fsid.empty() && setup.fsid != fsid) {
    return fmt::format(
        "the machine has another Ceph cluster, with the fsid {}; remove that first, or use "
        "another machine",
        setup.fsid);
  }
  Words missing = setup.missing;
  std::erase_if(missing, [role](const std::string& one) { return !is_needed_for(role, one); });
  if (missing.empty()) return "";
  return fmt::format("packages are missing; run `apt-get install --no-install-recommends {}`",
                     fmt::join(missing, " "));
}

HostFindings check_ceph_host(const HostSurvey& survey, const std::string& fsid, std::size_t disks) {
  HostFindings found;
  if (auto problem = setup_problem(survey.setup, fsid, CephRole::member); !problem.empty()) {
    found.problems.push_back(std::move(problem));
  }
  if (survey.inventory && found.problems.empty() && !survey.setup.has_drive)
    check_clients(*survey.inventory, found);
  if (survey.setup.monitor.empty()) check_new_member(survey, found.problems);
  const std::uint64_t needed = kHostMemoryBytes + disks * kDiskMemoryBytes;
  if (survey.memory_bytes < needed) {
    found.problems.push_back(fmt::format("it has {} of memory; Ceph with {} disk(s) needs {}",
                                         core::size_text(survey.memory_bytes), disks,
                                         core::size_text(needed)));
  }
  if (!survey.blocked.empty()) {
    found.problems.push_back(fmt::format(
        "it cannot connect to {}; allow the TCP ports {} and {} to {} between all nodes",
        fmt::join(survey.blocked, ", "), kCephMonitorPort, kCephFirstDaemonPort,
        kCephLastDaemonPort));
  }
  if (std::abs(survey.clock_offset_ms) > kMaxClockOffsetMs) {
    found.problems.push_back(fmt::format(
        "its clock is {:.1f} s {} that of the node that received the request; run chrony or "
        "systemd-timesyncd on all machines",
        static_cast<double>(std::abs(survey.clock_offset_ms)) / 1000,
        survey.clock_offset_ms > 0 ? "ahead of" : "behind"));
  } else if (!survey.is_clock_synchronized) {
    found.warnings.emplace_back(
        "its clock is not synchronized; install chrony or systemd-timesyncd, because Ceph's "
        "monitors fail when clocks drift apart");
  }
  return found;
}

std::string device_problem(const std::string& device, const DeviceFacts& facts,
                           const std::string& uuid) {
  if (!facts.problem.empty()) return fmt::format("{} {}", device, facts.problem);
  if (!uuid.empty() && facts.osd_uuid == uuid) return "";
  if (!facts.user.empty()) {
    return fmt::format("{} is in use by {}; choose a spare device", device, facts.user);
  }
  if (!facts.signatures.empty()) {
    return fmt::format(
        "{} holds data ({}); choose a blank device, or if nobody needs that data, {}", device,
        fmt::join(facts.signatures, ", "),
        facts.signatures == Words{kOsdSignature} ? "erase it with `clouduler storage wipe`"
        : facts.is_file ? "delete the file and create it again with `fallocate`"
                        : "erase it with `wipefs --all " + facts.path + "`");
  }
  if (facts.bytes < kMinDiskBytes) {
    return fmt::format("{} has {}; use at least {}", device, core::size_text(facts.bytes),
                       core::size_text(kMinDiskBytes));
  }
  if (facts.is_sparse) {
    return fmt::format("{} is a sparse file, whose writes can fail; allocate it with `fallocate`",
                       device);
  }
  return "";
}

std::string open_drive_warning(const Words& nodes) {
  return fmt::format(
      "every local user of node {} can reach the volumes on the storage; run `clouduler storage "
      "protect`",
      fmt::join(nodes, ", "));
}

}  // namespace container
