#include "containers/adapters/network/probes/prober.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <future>

#include "base/core/encoding/codec.h"
#include "containers/adapters/network/ingress/listeners.h"
#include "containers/adapters/network/probes/probe_sockets.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

using container::ipv4_text;
using container::ProbedContainer;
using container::ProbePlan;
using container::ProbeResult;
using Outcome = ProbeResult::Outcome;
using Namespaces = std::map<container::Ipv4, File>;

constexpr const char* kBridgeRemedy =
    "make the host's firewall accept traffic within Docker's bridges, restart Docker if its rules "
    "were flushed, and check that the daemon is running";

struct StoredProbes {
  ProbePlan plan;
  Words blocked_ports;
};

std::string probes_path() {
  return std::string(kRunDirectory) + "/probes";
}

std::string probe_error_text(int error) {
  if (error == ETIMEDOUT) return "no response";
  if (error == ENOENT) return "the response has no address";
  return std::strerror(error);
}

ProbeResult probe_dns(const ProbePlan& plan, const Namespaces& spaces) {
  ProbeResult result{"dns", Outcome::skipped, "no container on a cluster network runs here"};
  for (const ProbedContainer& one : plan.containers) {
    if (one.name.empty() || !spaces.contains(one.address)) continue;
    if (const int error = resolve_from(spaces.at(one.address), one.dns_server, one.name)) {
      return {result.step, Outcome::failed,
              fmt::format("{} cannot resolve {} at {}: {}", one.instance, one.name,
                          ipv4_text(one.dns_server), probe_error_text(error)),
              kBridgeRemedy};
    }
    result = {result.step, Outcome::ok, fmt::format("{} resolved {}", one.instance, one.name)};
  }
  return result;
}

ProbeResult probe_virtual_ips(const ProbePlan& plan, const Namespaces& spaces) {
  ProbeResult result{"virtual IP", Outcome::skipped, "no container with a virtual IP runs here"};
  for (const ProbedContainer& one : plan.containers) {
    if (one.virtual_ip == 0 || !spaces.contains(one.address)) continue;
    const std::string target = ipv4_text(one.virtual_ip);
    if (const int error = ping_from(spaces.at(one.address), one.virtual_ip)) {
      return {result.step, Outcome::failed,
              fmt::format("{} cannot ping the virtual IP {} of its service: {}", one.instance,
                          target, probe_error_text(error)),
              std::string("if the tunnel checks pass, ") + kBridgeRemedy};
    }
    result = {result.step, Outcome::ok, fmt::format("{} reached {}", one.instance, target)};
  }
  return result;
}

ProbeResult probe_ports(const StoredProbes& stored, const File& router) {
  const char* step = "published port";
  if (const auto users = find_port_users(stored.blocked_ports); !users.empty()) {
    return {step, Outcome::failed,
            fmt::format("port {} is in use by {}", users.begin()->first, users.begin()->second),
            "stop that program, or publish another port"};
  }
  if (stored.plan.ports.empty()) return {step, Outcome::skipped, "no TCP ingress port is in use"};
  const auto outside = OutsideClient::create();
  if (!outside) return {step, Outcome::skipped, outside.error().context};
  Words reached;
  std::string unheard;
  for (const container::ProbedPort& port : stored.plan.ports) {
    const int error = outside->connect(port.published);
    if (error == 0) {
      reached.push_back(std::to_string(port.published));
      continue;
    }
    const int own_error = connect_from(router, port.backend, port.target);
    const std::string backend = fmt::format("{}:{}", ipv4_text(port.backend), port.target);
    if (own_error == ECONNREFUSED) {
      unheard = fmt::format("nothing listens on {}, behind port {}", backend, port.published);
      continue;
    }
    const std::string problem = fmt::format("a connection to port {} from outside failed: {}",
                                            port.published, probe_error_text(error));
    if (own_error != 0) {
      return {step, Outcome::failed,
              fmt::format("{}; the backend {} is unreachable too", problem, backend),
              std::string("if the tunnel checks pass, ") + kBridgeRemedy};
    }
    return {step, Outcome::failed, fmt::format("{}; the backend {} responds", problem, backend),
            "unless the port is closed on purpose, make the host's firewall forward it, as it does "
            "for Docker's ports"};
  }
  if (reached.empty()) return {step, Outcome::skipped, unheard};
  return {step, Outcome::ok,
          fmt::format("connected to {}{}{}", fmt::join(reached, ", "), unheard.empty() ? "" : "; ",
                      unheard)};
}

ProbeResult probe_tunnel(const ProbePlan& plan, const container::ProbedTunnel& peer,
                         const File& router) {
  const char* step = "tunnel";
  if (const int error = ping_from(router, peer.address)) {
    return {step, Outcome::failed,
            fmt::format("cannot ping node {}: {}", peer.node, probe_error_text(error)),
            fmt::format("if node {} is running, open UDP port {} between the nodes", peer.node,
                        plan.tunnel_port)};
  }
  if (const int error = ping_from(router, peer.address, plan.mtu)) {
    return {step, Outcome::failed,
            fmt::format("small packets reach node {}, but one of {} bytes does not: {}", peer.node,
                        plan.mtu, probe_error_text(error)),
            "lower network.mtu to 80 bytes less than the path MTU between the nodes"};
  }
  return {step, Outcome::ok, fmt::format("node {} answered {} bytes", peer.node, plan.mtu)};
}

}  // namespace

core::Result<void> store_probes(const ProbePlan& plan, const Words& blocked_ports) {
  StoredProbes stored{plan, blocked_ports};
  std::erase_if(stored.plan.ports, [&](const container::ProbedPort& port) {
    return std::ranges::count(blocked_ports, fmt::format("{}/tcp", port.published)) > 0;
  });
  return replace_text_file(probes_path(), core::encoded(stored));
}

std::vector<ProbeResult> run_probes() {
  const auto stored = core::decoded<StoredProbes>(read_text_file(probes_path()));
  const File router = open_router_namespace();
  if (!stored || !router) return {};
  if (::geteuid() != 0) return {{"test packets", Outcome::skipped, "only root can send them"}};
  // The daemon and `doctor` would otherwise both create the outside client.
  const File lock = File::open(probes_path() + ".lock", O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  (void)::flock(lock.fd(), LOCK_EX);

  const ProbePlan& plan = stored->plan;
  std::set<container::Ipv4> addresses;
  for (const ProbedContainer& one : plan.containers) addresses.insert(one.address);
  const Namespaces spaces = find_namespaces(addresses);
  // In parallel, so that the timeouts of several failures do not add up.
  std::vector<std::future<ProbeResult>> steps;
  const auto start = [&steps](std::function<ProbeResult()> step) {
    steps.push_back(std::async(std::launch::async, std::move(step)));
  };
  start([&] { return probe_dns(plan, spaces); });
  start([&] { return probe_virtual_ips(plan, spaces); });
  start([&] { return probe_ports(*stored, router); });
  for (const container::ProbedTunnel& peer : plan.tunnels) {
    start([&] { return probe_tunnel(plan, peer, router); });
  }
  std::vector<ProbeResult> results;
  results.reserve(steps.size());
  for (auto& step : steps) results.push_back(step.get());
  return results;
}

}  // namespace adapters::network
