#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "containers/service/api/api_handler.h"
#include "containers/service/modules/logs/logs_module.h"
#include "containers/service/modules/stats/stats_module.h"
#include "sim/base/timers.h"
#include "sim/containers/engine.h"
#include "sim/containers/modules/container_logs.h"
#include "sim/containers/modules/container_stats.h"
#include "sim/containers/peers.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/containers/service/api/schema_check.h"
#include "tests/containers/support/fake_container_service.h"

namespace tests {

/// An HTTP client that collects a streamed response, and that can stall or disconnect.
class StreamingClient final : public LoneExchange {
 public:
  explicit StreamingClient(ports::Timers& timers) : timers_(timers) {}

  ports::Task<bool> write(std::vector<core::Bytes> parts) override {
    while (is_stalled) co_await timers_.sleep_until(timers_.now() + std::chrono::seconds(1));
    for (const core::Bytes& part : parts) body += part.view();
    co_return !is_gone;
  }

  ports::Task<ports::HttpWake> wait(core::Time timeout) override {
    co_await timers_.sleep_until(timers_.now() + timeout);
    co_return is_gone ? ports::HttpWake::peer_gone : ports::HttpWake::timeout;
  }

  /// The texts of the records received so far.
  std::vector<std::string> texts() const {
    std::vector<std::string> texts;
    for (std::size_t at = 0; at < body.size(); at = body.find('\n', at) + 1) {
      const std::string line = body.substr(at, body.find('\n', at) - at);
      if (!line.empty()) texts.push_back(drivers::ApiJson::parse(line)["text"]);
    }
    return texts;
  }

  std::string text() const { return std::string(answer.body.at(0).view()); }

  std::string body;
  bool is_stalled = false;
  bool is_gone = false;
  bool is_done = false;

 private:
  ports::Timers& timers_;
};

/// The logs and stats modules of the nodes a and b, which run shop.web.1 and shop.db.1.
class ObservedClusterTest : public testing::Test {
 protected:
  static constexpr core::NodeId kA{1};
  static constexpr core::NodeId kB{2};

  struct Node {
    Node(ObservedClusterTest& test, core::NodeId id)
        : executor(test.world.executor(id)),
          service(executor),
          peers(test.net, id, executor),
          requests(peers, id, [this] { return service.view(); }),
          machine(test.world),
          engine(test.world, machine, executor),
          logs(test.timers),
          exit_logs(logs) {
      service.now.self = id;
      service.world = ContainerWorld(2);
      service.world.upgrade();
      service.world.deploy("shop", stack({tests::service("web"), tests::service("db")}));
      service.world.place("shop.web.1", 1);
      service.world.place("shop.db.1", 2);
      peers.set_members({{kA, ""}, {kB, ""}});
      const drivers::ModuleContext context{
          .logic = executor,
          .timers = test.timers,
          .random = test.world.random(),
          .service = service,
          .requests = requests,
          .engine = engine,
          .secrets = container::SecretBox(std::string(64, '5')),
          .containers = [this]() -> const std::vector<container::Found>& { return found; },
          .log_line = {}};
      auto fake_stats = std::make_unique<sim::FakeContainerStats>(test.timers);
      stats = fake_stats.get();
      logs_module.emplace(context, exit_logs);
      stats_module.emplace(context, std::move(fake_stats), exit_logs);
      drivers::ContainerApiOptions options;
      options.modules = {.logs = &*logs_module, .stats = &*stats_module};
      api.emplace(service, test.timers, executor, tokens, options);
      test.world.spawn(id, logs_module->run());
      test.world.spawn(id, stats_module->run());
    }

    ports::asio::any_io_executor executor;
    FakeContainerService service;
    sim::SimPeers peers;
    drivers::NodeRequests requests;
    sim::SimMachine machine;
    sim::SimEngine engine;
    sim::FakeContainerLogs logs;
    drivers::ExitLogs exit_logs;
    std::vector<container::Found> found;
    sim::FakeContainerStats* stats = nullptr;
    std::optional<drivers::LogsModule> logs_module;
    std::optional<drivers::StatsModule> stats_module;
    drivers::TokenBook tokens;
    std::optional<drivers::ContainerApi> api;
  };

  static void start(Node& node, const std::string& instance, const std::string& id) {
    container::Found found;
    found.id = id;
    found.run = node.service.world.run_of(instance);
    node.found.push_back(found);
    node.logs.files[id] = std::make_shared<sim::FakeContainerLogs::File>();
  }

  void write(Node& node, const std::string& id, const std::string& text) {
    last_ns = std::max(last_ns + 1, container::ns_of_wall(timers.wall_now()));
    node.logs.files.at(id)->records.push_back({.time_ns = last_ns, .text = text});
  }

  /// Ends a container and removes it as the reconciler does.
  void remove(Node& node, const std::string& id) {
    node.logs.files.at(id)->has_ended = true;
    const container::Run run = std::ranges::find(node.found, id, &container::Found::id)->run;
    world.run(node.service.now.self, save(node, run, id));
    node.logs.files.erase(id);
    std::erase_if(node.found, [&id](const container::Found& found) { return found.id == id; });
  }

  /// Starts a request to node a.
  StreamingClient& request(const std::string& target) {
    clients.push_back(std::make_unique<StreamingClient>(timers));
    clients.back()->request_.method = core::HttpMethod::get;
    clients.back()->request_.target = target;
    world.spawn(kA, serve(a, *clients.back()));
    return *clients.back();
  }

  /// Waits for the whole response.
  StreamingClient& get(const std::string& target) {
    StreamingClient& client = request(target);
    EXPECT_TRUE(world.run_until([&] { return client.is_done; }, std::chrono::seconds(30)));
    return client;
  }

  sim::SimWorld world{1};
  sim::SimTimers timers{world};
  sim::PeerNet net{timers, world.random()};
  Node a{*this, kA};
  Node b{*this, kB};
  std::vector<std::unique_ptr<StreamingClient>> clients;
  std::int64_t last_ns = 0;

 private:
  static ports::Task<bool> save(Node& node, container::Run run, std::string id) {
    co_await node.exit_logs.save(std::move(run), std::move(id));
    co_return true;
  }

  static ports::Task<void> serve(Node& node, StreamingClient& client) {
    co_await node.api->handle(client);
    EXPECT_EQ(schema_violation(client.request_, client.answer), "");
    client.is_done = true;
  }
};

}  // namespace tests
