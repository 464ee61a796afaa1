#include "containers/service/drives/mount_keeper.h"

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/drives/mounts.h"

namespace drivers {
namespace {

constexpr core::Time kMountRetryPause = std::chrono::seconds(2);

}  // namespace

MountKeeper::MountKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer, Life life)
    : ports_(ports), proposer_(proposer), life_(std::move(life)) {}

void MountKeeper::look(const container::State& view, const container::DriveStatuses& statuses,
                       const std::map<std::string, container::FenceCause>& needed) {
  using container::MountStep;
  const std::optional<core::Life> life = life_();
  if (!life) return;
  const core::WallMs at_ms = ports_.timers.wall_now();
  const auto request_fence = [&](const std::string& drive, container::FenceCause cause) {
    const core::Index seen = mount_of(view, life->node, drive).version;
    start(drive, propose(container::RequestFence{*life, drive, seen, cause, at_ms}));
  };
  for (const auto& [drive, cause] : needed) {
    if (!busy_.contains(drive)) request_fence(drive, cause);
  }
  for (const auto& [drive, status] : statuses) {
    if (busy_.contains(drive)) continue;
    switch (plan_mount(view, life->node, drive, status)) {
      case MountStep::none: break;
      case MountStep::mount: start(drive, ports_.mounts.mount(drive)); break;
      case MountStep::unmount: start(drive, ports_.mounts.unmount(drive)); break;
      case MountStep::request_fence: request_fence(drive, container::FenceCause::mount_lost); break;
      case MountStep::attach: {
        const core::Index seen = mount_of(view, life->node, drive).version;
        start(drive, propose(container::AttachMount{*life, drive, status.client, seen, at_ms}));
        break;
      }
    }
  }
}

void MountKeeper::start(const std::string& drive, ports::Task<core::Result<void>> step) {
  busy_.insert(drive);
  ports::spawn(ports_.executor, finish(drive, std::move(step)));
}

/// The drive's status reports a failed mount.
ports::Task<void> MountKeeper::finish(std::string drive, ports::Task<core::Result<void>> step) {
  const auto done = co_await std::move(step);
  if (!done) co_await ports_.timers.sleep_until(ports_.timers.now() + kMountRetryPause);
  busy_.erase(drive);
}

ports::Task<core::Result<void>> MountKeeper::propose(container::Command command) {
  CO_TRY(const cmdlog::Outcome outcome, co_await proposer_.propose(std::move(command)));
  if (!outcome.holds()) co_return core::fail(core::Errc::conflict, name_of(outcome.verdict));
  co_return core::Result<void>();
}

}  // namespace drivers
