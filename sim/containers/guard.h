#pragma once

#include <memory>
#include <string>
#include <vector>

#include "containers/guard/board.h"
#include "containers/guard/freezes.h"
#include "containers/ports/fence_guard.h"
#include "sim/base/world.h"
#include "sim/containers/machine.h"

namespace sim {

/// The guard's process on one machine, which outlives the daemon. Decides as the real one does.
class SimGuardProcess {
 public:
  SimGuardProcess(SimWorld& world, SimMachine& machine) : world_(world), machine_(machine) {}
  SimGuardProcess(const SimGuardProcess&) = delete;
  SimGuardProcess& operator=(const SimGuardProcess&) = delete;

  /// Whoever asks next starts another one, which goes on with what this one knew.
  void kill() { is_running_ = false; }
  bool can_start = true;
  /// Also the first thing that happens on a machine that wakes up.
  void start();

  /// The machine was off: with it went all that this knew.
  void power_off();

  bool is_running() const { return is_running_; }
  const guard::Board& board() const { return *board_; }

  /// Whether the run is frozen now. A test's writers must ask, because the machine does not.
  bool is_frozen(std::string_view run);

 private:
  friend class SimGuard;

  static std::string parent_of(std::string_view run) { return "/guarded/" + std::string(run); }
  /// Does what is due, and comes again when something is.
  void look();

  SimWorld& world_;
  SimMachine& machine_;
  std::unique_ptr<guard::Board> board_ = std::make_unique<guard::Board>();
  std::unique_ptr<guard::Freezes> freezes_;  // Null until the first freeze of this process.
  core::Time wakes_at_ = core::Time::max();
  bool is_running_ = true;
};

/// One daemon's way to it.
class SimGuard final : public ports::FenceGuard {
 public:
  SimGuard(SimWorld& world, SimGuardProcess& process) : world_(world), process_(process) {}

  ports::Task<core::Result<std::string>> watch(std::string run, core::Time grace) override;
  ports::Task<core::Result<void>> release(std::string run) override;
  ports::Task<core::Result<void>> kill(std::string run) override;
  ports::Task<core::Result<void>> renew(core::Time deadline, bool opens) override;
  ports::Task<core::Result<std::vector<Watched>>> list() override;
  ports::Task<core::Result<void>> freeze(std::string run, core::Time until,
                                         core::Time recovery) override;
  ports::Task<core::Result<void>> thaw(std::string run) override;
  std::optional<core::Time> deadline() const override;
  core::Time watchdog_timeout() const override { return core::Time(0); }

 private:
  ports::Task<core::Result<void>> reach();

  bool has_answered_ = false;
  SimWorld& world_;
  SimGuardProcess& process_;
};

}  // namespace sim
