#include "containers/adapters/ceph/kernel_client.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>

#include <filesystem>
#include <sstream>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/detached.h"
#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/ceph_blocklist.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/ceph/port_checks.h"

namespace adapters {
namespace {

constexpr core::Time kModeQueryTimeout = std::chrono::seconds(15);
/// Allows for one lost packet.
constexpr core::Time kMonitorConnectTimeout = std::chrono::milliseconds(1200);
constexpr core::Time kSocketAbortTimeout = std::chrono::seconds(2);
/// Covers the submission of the pages, which waits for no response from Ceph.
constexpr core::Time kPageSubmissionTimeout = std::chrono::seconds(3);

}  // namespace

core::Result<std::string> kernel_connection_mode(const CephOptions& options) {
  const std::string name = "client." + options.user;
  TRY(const ProgramResult local, run_program({"ceph-conf", "--conf", options.config, "--name", name,
                                              "--lookup", "ms_client_mode"},
                                             tool_options(kModeQueryTimeout)));
  if (local.end != ProgramResult::End::exit) return std::unexpected(local.error());
  std::string modes = local.output;
  if (!local.succeeded()) {
    const auto central =
        ceph_access(options).run({"config", "get", name, "ms_client_mode"}, kModeQueryTimeout);
    // `invalid`: the user's caps do not allow the query.
    if (!central && central.error().code != core::Errc::invalid) return central;
    modes = central.value_or("crc");
  }
  if (modes.find("crc") == std::string::npos) return "secure";
  return modes.starts_with("secure") ? "prefer-secure" : "prefer-crc";
}

std::vector<std::string> parse_kernel_monitors(const std::string& text) {
  // epoch 3
  //     mon0    (2)10.0.0.1:3300
  std::vector<std::string> monitors;
  std::istringstream words(text);
  for (std::string name, address; words >> name >> address;) {
    if (name.starts_with("mon")) monitors.push_back(without_address_type(address));
  }
  return monitors;
}

void leave_dead_monitors(const std::string& status_file) {
  const auto map = read_file(std::filesystem::path(status_file).replace_filename("monmap"));
  const auto monitors = parse_kernel_monitors(map.value_or(std::nullopt).value_or(""));
  const auto dead = unreachable_endpoints(monitors, kMonitorConnectTimeout);
  if (dead.size() == monitors.size()) return;
  for (const std::string& monitor : dead) {
    (void)run_program({"ss", "--kill", "--tcp", "--numeric", "dst", monitor},
                      tool_options(kSocketAbortTimeout));
  }
}

void submit_dirty_pages(const std::string& mount_point) {
  // An evicted client cannot open a directory for syncfs(), but a remount also syncs. With the
  // descriptor, a late thread cannot remount the file system below this one.
  File mount = File::open(mount_point, O_PATH | O_NOFOLLOW);
  if (!mount) return;
  const auto done = run_detached([mount = std::move(mount)]() mutable {
    const std::string path = fmt::format("/proc/self/fd/{}", mount.fd());
    ::mount(nullptr, path.c_str(), nullptr, MS_REMOUNT, nullptr);
    mount.close();
  });
  done.wait_for(kPageSubmissionTimeout);  // The forced unmount ends the thread's wait for Ceph.
}

}  // namespace adapters
