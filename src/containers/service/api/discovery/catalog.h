#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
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
};

/// The services of a cluster, and the warnings about their labels that have been found so far.
class Catalog {
 public:
  /// `network` is the caller's network, or empty. If `spec` is given, it replaces the deployed spec
  /// of `stack`. `state` and `spec` must outlive this object.
  Catalog(const container::State& state, std::string_view network, const std::string& stack = "",
          const container::StackSpec* spec = nullptr);

  /// Ordered by stack and name.
  const std::vector<Service>& services() const { return services_; }

  /// The cluster network on which the caller reaches the service: the one that its label `wanted`
  /// names, else the caller's, else one that other stacks can share, else the first. Empty: the
  /// service is on no cluster network.
  std::string choose_network(const Service& service, const std::string& wanted);

  std::vector<container::Backend> backends(const Service& service) const;
  std::optional<container::Ipv4> virtual_ip(const Service& service,
                                            const std::string& network) const;

  std::string node_name(core::NodeId node) const;

  void warn(const container::ServiceKey& service, const std::string& text);
  const std::vector<Warning>& warnings() const { return warnings_; }

 private:
  const container::State& state_;
  const container::NetworkHealth health_;
  const std::string network_;
  std::vector<Service> services_;
  std::map<std::string, std::size_t> stacks_on_network_;
  std::vector<Warning> warnings_;
};

/// The lowest container port in `expose` and `ports` with the protocol "tcp" or "udp".
std::optional<std::uint16_t> lowest_port(const container::ServiceSpec& spec,
                                         std::string_view protocol);

}  // namespace drivers::discovery
