#include <spdlog/spdlog.h>

#include <optional>

#include "tests/streams/sim/kafka/transactions_world.h"

namespace sim {
namespace {
namespace group_configs_test {

using kafka::ConfigKind;
using kafka::ConfigSource;
using Change = kafka::AlterConfigsRequest::Change;
using Configs = std::vector<kafka::AlterConfigsRequest::Config>;

constexpr const char* kSessionName = "consumer.session.timeout.ms";
constexpr const char* kHeartbeatName = "consumer.heartbeat.interval.ms";

kafka::AlterConfigsRequest request_for(ConfigKind kind, std::string name, Configs configs) {
  kafka::AlterConfigsRequest request;
  request.resources.push_back(
      {static_cast<std::int8_t>(kind), std::move(name), std::move(configs)});
  return request;
}

kafka::AlterConfigsRequest setting(const std::string& name, const std::string& value) {
  return request_for(ConfigKind::group, "g", {{name, Change::set, value}});
}

class GroupConfigsTest : public StreamNodeWorld {
 protected:
  GroupConfigsTest() {
    how.groups.consumers.session.min = seconds(5);
    open();
  }
  ~GroupConfigsTest() override { node.crash(); }

  template <class T>
  T run(ports::Task<T> task) {
    return world.run(kNode, std::move(task));
  }
  void open() {
    service = std::make_unique<drivers::KafkaService>(*node.engine(), how);
    groups = std::make_unique<drivers::GroupCoordinator>(*node.engine(), how.groups,
                                                         core::Random(node.lives()));
    EXPECT_TRUE(run(groups->shards.stream_of("g")));
    world.spawn(kNode, groups->janitor.run());
  }
  void restart() {
    node.crash();
    groups.reset();
    service.reset();
    node.start();
    wait_until_up();
    open();
  }

  ErrorCode alter(kafka::AlterConfigsRequest request) {
    return run(service->configs.alter_configs(std::move(request))).at(0).error;
  }
  kafka::DescribeConfigsAnswer::Resource describe(ConfigKind kind, const std::string& resource,
                                                  const std::vector<std::string>& keys = {}) {
    kafka::DescribeConfigsRequest request;
    request.resources.push_back({static_cast<std::int8_t>(kind), resource, keys});
    request.wants_synonyms = true;
    return run(service->configs.describe_configs(std::move(request))).resources.at(0);
  }
  kafka::ConfigEntry entry(const std::string& name) {
    return describe(ConfigKind::group, "g", {name}).entries.at(0);
  }
  std::string broker_value(const std::string& name) {
    return describe(ConfigKind::broker, "1", {name}).entries.at(0).value;
  }

  kafka::ConsumerHeartbeatAnswer heartbeat(const std::string& group, std::int32_t epoch) {
    kafka::ConsumerHeartbeatRequest request;
    request.group = group;
    request.member = "m";
    request.epoch = epoch;
    if (epoch == 0) {
      request.rebalance_ms = 60'000;
      request.topics = {"t"};
    }
    return run(groups->consumers.beat(std::move(request), {"client"}));
  }
  std::size_t members(const std::string& group) {
    kafka::GroupNames names;
    names.groups = {group};
    return run(groups->consumers.describe_consumers(std::move(names))).at(0).members.size();
  }

