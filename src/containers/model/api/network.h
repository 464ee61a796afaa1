#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/model/api/cluster.h"

// The cluster network, its services, and service discovery.

namespace api {

struct FloatingIp {
  std::string address;
  Nullable<std::string> holder;
  bool withdrawn;
  Added<Nullable<std::string>> used_by;
};

struct TunnelNode {
  std::string name;
  std::uint64_t id;
  Inline<NodeNetwork> network;
  Nullable<std::string> public_key;
  Nullable<std::uint64_t> link_mtu{};
  Strings unreached{};
  Strings blocked_ports;
};

struct NetworkStatus {
  bool enabled;
  std::uint64_t mtu;
  Nullable<FloatingIp> floating_ip;
  std::vector<TunnelNode> nodes{};
  Strings warnings;
};

struct NetworkCheck {
  std::string node;
  std::string step;
  OneOf<"ok", "failed", "skipped"> result;
  std::string detail;
  Nullable<std::string> remedy;
};

struct NetworkCheckList {
  std::vector<NetworkCheck> checks;
};

struct NetworkBackend {
  std::string instance;
  std::string node;
  std::string address;
  std::string state;
};

/// A service as seen on one of its networks.
struct NetworkService {
  std::string id;
  Nullable<std::string> virtual_ip;
  Strings names;
  std::uint64_t healthy;
  std::vector<NetworkBackend> backends{};
};

struct Network {
  std::string name;
  std::string subnet;
  bool internal;
  bool standalone;
  Strings stacks;
  std::uint64_t free_addresses;
  std::vector<NetworkService> services{};
  Added<std::string> docker_name;
};

struct NetworkList {
  std::vector<Network> networks;
};

struct NewNetwork {
  static constexpr bool kRefusesNull = true;
  Defaulted<bool> internal{};
};

struct ServiceNetwork {
  std::string name;
  Nullable<std::string> virtual_ip;
  Strings names;
};

struct ServicePort {
  std::uint64_t published;  // 0: Docker chooses one.
  std::uint64_t target;
  std::string protocol;
  PortMode mode;
  std::string host_ip;
};

struct ServiceBackend {
  std::string instance;
  std::string node;
  std::string state;
  std::map<std::string, std::string> addresses;  // The keys are networks.
  Added<bool> gets_traffic;
};

struct Service {
  std::string id;
  std::string stack;
  std::string name;
  bool cluster_network;
  OneOf<"vip", "dnsrr"> endpoint_mode;
  std::uint64_t replicas;
  std::uint64_t healthy;
  std::vector<ServiceNetwork> networks{};
  std::vector<ServicePort> ports{};
  std::vector<ServiceBackend> backends{};
};

struct ServiceList {
  std::vector<Service> services;
};

/// Prometheus's HTTP service discovery defines this format.
struct TargetGroup {
  Strings targets;
  Members<std::string> labels;
};

}  // namespace api
