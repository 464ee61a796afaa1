#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <set>

#include "containers/model/network/deploy_choice.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/network/node_health.h"
#include "containers/model/quorum/timing.h"
#include "sim/containers/network/data_path.h"
#include "sim/containers/network/network_judge.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::container_network_test {

using namespace std::chrono_literals;
using container::Ipv4;
using core::NodeId;
using Nodes = std::set<std::uint64_t>;

inline constexpr Ipv4 kFloatingIp = kLanSubnet.first + 100;
// With the settings of ContainerNodeWorld.
inline constexpr core::Time kFenceTimeout = 2s;
inline constexpr core::Time kFloatingIpWait = container::longest_afterlife(kFenceTimeout, 0s);

/// Three nodes with the cluster network, whose safety rules are checked throughout each test.
class ContainerNetworkTest : public ContainerNodeWorld {
 protected:
  ContainerNetworkTest() {
    lan_.emplace(SimLan{net_});
    for (std::uint32_t i = 1; i <= 3; ++i) make_host(i);
    network_judge_.emplace(world_, hosts_);
  }

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(start_all());
    container::NetworkSettings settings = container::new_cluster_network_settings();
    settings.subnet_prefix = 27;
    propose(container::SetNetworkSettings{.settings = settings});
    watch();
  }

  void TearDown() override {
    network_judge_->look();
    EXPECT_EQ(network_judge_->breach(), "");
    ContainerNodeWorld::TearDown();
  }

  void watch() {
    network_judge_->look();
    world_.at(world_.now() + NetworkJudge::kInterval, [this] { watch(); });
  }

  /// Adds a service on the stack's network, on one node or, with 0, anywhere.
  container::ServiceSpec& add(const std::string& name, std::uint32_t node = 0) {
    container::ServiceSpec& service = stack_.services[name];
    service.name = name;
    service.image = "good";
    service.restart.when = container::RestartWhen::always;
    service.networks = {{.network = "default", .aliases = {}}};
    if (node != 0) {
      service.constraints = {{.key = "node.name", .value = "n" + std::to_string(node)}};
    }
    stack_.networks["default"];
    return service;
  }

  void add_writer() {
    add("writer").mounts.push_back({.kind = container::MountKind::drive,
                                    .source = "shared",
                                    .path = "data",
                                    .target = "/data",
                                    .content = {}});
  }

  /// Returns once `containers` run.
  void start_stack(std::size_t containers) {
    container::StackSpec stack = stack_;
    EXPECT_TRUE(choose_network(*view(), "shop", stack).is_on_cluster_network);
    EXPECT_TRUE(propose(container::DeployStack{
                            .name = "shop", .spec = stack, .source = {}, .variables = {}})
                    .holds());
    EXPECT_TRUE(wait([&] { return path().interfaces().size() == containers; }));
  }

  /// Also waits until the network works.
  void deploy(std::size_t containers) {
    start_stack(containers);
    settle();
  }

  /// A client on node 1, and one web instance on each node.
  void deploy_web() {
    add("client", 1);
    add("web").is_global = true;
    deploy(4);
    ASSERT_EQ(backends("web"), (Nodes{1, 2, 3}));
  }

  void deploy_writer_on(std::uint32_t node) {
    add_writer();
    deploy(stack_.services.size());
    propose(container::MoveInstance{
        .instance = kWriter, .epoch = view()->instances.at(kWriter).epoch, .to = NodeId{node}});
    ASSERT_TRUE(wait([&] { return nodes_of("writer") == Nodes{node}; }));
    settle();
  }

  void settle() {
    for (int i = 0; i < 60; ++i) {
      world_.run_for(1s);
      if (find_network_unrest(hosts_, *view()).empty()) return;
    }
    ADD_FAILURE() << find_network_unrest(hosts_, *view());
  }

  DataPath path() { return {hosts_, DataPath::Links::ideal}; }

  Nodes nodes_of(const std::string& service) {
    Nodes nodes;
    const DataPath now = path();
    for (const Interface& one : now.interfaces()) {
      if (one.run.instance.service == service) nodes.insert(core::raw(one.host->node()));
    }
    return nodes;
  }

  /// The nodes that the client's connections to the service's name would arrive at over good links.
  Nodes backends(const std::string& service) {
    Nodes nodes;
    const DataPath now = path();
    for (const Interface& from : now.interfaces()) {
      if (from.run.instance.service != "client") continue;
      for (const Ipv4 address : DataPath::resolve(from, service)) {
        for (const Interface* to : now.send(from, address)) {
          nodes.insert(core::raw(to->host->node()));
        }
      }
    }
    return nodes;
  }

  bool admits(std::uint32_t at, std::uint32_t from) {
    return DataPath::admits(host(at).network(), NodeId{from},
                            container::tunnel_address(NodeId{from}));
  }

  bool is_suspect(std::uint32_t node, std::uint32_t at = 1) {
    return view(at)->network.suspects.contains(NodeId{node});
  }
  bool is_reachable(std::uint32_t node) { return view()->nodes.at(NodeId{node}).is_reachable; }

  void change_failover(const std::function<void(container::FailoverSettings&)>& change) {
    container::FailoverSettings settings = view()->settings;
    change(settings);
    EXPECT_TRUE(propose(container::SetFailoverSettings{.settings = settings}).holds());
    world_.run_for(2s);
  }

  /// Keeps the containers of an unresponsive node running and placed for the whole test.
  void use_long_timeouts() {
    change_failover([](auto& settings) {
      settings.fence_timeout_ms = 100'000;
      settings.node_timeout_ms = 200'000;
    });
  }

  void set_floating_ip(Ipv4 address) {
    container::NetworkSettings settings = view()->network.settings;
    settings.floating_ip = address;
    propose(container::SetNetworkSettings{.settings = settings,
                                          .seen = view()->network.settings_version});
  }

  void set_availability(std::uint32_t node, container::Availability availability) {
    propose(container::SetAvailability{.node = NodeId{node}, .availability = availability});
  }

  Nodes holders(Ipv4 address = kFloatingIp) {
    Nodes nodes;
    for (std::uint32_t i = 1; i <= 3; ++i) {
      if (host(i).network().has_address(address)) nodes.insert(i);
    }
    return nodes;
  }

  /// Node 1 leads, and would get the address if it were not drained at first.
  void float_on_node_2() {
    set_availability(1, container::Availability::drained);
    set_floating_ip(kFloatingIp);
    ASSERT_TRUE(wait([&] { return holders() == Nodes{2}; }));
    set_availability(1, container::Availability::active);
    world_.run_for(5s);
    ASSERT_EQ(holders(), Nodes{2});
  }

  /// The simulated time until `fact` holds.
  core::Time time_until(const std::function<bool()>& fact) {
    const core::Time began = world_.now();
    EXPECT_TRUE(wait(fact));
    return world_.now() - began;
  }

  void expect_takeover_after_the_wait() {
    const core::Time gone = time_until([&] { return !holders().contains(2); });
    EXPECT_LE(gone, kFenceTimeout + 1s);  // The kernel's check can be a second late.
    const core::Time moved = gone + time_until([&] { return holders() == Nodes{1}; });
    EXPECT_GE(moved, kFloatingIpWait - 2 * container::kBeatInterval);
    EXPECT_LE(moved, kFloatingIpWait + 1s);
  }

  container::StackSpec stack_;
  std::optional<NetworkJudge> network_judge_;
};

}  // namespace sim::container_network_test
