#pragma once

#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace adapters {

/// With Docker's systemd cgroup driver, systemd creates a slice unit for the cgroup of each run.
/// This class manages those units; the guard manages the cgroups. See docs/internals/guard.md.
class SystemdSlices {
 public:
  /// `group` names the node, as for the guard.
  explicit SystemdSlices(std::string group) : group_(std::move(group)) {}
  SystemdSlices(const SystemdSlices&) = delete;
  SystemdSlices& operator=(const SystemdSlices&) = delete;
  ~SystemdSlices() { is_ending_ = true; }

  /// By default systemd stops every slice as soon as a shutdown begins, which sends SIGTERM to all
  /// container processes at once. Installs drop-ins, until the next boot, that turn this off.
  ports::Task<core::Result<void>> exempt_from_shutdown();

  /// Stops the unit of a run that has ended. systemd would keep it until the next boot.
  ports::Task<core::Result<void>> stop(const std::string& run);

 private:
  core::Result<void> systemctl(std::vector<std::string> arguments) const;

  const std::string group_;
  std::atomic<bool> is_ending_ = false;
  WorkerPool thread_{1};  // Last: it uses the other members.
};

}  // namespace adapters
