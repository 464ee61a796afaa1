#include "containers/model/spec/way_out.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/core/path.h"

namespace container {
namespace {

std::string out_by(const Mount& mount) {
  if (mount.kind != MountKind::bind) return "";
  constexpr std::array<std::string_view, 4> kSockets{"/var/run/docker.sock", "/run/docker.sock",
                                                     "/run/containerd/containerd.sock",
                                                     "/var/run/containerd/containerd.sock"};
  for (const std::string_view socket : kSockets) {
    if (core::is_within(socket, mount.source)) return "has access to the Docker socket";
  }
  // The kernel starts whatever /proc/sys names; a process moves to the cgroup that it is written
  // to.
  for (const std::string_view folder : {"/proc", "/sys/fs/cgroup"}) {
    const bool is_reached =
        core::is_within(folder, mount.source) || core::is_within(mount.source, folder);
    if (is_reached && !mount.read_only) return fmt::format("can write to the host's {}", folder);
  }
  return "";
}

std::string out_by(std::string_view capability) {
  constexpr std::array<std::string_view, 8> kStrong{"ALL",      "SYS_ADMIN", "SYS_MODULE",
                                                    "SYS_BOOT", "SYS_RAWIO", "DAC_READ_SEARCH",
                                                    "BPF",      "PERFMON"};
  std::string name;
  for (const char c : capability) name += c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  if (name.starts_with("CAP_")) name.erase(0, 4);
  const bool is_strong = std::find(kStrong.begin(), kStrong.end(), name) != kStrong.end();
  return is_strong ? fmt::format("has the capability {}", name) : "";
}

/// Devices through which nobody gets at the machine's memory or disks. Of those that are not known
/// the worst is assumed.
bool is_harmless(const Device& device) {
  constexpr std::array<std::string_view, 22> kHarmless{
      "/dev/apex",   "/dev/bus/usb", "/dev/cec",    "/dev/dri",  "/dev/dvb",    "/dev/fuse",
      "/dev/gpio",   "/dev/hailo",   "/dev/hidraw", "/dev/i2c",  "/dev/input",  "/dev/kfd",
      "/dev/kvm",    "/dev/net/tun", "/dev/nvidia", "/dev/ppp",  "/dev/serial", "/dev/snd",
      "/dev/spidev", "/dev/tty",     "/dev/usb",    "/dev/video"};
  return device.source.find("..") == std::string::npos &&
         std::any_of(kHarmless.begin(), kHarmless.end(),
                     [&](std::string_view name) { return device.source.starts_with(name); });
}

std::string out_by(const EngineOptions& engine) {
  if (engine.pid_mode == "host") return "has pid: host";  // It may end the guard.
  if (engine.has_open_system_paths) return "can write to the host's /proc";
  if (!engine.device_rules.empty()) return "has device_cgroup_rules";
  for (const Device& device : engine.devices) {
    if (!is_harmless(device)) return fmt::format("has the device {}", device.source);
  }
  // These run it in the cgroup that Docker is told; others may have a machine of their own for it.
  constexpr std::array<std::string_view, 6> kRuntimes{"",       "runc", "io.containerd.runc.v2",
                                                      "nvidia", "crun", "runsc"};
  const bool is_known =
      std::find(kRuntimes.begin(), kRuntimes.end(), engine.runtime) != kRuntimes.end();
  return is_known ? "" : fmt::format("has the runtime {}", engine.runtime);
}

}  // namespace

std::string way_out(const ServiceSpec& spec) {
  if (spec.is_privileged) return "is privileged";
  for (const Mount& mount : spec.mounts) {
    if (std::string way = out_by(mount); !way.empty()) return way;
  }
  for (const std::string& capability : spec.cap_add) {
    if (std::string way = out_by(capability); !way.empty()) return way;
  }
  return out_by(spec.engine);
}

}  // namespace container
