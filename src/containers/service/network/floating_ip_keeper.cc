#include "containers/service/network/floating_ip_keeper.h"

#include <chrono>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/quorum/timing.h"

namespace drivers {

using container::FloatingIpStep;
using container::Ipv4;
using ports::Task;

FloatingIpKeeper::FloatingIpKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer,
                                   Options options)
    : ports_(ports), proposer_(proposer), options_(std::move(options)), woken_(ports.executor) {}

Task<void> FloatingIpKeeper::run() {
  using Kind = FloatingIpStep::Kind;
  if (ports_.network == nullptr) co_return;
  for (;;) {
    const container::StatePtr view = proposer_.view();
    const container::FloatingIpRow row = view->network.floating;
    const FloatingIpStep step = plan_floating_ip_step(*view, options_.node, options_.fence());
    checked_ = checked_floating_ip(*view, options_.node, checked_);
    if (row.holder != options_.node) conflict_ = {};
    if (held_ != 0 && (step.kind == Kind::drop || held_ != row.address)) {
      (void)co_await drop(held_);
    } else if (step.kind == Kind::renew && held_ == 0 && checked_ != row.address) {
      co_await probe(row.address);
      const bool is_free =
          checked_ == row.address && row.address == view->network.settings.floating_ip;
      if (is_free) continue;  // The step may be stale by now.
    } else if (step.kind == Kind::renew) {
      co_await renew(row.address, step.deadline);
    } else if (step.kind == Kind::release) {
      co_await release(row);
    }
    if (proposer_.view()->network.floating != row) continue;
    if (held_ == 0 && row.holder != options_.node) {
      co_await woken_.wait();
    } else {
      co_await ports_.timers.sleep_until(ports_.timers.now() + container::kBeatInterval);
    }
  }
}

Task<void> FloatingIpKeeper::probe(Ipv4 address) {
  constexpr core::Time kProbeInterval = std::chrono::seconds(2);  // Each probe is a broadcast.
  if (conflict_.address == address && ports_.timers.now() < next_probe_) co_return;
  const auto user = co_await ports_.network->probe_address(address);
  conflict_ = {};
  if (!user) {
    report(std::unexpected(user.error()));
  } else if (user->empty()) {
    checked_ = address;
  } else {
    conflict_ = {.address = address, .user = *user};
    next_probe_ = ports_.timers.now() + kProbeInterval;
    held_until_ = ports_.timers.now();  // No earlier process has left the address on this host.
    report(core::fail(core::Errc::conflict, container::floating_ip_conflict(address, *user)));
  }
}

container::FloatingIpReport FloatingIpKeeper::facts() const {
  return held_ != 0 ? container::FloatingIpReport{.address = held_} : conflict_;
}

Task<void> FloatingIpKeeper::renew(Ipv4 address, core::Time deadline) {
  if (std::exchange(held_, address) == 0)
    log_line("taking the floating IP " + container::ipv4_text(address));
  const auto held = co_await ports_.network->hold_address(address, deadline);
  if (held) held_until_ = deadline;
  if (held || held.error().code != core::Errc::fenced) report(held);
}

Task<bool> FloatingIpKeeper::drop(Ipv4 address) {
  const auto dropped = co_await ports_.network->drop_address(address);
  report(dropped);
  if (!dropped) co_return false;
  if (std::exchange(held_, 0) != 0)
    log_line("released the floating IP " + container::ipv4_text(address));
  held_until_ = ports_.timers.now();
  co_return true;
}

Task<void> FloatingIpKeeper::release(container::FloatingIpRow row) {
  const bool is_dropped = co_await drop(row.address);
  const std::optional<core::Life> life = options_.life();
  if (!is_dropped || !life) co_return;
  container::Command release = container::ReleaseFloatingIp{.life = *life, .seen = row.version};
  (void)co_await proposer_.propose(std::move(release));  // The next pass retries.
}

void FloatingIpKeeper::report(const core::Result<void>& result) {
  const std::string error = result ? "" : result.error().context;
  if (std::exchange(error_, error) != error && !result) log_warning("floating IP: " + error);
}

bool FloatingIpKeeper::keeps_to_settings() const {
  const container::StatePtr view = proposer_.view();
  if (view->network.floating.holder != options_.node) return true;
  const auto deadline = options_.fence().deadline(core::from_ms(view->settings.fence_timeout_ms));
  return held_until_ && deadline && *held_until_ <= *deadline;
}

}  // namespace drivers
