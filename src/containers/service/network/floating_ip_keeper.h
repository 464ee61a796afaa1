#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/ports/signal.h"
#include "containers/model/quorum/fence.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"

namespace drivers {

/// Holds the floating IP on this node while plan_floating_ip_step() allows it.
class FloatingIpKeeper {
 public:
  struct Options {
    core::NodeId node{};
    std::function<std::optional<core::Life>()> life;
    std::function<const container::Fence&()> fence;
  };

  FloatingIpKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer, Options options);

  /// Runs until it is cancelled.
  ports::Task<void> run();

  /// The view has changed.
  void wake() { woken_.notify_all(); }

  /// Whether the address cannot outlive the fence deadline of the view's settings. The node may
  /// acknowledge shorter timeouts only then.
  bool keeps_to_settings() const;

  /// The value of NodeNetwork::floating for this node.
  container::FloatingIpReport facts() const;

  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  ports::Task<void> probe(container::Ipv4 address);
  ports::Task<void> renew(container::Ipv4 address, core::Time deadline);
  ports::Task<bool> drop(container::Ipv4 address);
  ports::Task<void> release(container::FloatingIpRow row);
  void report(const core::Result<void>& result);

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  Options options_;
  container::Ipv4 held_ = 0;  // An address that this process may have added; 0: none.
  /// The deadline of the last renewal. None: an earlier process may have set a later one.
  std::optional<core::Time> held_until_;
  container::Ipv4 checked_ = 0;           // No other machine uses this address; 0: none is known.
  container::FloatingIpReport conflict_;  // From the last probe since this node became the holder.
  core::Time next_probe_{};
  std::string error_;  // Logged only when it changes.
  ports::Signal woken_;
};

}  // namespace drivers
