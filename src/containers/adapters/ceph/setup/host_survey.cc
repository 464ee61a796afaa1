#include "containers/adapters/ceph/setup/host_survey.h"

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/adapters/files/file.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/ceph/port_checks.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"
#include "containers/adapters/ceph/setup/device_facts.h"

namespace adapters {
namespace {

/// Allows for one lost packet.
constexpr auto kPortTimeout = std::chrono::milliseconds(2500);

/// Nothing listens yet, so a refused connection shows that packets arrive.
container::Words find_blocked_ports(const container::Words& peers) {
  container::Words endpoints;
  for (const std::string& peer : peers) {
    for (const std::uint16_t port : {container::kCephMonitorPort, container::kCephFirstDaemonPort,
                                     container::kCephLastDaemonPort}) {
      endpoints.push_back(fmt::format("{}:{}", peer, port));
    }
  }
  return unreachable_endpoints(endpoints, kPortTimeout);
}

std::uint32_t installed_ceph_major() {
  std::istringstream words(run_ceph_tool({"ceph-mon", "--version"}).value_or(""));
  std::string skipped;
  std::uint32_t major = 0;
  words >> skipped >> skipped >> major;  // ceph version 16.2.15
  return major;
}

std::uint32_t free_percent_for_ceph() {
  struct statvfs status {};
  if (::statvfs(kCephDataFolder, &status) != 0 && ::statvfs("/var/lib", &status) != 0) return 0;
  return static_cast<std::uint32_t>(status.f_bavail * 100 /
                                    std::max<fsblkcnt_t>(status.f_blocks, 1));
}

}  // namespace

container::HostSurvey survey_host(container::CephSetup setup,
                                  const container::SurveyRequest& request) {
  container::HostSurvey survey;
  survey.setup = std::move(setup);
  survey.ceph_major = installed_ceph_major();
  survey.memory_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                        static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  survey.free_percent = free_percent_for_ceph();
  timex clock{};
  survey.is_clock_synchronized = ::adjtimex(&clock) >= 0 && (clock.status & STA_UNSYNC) == 0;
  // The other daemons take the first free ports of their range.
  if (is_port_in_use(survey.setup.address, container::kCephMonitorPort)) {
    survey.busy_ports.push_back(container::kCephMonitorPort);
  }
  survey.blocked = find_blocked_ports(request.peers);
  for (const std::string& device : request.devices) survey.devices[device] = inspect_device(device);
  return survey;
}

void survey_clients(CephClientKind client, container::HostInventory& inventory) {
  const auto kinds =
      usable_ceph_clients({.config = "", .client = client}).value_or(std::vector<CephClientKind>());
  inventory.has_kernel_client = std::ranges::count(kinds, CephClientKind::kernel) != 0;
  inventory.has_fuse_client = std::ranges::count(kinds, CephClientKind::fuse) != 0;
  // A key is base64 and begins with its type, which is 2 for aes256k.
  inventory.has_aes256k =
      run_ceph_tool({"ceph-authtool", "--gen-print-key"}).value_or("").starts_with("Ag");
  std::ifstream("/proc/sys/kernel/osrelease") >> inventory.kernel_major;
}

}  // namespace adapters
