#include "containers/adapters/ceph/setup/host_survey.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/adapters/files/file.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_tools.h"
#include "containers/adapters/ceph/setup/device_facts.h"

namespace adapters {
namespace {

/// Allows for one lost packet.
constexpr auto kPortTimeout = std::chrono::milliseconds(2500);

struct PortTry {
  File socket;
  int error = 0;
};

/// Calls `bind` or `connect` on a new socket that does not block.
PortTry try_port(const std::string& address, std::uint16_t port, decltype(&::connect) call) {
  sockaddr_in target{};
  target.sin_family = AF_INET;
  target.sin_port = htons(port);
  PortTry attempt{File(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0))};
  if (::inet_pton(AF_INET, address.c_str(), &target.sin_addr) != 1) return attempt;
  const int on = 1;
  ::setsockopt(attempt.socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  if (call(attempt.socket.fd(), reinterpret_cast<const sockaddr*>(&target), sizeof(target)) != 0) {
    attempt.error = errno;
  }
  return attempt;
}

/// Nothing listens yet, so a refused connection shows that packets arrive.
container::Words find_blocked_ports(const container::Words& peers) {
  std::map<std::string, PortTry> attempts;
  for (const std::string& peer : peers) {
    for (const std::uint16_t port : {container::kCephMonitorPort, container::kCephFirstDaemonPort,
                                     container::kCephLastDaemonPort}) {
      attempts[fmt::format("{}:{}", peer, port)] = try_port(peer, port, &::connect);
    }
  }
  container::Words blocked;
  const auto deadline = std::chrono::steady_clock::now() + kPortTimeout;
  for (auto& [name, attempt] : attempts) {
    const auto left = (deadline - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1);
    pollfd wait{.fd = attempt.socket.fd(), .events = POLLOUT, .revents = 0};
    if (attempt.error == EINPROGRESS && ::poll(&wait, 1, std::max(0, static_cast<int>(left))) > 0) {
      socklen_t size = sizeof(attempt.error);
      ::getsockopt(wait.fd, SOL_SOCKET, SO_ERROR, &attempt.error, &size);
    }
    if (attempt.error != 0 && attempt.error != ECONNREFUSED) blocked.push_back(name);
  }
  return blocked;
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
  if (try_port(survey.setup.address, container::kCephMonitorPort, &::bind).error == EADDRINUSE) {
    survey.busy_ports.push_back(container::kCephMonitorPort);
  }
  survey.blocked = find_blocked_ports(request.peers);
  for (const std::string& device : request.devices) survey.devices[device] = inspect_device(device);
  return survey;
}

}  // namespace adapters
