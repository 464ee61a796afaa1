#pragma once

#include "base/ports/timers.h"

namespace adapters {

/// The machine's clocks. The monotonic one goes on while the machine is suspended (CLOCK_BOOTTIME):
/// a node must know how long it was away (rule P06). A sleep may then end late, but not early.
/// Sleeps on the executor of the coroutine that asks.
class AsioTimers final : public ports::Timers {
 public:
  core::Time now() const override;
  core::WallMs wall_now() const override;
  ports::Task<void> sleep_until(core::Time wake_at) override;
};

}  // namespace adapters
