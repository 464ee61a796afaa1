#include "containers/adapters/guard/systemd_slices.h"

#include <chrono>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "containers/guard/cgroups.h"

namespace adapters {
namespace {

constexpr core::Time kSystemctlTimeout = std::chrono::seconds(10);

constexpr const char* kDropInName = "shutdown.conf";
constexpr const char* kDropIn =
    "# Written by clouduler daemon, which stops its containers itself at shutdown.\n"
    "[Unit]\n"
    "DefaultDependencies=no\n";

/// True: the file was missing or different.
core::Result<bool> write_drop_in(const std::string& unit) {
  const std::string folder = "/run/systemd/system/" + unit + ".d";
  TRY(const auto there, read_file(folder + "/" + kDropInName));
  if (there == kDropIn) return false;
  if (const int error = make_directories(folder); error != 0) {
    return disk_failure("cannot create", folder, error);
  }
  TRY_VOID(replace_file(folder, kDropInName, kDropIn));
  return true;
}

}  // namespace

core::Result<void> SystemdSlices::systemctl(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), "systemctl");
  TRY_VOID(program_output(
      arguments,
      {.timeout = kSystemctlTimeout, .cancel = &is_ending_, .error_line = ErrorLine::last}));
  return {};
}

ports::Task<core::Result<void>> SystemdSlices::exempt_from_shutdown() {
  return thread_.run([this]() -> core::Result<void> {
    TRY(const bool is_root_new, write_drop_in("clouduler.slice"));
    TRY(const bool are_others_new, write_drop_in("clouduler-.slice"));  // Every name with a dash.
    // systemd reads drop-ins when it loads a unit. An earlier release may have started slices.
    const bool must_reload =
        (is_root_new || are_others_new) && systemctl({"is-active", "clouduler.slice"});
    return must_reload ? systemctl({"daemon-reload"}) : core::Result<void>();
  });
}

ports::Task<core::Result<void>> SystemdSlices::stop(const std::string& run) {
  return thread_.run([this, unit = guard::Cgroups::slice_of(group_, run)] {
    return systemctl({"stop", "--no-block", unit});
  });
}

}  // namespace adapters
