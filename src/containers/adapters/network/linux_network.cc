#include "containers/adapters/network/linux_network.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <set>

#include "containers/adapters/network/docker_dns.h"
#include "containers/adapters/network/host_check.h"

namespace adapters {

using core::Result;
using ports::Task;

namespace {

constexpr core::Time kSupportRetry = std::chrono::seconds(10);
constexpr core::Time kResolveInterval = std::chrono::seconds(30);

bool is_installed() {
  return exists(network::kRunDirectory).value_or(false) || network::router_namespace_id() != 0;
}

/// A host has one router, which belongs to the first daemon that needs it.
bool is_locked() {
  const auto lock = DirectoryLock::take_as_found(network::kRunDirectory);
  return !lock && lock.error().code == core::Errc::conflict;
}

Result<void> uninstall(network::Router& router) {
  TRY_VOID(router.remove());
  std::error_code error;
  std::filesystem::remove_all(network::kRunDirectory, error);
  if (error) return disk_failure("cannot remove", network::kRunDirectory, error.value());
  return {};
}

}  // namespace

Task<Result<ports::HostNetworkFacts>> LinuxNetwork::inspect(std::vector<std::string> peers) {
  return worker_.run([this, peers = std::move(peers), secret = options_.key_secret()] {
    return inspect_host(peers, secret);
  });
}

Task<Result<ports::HostNetworkStatus>> LinuxNetwork::apply(
    std::shared_ptr<const container::NetworkPlan> plan) {
  return worker_.run([this, plan = std::move(plan)] { return apply_plan(plan); });
}

Task<Result<std::string>> LinuxNetwork::probe_address(container::Ipv4 address) {
  return floating_worker_.run([address] { return network::probe_address(address); });
}

Task<Result<void>> LinuxNetwork::hold_address(container::Ipv4 address, core::Time deadline) {
  return floating_worker_.run(
      [this, address, deadline] { return floating_.hold(address, deadline); });
}

Task<Result<void>> LinuxNetwork::drop_address(container::Ipv4 address) {
  return floating_worker_.run([this, address] { return floating_.drop(address); });
}

/// A host that lacks something is checked again, so that installing a package needs no restart.
Result<void> LinuxNetwork::check_support() {
  if (missing_ && (missing_->empty() || timers_.now() - support_checked_ < kSupportRetry))
    return {};
  const std::optional<bool> is_shared = network::shares_namespace_with(options_.docker_socket);
  if (!is_shared && !missing_ && !is_installed()) {
    return core::fail(core::Errc::unavailable, "Docker is not responding");
  }
  if (!is_shared && missing_) return {};
  missing_ = is_shared.value_or(true) ? network::find_missing_support()
                                      : "Docker runs in another network namespace than the daemon; "
                                        "run both directly on the host";
  support_checked_ = timers_.now();
  return {};
}

void LinuxNetwork::resolve_peers(const std::vector<std::string>& peers) {
  if (peers == resolved_for_ && timers_.now() - resolved_ < kResolveInterval) return;
  std::erase_if(endpoints_,
                [&peers](const auto& one) { return std::ranges::count(peers, one.first) == 0; });
  for (const std::string& host : peers) {
    if (auto address = network::resolve_host(host)) endpoints_[host] = std::move(*address);
  }
  resolved_for_ = peers;
  resolved_ = timers_.now();
}

Result<ports::HostNetworkFacts> LinuxNetwork::inspect_host(const std::vector<std::string>& peers,
                                                           const std::string& secret) {
  TRY_VOID(check_support());
  ports::HostNetworkFacts facts;
  facts.missing = *missing_;
  if (facts.missing.empty() && !lock_ && is_locked()) {
    facts.missing =
        "another daemon on the host uses the cluster network; run one daemon on each host";
    shares_host_ = true;
  }
  std::set<container::HostRoute> routes;
  for (const network::KernelRoute& one : network::read_routes()) routes.insert(one.route);
  facts.routes.assign(routes.begin(), routes.end());
  facts.routes.resize(std::min(facts.routes.size(), container::kMaxReportedRoutes));
  if (!facts.missing.empty()) return facts;

  if (network::TunnelKey key = network::derive_tunnel_key(secret);
      key.public_key != key_.public_key) {
    previous_key_ = std::exchange(key_, std::move(key));
  }
  facts.public_key = key_.public_key;
  resolve_peers(peers);
  for (const auto& [host, address] : endpoints_) {
    const std::uint32_t mtu = network::route_mtu(address);
    if (mtu != 0 && (facts.link_mtu == 0 || mtu < facts.link_mtu)) facts.link_mtu = mtu;
  }
  facts.resolver = network::parse_resolv_conf(network::read_text_file("/etc/resolv.conf"));
  docker_dns_ = network::read_docker_dns().value_or(docker_dns_);
  if (!docker_dns_.search.empty()) facts.resolver.search = docker_dns_.search;
  if (!docker_dns_.options.empty()) facts.resolver.options = docker_dns_.options;
  router_.set_upstream(docker_dns_.servers);
  return facts;
}

Result<ports::HostNetworkStatus> LinuxNetwork::apply_plan(const network::Router::PlanPtr& plan) {
  const bool is_empty = plan->subnets.empty() && plan->networks.empty();
  if (is_empty && !is_installed()) return ports::HostNetworkStatus();
  if (is_empty && shares_host_ && !lock_) return ports::HostNetworkStatus();
  if (!lock_) {
    auto lock = DirectoryLock::take(network::kRunDirectory);
    if (!lock && is_empty) return ports::HostNetworkStatus();  // Another daemon's network.
    if (!lock) return std::unexpected(lock.error());
    lock_ = std::move(*lock);
  }
  if (is_empty) {
    TRY_VOID(uninstall(router_));
    lock_.reset();
    return ports::HostNetworkStatus();
  }
  const bool keeps_previous =
      !plan->public_key.empty() && plan->public_key == previous_key_.public_key;
  return router_.apply(plan, keeps_previous ? previous_key_ : key_, endpoints_, timers_.now());
}

Result<bool> LinuxNetwork::remove_from_host() {
  if (!is_installed()) return false;
  TRY(const DirectoryLock lock, DirectoryLock::take(network::kRunDirectory));
  network::Router router;
  TRY_VOID(uninstall(router));
  return true;
}

}  // namespace adapters