  drivers::KafkaOptions how;
  std::unique_ptr<drivers::KafkaService> service;
  std::unique_ptr<drivers::GroupCoordinator> groups;
};

TEST_F(GroupConfigsTest, AValueSurvivesACrashAndDeletingItRestoresTheDefault) {
  ASSERT_EQ(alter(setting(kSessionName, "50000")), ErrorCode::none);
  restart();
  const kafka::ConfigEntry set = entry(kSessionName);
  EXPECT_EQ(set.value, "50000");
  EXPECT_EQ(set.source, ConfigSource::group);
  ASSERT_EQ(set.synonyms.size(), 2U);
  EXPECT_EQ(set.synonyms[1].name, "group.consumer.session.timeout.ms");
  EXPECT_EQ(set.synonyms[1].value, "45000");
  EXPECT_EQ(alter(request_for(ConfigKind::group, "g", {{kSessionName, Change::unset, {}}})),
            ErrorCode::none);
  EXPECT_EQ(entry(kSessionName).source, ConfigSource::fallback);
  EXPECT_TRUE(view().group_configs.empty());
}

TEST_F(GroupConfigsTest, ARefusedOrValidatedRequestChangesNothing) {
  const auto group = [](Configs configs) {
    return request_for(ConfigKind::group, "g", std::move(configs));
  };
  const kafka::AlterConfigsRequest::Config valid{kSessionName, Change::set, "50000"};
  EXPECT_EQ(alter(group({valid, {kHeartbeatName, Change::set, "1"}})), ErrorCode::invalid_config);
  EXPECT_EQ(alter(group({valid, {kHeartbeatName, Change::append, "1"}})),
            ErrorCode::invalid_config);
  EXPECT_EQ(alter(group({valid, {kHeartbeatName, Change::set, {}}})), ErrorCode::invalid_request);
  EXPECT_EQ(alter(group({valid, valid})), ErrorCode::invalid_request);
  EXPECT_EQ(alter(request_for(ConfigKind::group, "", {valid})), ErrorCode::invalid_request);
  EXPECT_EQ(alter(request_for(ConfigKind::group, std::string(1025, 'g'), {valid})),
            ErrorCode::invalid_request);
  auto dry_run = group({valid});
  dry_run.validate_only = true;
  EXPECT_EQ(alter(dry_run), ErrorCode::none);
  EXPECT_TRUE(view().group_configs.empty());
}

TEST_F(GroupConfigsTest, ConcurrentChangesOfOneGroupAreAllKept) {
  std::vector<ErrorCode> results;
  for (const auto& request : {setting(kSessionName, "50000"), setting(kHeartbeatName, "4000"),
                              setting("share.isolation.level", "read_committed")}) {
    asio::co_spawn(
        world.executor(kNode), service->configs.alter_configs(request),
        [&results](const std::exception_ptr&, const std::vector<kafka::AlteredResource>& altered) {
          results.push_back(altered.at(0).error);
        });
  }
  ASSERT_TRUE(world.run_until([&results] { return results.size() == 3; }, seconds(30)));
  EXPECT_EQ(results, std::vector<ErrorCode>(3, ErrorCode::none));
  EXPECT_EQ(view().group_configs.find("g")->size(), 3U);
}

TEST_F(GroupConfigsTest, TheSessionTimeoutAppliesToItsGroupOnly) {
  ASSERT_EQ(alter(setting(kSessionName, "10000")), ErrorCode::none);
  ASSERT_EQ(heartbeat("g", 0).error, ErrorCode::none);
  ASSERT_EQ(heartbeat("other", 0).error, ErrorCode::none);
  world.run_for(seconds(9));
  EXPECT_EQ(members("g"), 1U);
  world.run_for(seconds(2));
  EXPECT_EQ(members("g"), 0U);
  EXPECT_EQ(members("other"), 1U);
  world.run_for(seconds(35));
  EXPECT_EQ(members("other"), 0U);
}

TEST_F(GroupConfigsTest, AChangeAppliesFromTheNextHeartbeatAndAfterARestart) {
  const kafka::ConsumerHeartbeatAnswer joined = heartbeat("g", 0);
  EXPECT_EQ(joined.interval_ms, 3000);
  ASSERT_EQ(alter(setting(kHeartbeatName, "12000")), ErrorCode::none);
  ASSERT_EQ(alter(setting(kSessionName, "60000")), ErrorCode::none);
  EXPECT_EQ(heartbeat("g", joined.epoch).interval_ms, 12'000);
  world.run_for(seconds(55));
  EXPECT_EQ(members("g"), 1U);
  restart();
  EXPECT_EQ(members("g"), 1U);
  world.run_for(seconds(55));
  EXPECT_EQ(members("g"), 1U) << "the restored session has the group's timeout";
  world.run_for(seconds(6));
  EXPECT_EQ(members("g"), 0U);
}

TEST_F(GroupConfigsTest, TheMaximumTransactionTimeoutIsOneHourUnlessItIsSet) {
  drivers::TransactionCoordinator usual(*node.engine(), *groups);
  EXPECT_EQ(run(usual.begin({"a", 3'600'000})).error, ErrorCode::none);
  EXPECT_EQ(run(usual.begin({"a", 3'600'001})).error, ErrorCode::invalid_transaction_timeout);
  drivers::TransactionCoordinator strict(*node.engine(), *groups, seconds(10));
  EXPECT_EQ(run(strict.begin({"b", 10'000})).error, ErrorCode::none);
  EXPECT_EQ(run(strict.begin({"b", 10'001})).error, ErrorCode::invalid_transaction_timeout);
}

TEST_F(GroupConfigsTest, ANodeReportsItsOwnSettingsAndNoOtherNodes) {
  EXPECT_EQ(broker_value("broker.id"), "1");
  EXPECT_EQ(broker_value("default.replication.factor"), "1");
  EXPECT_EQ(broker_value("group.consumer.min.session.timeout.ms"), "5000");
  EXPECT_EQ(broker_value("transaction.max.timeout.ms"), "3600000");
  EXPECT_EQ(broker_value("log.retention.ms"), "-1");
  EXPECT_EQ(broker_value("log.cleaner.delete.retention.ms"), "86400000");
  EXPECT_EQ(describe(ConfigKind::broker, "2").error, ErrorCode::invalid_request);
  EXPECT_EQ(describe(ConfigKind::broker, "").error, ErrorCode::none);
  EXPECT_EQ(alter(request_for(ConfigKind::broker, "1", {{"num.partitions", Change::set, "2"}})),
            ErrorCode::invalid_request);
  const Configs unthrottle{{"leader.replication.throttled.rate", Change::unset, {}}};
  EXPECT_EQ(alter(request_for(ConfigKind::broker, "1", unthrottle)), ErrorCode::none);
  EXPECT_EQ(alter(request_for(ConfigKind::broker, "2", unthrottle)), ErrorCode::invalid_request);
}

TEST_F(GroupConfigsTest, TheRootLoggerIsTheServerLog) {
  const auto before = spdlog::get_level();
  const auto logger = [](const std::string& name, const std::string& level) {
    return request_for(ConfigKind::broker_logger, "1", {{name, Change::set, level}});
  };
  EXPECT_EQ(alter(logger("root", "ERROR")), ErrorCode::none);
  EXPECT_EQ(alter(logger("root", "info")), ErrorCode::invalid_config);
  EXPECT_EQ(alter(logger("kafka.server", "INFO")), ErrorCode::invalid_config);
  EXPECT_EQ(spdlog::get_level(), spdlog::level::err);
  EXPECT_EQ(describe(ConfigKind::broker_logger, "1").entries.at(0).value, "ERROR");
  spdlog::set_level(before);
}

TEST_F(GroupConfigsTest, OneResponseDescribesALimitedNumberOfGroups) {
  kafka::DescribeConfigsRequest request;
  const std::vector<std::string> keys{kSessionName};
  request.resources.assign(15'000, {static_cast<std::int8_t>(ConfigKind::group), "g", keys});
  const auto described = run(service->configs.describe_configs(std::move(request))).resources;
  EXPECT_EQ(described.at(stream::kMaxConfiguredGroups).error, ErrorCode::none);
  EXPECT_EQ(described.back().error, ErrorCode::invalid_request);
}

}  // namespace group_configs_test
}  // namespace
}  // namespace sim
