#include "containers/cli/shutdown/shutdown_unit.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/setup/ceph_files.h"

namespace app {
namespace {

constexpr const char* kRuntimeUnits = "/run/systemd/system";
constexpr core::Time kUnitStartTimeout = std::chrono::seconds(60);

/// The operator may run the daemon from a unit with another name.
std::string unit_of_daemon() {
  const std::string groups =
      adapters::read_file("/proc/self/cgroup").value_or(std::nullopt).value_or("");
  if (!groups.ends_with(".service\n")) return "clouduler-daemon.service";
  const std::size_t begin = groups.rfind('/') + 1;
  return groups.substr(begin, groups.size() - 1 - begin);
}

std::string shutdown_unit_text(const std::string& program) {
  return fmt::format(R"(# Written by `clouduler daemon`.
[Unit]
Description=Clouduler's containers and CephFS mounts
After=network.target network-online.target remote-fs-pre.target remote-fs.target docker.service containerd.service dbus.service
Before={}
# Only a shutdown stops this unit.
RefuseManualStop=yes
IgnoreOnIsolate=yes

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop="{}" {}
TimeoutStopSec=12min
)",
                     unit_of_daemon(), program, kStopNodeCommand);
}

}  // namespace

core::Result<void> install_shutdown_unit() {
  using adapters::kShutdownUnit;
  if (::access(kRuntimeUnits, W_OK) != 0) return {};
  std::error_code error;
  const std::string program = std::filesystem::canonical("/proc/self/exe", error);
  if (error || program.find_first_of("\"\\%$\n") != std::string::npos) {
    return core::fail(core::Errc::invalid,
                      fmt::format("a systemd unit cannot run the program '{}'", program),
                      "install it in /usr/local/bin, and restart the daemon");
  }
  const std::string text = shutdown_unit_text(program);
  const adapters::RunOptions options = adapters::tool_options(kUnitStartTimeout);
  TRY(const auto earlier, adapters::read_file(fmt::format("{}/{}", kRuntimeUnits, kShutdownUnit)));
  if (earlier != text) TRY_VOID(adapters::replace_file(kRuntimeUnits, kShutdownUnit, text));
  if (earlier && earlier != text)
    TRY_VOID(adapters::program_output({"systemctl", "daemon-reload"}, options));
  TRY_VOID(adapters::program_output({"systemctl", "start", "--no-block", kShutdownUnit}, options));
  return {};
}

}  // namespace app
