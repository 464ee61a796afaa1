// How long a node takes to plan its network and to write its rules, for 200 services with 1,000
// backends on three nodes. Run: build/release/network_plan_bench

#include <benchmark/benchmark.h>

#include <string>

#include "base/core/check.h"
#include "containers/model/apply/apply.h"
#include "containers/model/network/rules.h"
#include "containers/model/schedule/schedule.h"

namespace {

using container::State;
using core::NodeId;

constexpr std::uint32_t kNodes = 3;
constexpr std::uint32_t kServices = 200;
constexpr std::uint32_t kReplicas = 5;

void run(State& state, const container::Command& command) {
  CHECK(container::apply(state, command).holds());
  state.applied = next(state.applied);
}

State empty_cluster() {
  State state;
  run(state, container::FoundCluster{
                 .identity = {1, 2}, .label = "", .node = "n1", .address = "n:1", .key = "kn1"});
  for (std::uint32_t id = 1; id <= kNodes; ++id) {
    const std::string name = "n" + std::to_string(id);
    if (id > 1) {
      run(state, container::IssueToken{.hash = name, .expires_ms = 1});
      run(state, container::AddNode{
                     .token_hash = name, .name = name, .address = "n:1", .key = "k" + name});
    }
    container::NodeFacts facts;
    facts.has_engine = true;
    facts.network.public_key = name;
    run(state, container::StartNode{.node = NodeId{id}, .token = 1, .facts = facts});
  }
  run(state, container::TakeLead{.life = {NodeId{1}, core::Epoch{1}}, .term = 1});
  run(state, container::SetNetworkSettings{.settings = {.is_enabled = true, .subnet_prefix = 20}});
  return state;
}

/// Each stack has its own network. With `shares`, all services are also on one shared network.
State running_cluster(std::uint32_t stacks, bool shares) {
  State state = empty_cluster();
  container::StackSpec spec;
  container::ServiceSpec service;
  service.image = "busybox";
  service.replicas = kReplicas;
  service.networks.push_back({.network = "default", .aliases = {}});
  if (shares) service.networks.push_back({.network = "shared", .aliases = {}});
  spec.networks["default"].is_cluster = true;
  spec.networks["shared"] = {.name = "shared",
                             .is_external = true,
                             .labels = {},
                             .driver_options = {},
                             .is_cluster = true};
  run(state, container::CreateNetwork{.name = "shared"});
  container::NetworkSettings settings = state.network.settings;
  settings.subnet_prefix = 24;
  run(state, container::SetNetworkSettings{settings, state.network.settings_version});
  for (std::uint32_t i = 0; i < kServices / stacks; ++i) {
    spec.services["web" + std::to_string(i)] = service;
  }
  for (std::uint32_t i = 0; i < stacks; ++i) {
    run(state, container::DeployStack{
                   .name = "s" + std::to_string(i), .spec = spec, .source = "", .variables = {}});
  }
  for (const auto& command : container::plan_schedule(state, 0)) run(state, command);
  for (auto& [key, row] : state.instances) {
    CHECK(row.node != NodeId{});
    row.seen.state = container::RunState::running;
  }
  return state;
}

void plan_and_write_rules(benchmark::State& bench) {
  const State state =
      running_cluster(static_cast<std::uint32_t>(bench.range(0)), bench.range(1) != 0);
  std::size_t records = 0;
  for ([[maybe_unused]] auto iteration : bench) {
    const container::NetworkPlan plan = plan_network(state, NodeId{1});
    benchmark::DoNotOptimize(router_rules(plan));
    records = 0;
    for (const container::NameZone& zone : plan.names.zones) records += zone.records.size();
  }
  bench.counters["dns_records"] = static_cast<double>(records);
}
BENCHMARK(plan_and_write_rules)
    ->ArgNames({"stacks", "shared"})
    ->ArgsProduct({{1, 20, kServices}, {0, 1}})
    ->Unit(benchmark::kMillisecond);

}  // namespace
