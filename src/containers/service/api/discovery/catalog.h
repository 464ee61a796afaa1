#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "containers/model/network/backends.h"
#include "containers/model/state/state.h"

namespace drivers::discovery {

/// A compose service. Points into the specs that its Catalog was given.
struct Service {
  container::ServiceKey key;
  const container::StackSpec* stack = nullptr;
  const container::ServiceSpec* spec = nullptr;
};

struct Warning {
  std::string stack;
  std::string text;
  bool is_error = false;  // None of the service's labels apply.
};

/// The services of a cluster, and the warnings about their labels that have been found so far.
class Catalog {
 public:
  /// `network` is the caller's network, or empty. If `spec` is given, it replaces the deployed spec
  /// of `stack`. `state` and `spec` must outlive this object.
  Catalog(const container::State& state, std::string_view network, const std::string& stack = "",
          const container::StackSpec* spec = nullptr);

  /// Selects the rules of the cluster's own proxy (proxy_labels.h). Backends on the `silent` nodes
  /// then count only if their service has no others.
  void use_for_proxy(std::set<core::NodeId> silent = {}) { proxy_silent_ = std::move(silent); }
  bool is_for_proxy() const { return proxy_silent_.has_value(); }

  /// Ordered by stack and name.
  const std::vector<Service>& services() const { return services_; }

  /// The cluster network on which the caller reaches the service: the one that its label `wanted`
  /// names, else the caller's, else one that other stacks can share, else the first. Empty: the
  /// service is on no cluster network.
  std::string choose_network(const Service& service, const std::string& wanted);

  std::vector<container::Backend> backends(const Service& service) const;
  std::optional<container::Ipv4> virtual_ip(const Service& service,
                                            const std::string& network) const;

  /// The backends of the service that has this name on one of `client`'s cluster networks, which
  /// may be none. nullopt: no service has the name.
  std::optional<std::vector<container::Ipv4>> resolve_name(const Service& client,
                                                           const std::string& name) const;

  /// Whether the address is a machine's, and neither a container's nor local to each host.
  bool is_outside(container::Ipv4 address) const;

  std::string node_name(core::NodeId node) const;

  void warn(const container::ServiceKey& service, const std::string& text, bool is_error = false);
  const std::vector<Warning>& warnings() const { return warnings_; }

 private:
  const container::State& state_;
  const container::NetworkHealth health_;
  const std::string network_;
  std::vector<Service> services_;
  std::map<std::string, std::size_t> stacks_on_network_;
  std::vector<Warning> warnings_;
  std::optional<std::set<core::NodeId>> proxy_silent_;
};

/// The lowest container port in `expose` and `ports` with the protocol "tcp" or "udp".
std::optional<std::uint16_t> lowest_port(const container::ServiceSpec& spec,
                                         std::string_view protocol);

}  // namespace drivers::discovery
