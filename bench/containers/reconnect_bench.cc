// How soon the cluster knows again what a node with 2,000 instances runs. The nodes are the real
// drivers on simulated machines: `waited_s` is simulated time, CPU is that of all three and of the
// simulation, and their sum bounds the real thing but for Docker's own answer to one list.

#include <benchmark/benchmark.h>

#include "base/core/check.h"
#include "tests/containers/sim/container_node_world.h"

namespace {

constexpr std::uint32_t kStacks = 100;
constexpr std::uint32_t kReplicas = 20;
constexpr std::uint32_t kFull = 2;  // The node that has them all.

class FullNode final : public sim::ContainerNodeWorld {
 public:
  FullNode() {
    start_all();
    propose(container::SetFailoverSettings{});
    container::ServiceSpec web;
    web.name = "web";
    web.image = "good";
    web.replicas = kReplicas;
    web.restart.when = container::RestartWhen::failed;
    web.constraints.push_back({.key = "node.name", .value = "n2"});
    container::DeployStack deploy;
    deploy.spec.services["web"] = web;
    for (std::uint32_t i = 0; i < kStacks; ++i) {
      deploy.name = "s" + std::to_string(i);
      CHECK(propose(deploy).holds());
    }
    await(container::RunState::running, kStacks * kReplicas);
  }

  /// Its daemon is killed, every tenth container ends unseen, and it starts again. Returns the
  /// seconds until another node knows of them all.
  double reconnect() {
    host(kFull).kill_daemon();
    sim::SimMachine& machine = host(kFull).machine();
    const std::size_t all = machine.spans().size();
    for (std::size_t i = 0; i < all; i += 10) machine.end(machine.spans()[i].id, 0);
    const core::Time began = world_.now();
    host(kFull).start_daemon();
    await(container::RunState::completed, all / 10);
    CHECK(machine.spans().size() == all);  // The others ran on.
    return std::chrono::duration<double>(world_.now() - began).count();
  }

 private:
  void TestBody() override {}

  void await(container::RunState state, std::size_t wanted) {
    const core::Time limit = world_.now() + std::chrono::minutes(5);
    for (;; world_.run_for(std::chrono::milliseconds(10))) {
      std::size_t count = 0;
      for (const auto& [key, row] : view()->instances) count += row.seen.state == state;
      if (count == wanted) return;
      CHECK(world_.now() < limit);
    }
  }
};

void BM_Reconnect(benchmark::State& bench) {
  FullNode node;
  for (auto _ : bench) bench.counters["waited_s"] = node.reconnect();
}
BENCHMARK(BM_Reconnect)->Iterations(1)->Unit(benchmark::kMillisecond);

}  // namespace
