#pragma once

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <map>
#include <string>

#include "base/drivers/http/stranger_handler.h"
#include "containers/model/state/format.h"
#include "containers/service/api/api_handler.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/containers/service/api/schema_check.h"
#include "tests/containers/support/fake_container_service.h"

namespace drivers {

/// Stands still at 2026-01-01T00:00:00Z.
class StoppedClock final : public ports::Timers {
 public:
  core::Time now() const override { return std::chrono::seconds(10); }
  core::WallMs wall_now() const override { return 1'767'225'600'000; }
  ports::Task<void> sleep_until(core::Time) override { co_return; }
};

const std::string kSealingKey(64, '5');

/// The API of node a, which leads the nodes b and c.
class ContainerApiTest : public testing::Test {
 protected:
  ContainerApiTest() {
    service.now.self = core::NodeId{1};
    service.now.leader = core::NodeId{1};
    service.now.has_quorum = true;
    service.now.is_fenced = false;
    service.now.is_leader = true;
  }

  core::HttpResponse call(core::HttpMethod method, std::string target, std::string body = {},
                          std::map<std::string, std::string> fields = {}) {
    fields.try_emplace("Host", "127.0.0.1:8420");
    fields.try_emplace("Content-Type", "application/json");
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = std::move(target);
    exchange.request_.body = std::move(body);
    for (const auto& [name, value] : fields) exchange.request_.fields.add(name, value);
    boost::asio::co_spawn(io, handler.handle(exchange), boost::asio::detached);
    io.restart();
    io.run();
    EXPECT_EQ(tests::schema_violation(exchange.request_, exchange.answer), "");
    return std::move(exchange.answer);
  }

  /// All of them have this release now.
  void upgrade_nodes() {
    const container::StatePtr view = service.view();
    for (const auto& [id, row] : view->nodes) {
      container::NodeFacts facts = row.facts;
      facts.newest_format = container::kNewestFormat;
      service.world.apply(container::DescribeNode{.life = row.life(id), .facts = facts});
    }
  }

  /// And may write all that it knows.
  void upgrade() {
    upgrade_nodes();
    service.world.apply(container::SetFormatLevel{.level = container::kNewestFormat});
  }

  static ApiJson json_of(const core::HttpResponse& response) {
    return ApiJson::parse(response.body.at(0).view());
  }
  ApiJson get(std::string target) {
    const auto response = call(core::HttpMethod::get, std::move(target));
    EXPECT_EQ(response.status, 200u) << response.body.at(0).view();
    return json_of(response);
  }
  /// Status and message: `409 it changed`. Without a message it was no refusal.
  std::string refusal(core::HttpMethod method, std::string target, std::string body = {}) {
    const auto response = call(method, std::move(target), std::move(body));
    return std::to_string(response.status) + " " + json_of(response).value("message", "");
  }

  /// Has the leader place an instance, and its node say that it runs.
  void run(const std::string& id, std::uint32_t node) {
    container::InstanceReport report{.run = service.world.place(id, node), .seen = {}};
    report.seen.state = container::RunState::running;
    report.seen.container = "c0ffee";
    report.seen.at_ms = 1'767'225'599'000;
    service.world.apply(
        container::ReportInstances{.life = service.world.life(node), .reports = {report}});
  }

  static ContainerApiOptions options() {
    ContainerApiOptions made;
    made.new_token = [] { return core::Result<NewToken>(NewToken{"SECRET", "h1"}); };
    made.seal_keys = [](const std::string& public_key) {
      return core::Result<container::RecoveryKey>(container::RecoveryKey{
          .public_key = public_key, .sealing_key = "s", .authority_key = "a"});
    };
    made.secrets = container::SecretBox(kSealingKey);
    return made;
  }

  boost::asio::io_context io;
  StoppedClock clock;
  tests::FakeContainerService service{io.get_executor()};
  TokenBook tokens;
  ContainerApi api{service, clock, io.get_executor(), tokens, options()};
  StrangerHandler handler{api, true};
};

}  // namespace drivers
