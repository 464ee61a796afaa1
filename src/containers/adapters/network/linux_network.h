#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/network/floating_address.h"
#include "containers/adapters/network/router.h"
#include "containers/ports/host_network.h"

namespace adapters {

/// The cluster network on a Linux host, built from nftables, WireGuard and the network agent.
/// docs/internals/network.md describes what it installs.
class LinuxNetwork final : public ports::HostNetwork {
 public:
  struct Options {
    std::string docker_socket;
    /// The secret from which the tunnel key is derived. It changes when keys are rotated.
    std::function<std::string()> key_secret;
  };

  LinuxNetwork(const ports::Timers& timers, Options options)
      : timers_(timers), options_(std::move(options)), floating_(timers) {}

  ports::Task<core::Result<ports::HostNetworkFacts>> inspect(
      std::vector<std::string> peers) override;
  ports::Task<core::Result<ports::HostNetworkStatus>> apply(
      std::shared_ptr<const container::NetworkPlan> plan) override;
  ports::Task<core::Result<std::string>> probe_address(container::Ipv4 address) override;
  ports::Task<core::Result<void>> hold_address(container::Ipv4 address,
                                               core::Time deadline) override;
  ports::Task<core::Result<void>> drop_address(container::Ipv4 address) override;

  /// Removes the rules, interfaces and helper processes from this host. Returns false if there were
  /// none. conflict: a running daemon uses them.
  static core::Result<bool> remove_from_host();

 private:
  core::Result<ports::HostNetworkFacts> inspect_host(const std::vector<std::string>& peers,
                                                     const std::string& secret);
  core::Result<void> check_support();
  void resolve_peers(const std::vector<std::string>& peers);
  core::Result<ports::HostNetworkStatus> apply_plan(const network::Router::PlanPtr& plan);

  const ports::Timers& timers_;
  const Options options_;

  // Used only on worker_.
  std::optional<std::string> missing_;  // None: not checked yet.
  core::Time support_checked_{};
  std::map<std::string, std::string> endpoints_;  // IP addresses, by host.
  std::vector<std::string> resolved_for_;
  core::Time resolved_{};
  network::TunnelKey key_;
  network::TunnelKey previous_key_;  // In use until the cluster has committed the new public key.
  std::optional<DirectoryLock> lock_;
  bool shares_host_ = false;  // Another daemon's network must survive while that daemon restarts.
  network::Router router_;
  container::ResolverSettings docker_dns_;  // As of the last time that Docker was running.

  network::FloatingAddress floating_;  // Used only on floating_worker_.
  WorkerPool worker_{1};
  WorkerPool floating_worker_{1};
};

}  // namespace adapters
