// How long a scheduling pass takes, and what applying its commands costs. Run:
// build/release/schedule_bench

#include <benchmark/benchmark.h>

#include <string>

#include "base/core/check.h"
#include "containers/model/apply/apply.h"
#include "containers/model/release/survival.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/state/format.h"

namespace {

using container::State;
using core::NodeId;

constexpr std::uint32_t kNodes = 500;

void run(State& state, const container::Command& command) {
  CHECK(container::apply(state, command).holds());
  state.applied = next(state.applied);
}

container::NodeFacts facts(std::uint32_t node) {
  container::NodeFacts facts;
  facts.address = "n:1";
  facts.labels["zone"] = std::to_string(node % 3);
  facts.drives["shared"] = {.is_replicated = true, .id = "7"};
  facts.capacity = {.nano_cpus = 64'000'000'000, .memory_bytes = std::uint64_t{256} << 30};
  facts.newest_format = container::kNewestFormat;
  facts.has_guard = facts.has_engine = true;
  return facts;
}

container::StackSpec stack() {
  container::ServiceSpec api;
  api.image = "busybox";
  api.networks.push_back({.network = "default", .aliases = {}});
  api.replicas = 18;
  api.reservations.memory_bytes = 100 << 20;
  container::ServiceSpec web = api;
  web.replicas = 1;
  container::ServiceSpec db;
  db.image = "postgres";
  db.constraints.push_back({.key = "node.labels.zone", .value = "1"});
  container::Mount data;
  data.kind = container::MountKind::drive;
  data.source = "shared";
  db.mounts.push_back(data);
  container::StackSpec spec;
  spec.services = {{"api", api}, {"web", web}, {"db", db}};
  spec.networks["default"] = {};
  return spec;
}

/// For each node a stack of 20 instances that wait: a group of two, a writer, and 17 replicas.
State waiting(std::uint32_t nodes = kNodes) {
  State state;
  run(state, container::FoundCluster{
                 .identity = {1, 2}, .label = "", .node = "n1", .address = "n:1", .key = "k1"});
  for (std::uint32_t id = 1; id <= nodes; ++id) {
    const std::string name = "n" + std::to_string(id);
    if (id > 1) {
      run(state, container::IssueToken{.hash = name, .expires_ms = 1});
      run(state, container::AddNode{
                     .token_hash = name, .name = name, .address = "n:1", .key = "k" + name});
    }
    run(state, container::StartNode{.node = NodeId{id}, .token = 1, .facts = facts(id)});
  }
  run(state, container::TakeLead{.life = {NodeId{1}, core::Epoch{1}}, .term = 1});
  for (std::uint32_t i = 0; i < nodes; ++i) {
    container::StackSpec spec = stack();
    spec.services.at("db").mounts.front().path = std::to_string(i);
    run(state, container::DeployStack{
                   .name = "s" + std::to_string(i), .spec = spec, .source = "", .variables = {}});
  }
  return state;
}

State placed() {
  State state = waiting();
  for (const auto& command : container::plan_schedule(state, 0)) run(state, command);
  CHECK(container::plan_schedule(state, 0).empty());
  return state;
}

void plan(benchmark::State& bench, const State& state) {
  std::size_t commands = 0;
  for (auto _ : bench) commands = container::plan_schedule(state, 0).size();
  bench.counters["instances"] = static_cast<double>(state.instances.size());
  bench.counters["commands"] = static_cast<double>(commands);
}

void BM_PlaceAll(benchmark::State& bench) {
  plan(bench, waiting(static_cast<std::uint32_t>(bench.range(0))));
}
BENCHMARK(BM_PlaceAll)->Arg(5)->Arg(50)->Arg(kNodes)->Arg(1000)->Unit(benchmark::kMillisecond);

void BM_NothingToDo(benchmark::State& bench) {
  plan(bench, placed());
}
BENCHMARK(BM_NothingToDo)->Unit(benchmark::kMillisecond);

void BM_OneNodeSilent(benchmark::State& bench) {
  State state = placed();
  run(state, container::SetReachable{.lead = state.lead.index, .node = NodeId{7}, .seen = {}});
  plan(bench, state);
}
BENCHMARK(BM_OneNodeSilent)->Unit(benchmark::kMillisecond);

/// Deploys one stack whose services all write to one path, and places it.
void BM_PlaceOneGroup(benchmark::State& bench) {
  const State before = waiting(3);
  container::StackSpec spec;
  spec.resolved = container::resolve_behavior({.has_failover_defaults = true});
  for (std::int64_t i = 0; i < bench.range(0); ++i) {
    container::ServiceSpec service = stack().services.at("db");
    service.name = "db" + std::to_string(i);
    service.mounts.front().path = "group";
    spec.services[service.name] = service;
  }
  for (auto _ : bench) {
    State state = before;
    run(state, container::SetFormatLevel{.level = container::kNewestFormat});
    run(state, container::DeployStack{.name = "big", .spec = spec, .source = "", .variables = {}});
    for (const auto& command : container::plan_schedule(state, 0)) run(state, command);
    benchmark::DoNotOptimize(container::judge_survival(state, "big"));
  }
}
BENCHMARK(BM_PlaceOneGroup)->Arg(10)->Arg(100)->Arg(500)->Unit(benchmark::kMillisecond);

void BM_ApplyAll(benchmark::State& bench) {
  const State before = waiting();
  const auto commands = container::plan_schedule(before, 0);
  for (auto _ : bench) {
    bench.PauseTiming();
    State state = before;
    bench.ResumeTiming();
    for (const auto& command : commands) run(state, command);
  }
  bench.SetItemsProcessed(bench.iterations() * static_cast<std::int64_t>(commands.size()));
}
BENCHMARK(BM_ApplyAll)->Unit(benchmark::kMillisecond);

}  // namespace
