#include "streams/cli/server/kafka/kafka_timeout_flags.h"

#include <gtest/gtest.h>

#include "streams/kafka/kafka_options.h"

namespace app {
namespace {
namespace kafka_timeout_flags_test {

using std::chrono::milliseconds;
using std::chrono::seconds;

core::Result<ServeOptions> options_of(const std::map<std::string, std::string>& given) {
  const Environment none = [](const std::string&) { return std::optional<std::string>(); };
  return parse_serve_options(Flags(serve_flags(), given, none));
}

TEST(KafkaTimeoutFlagsTest, TheDefaultsAreThoseOfTheCoordinators) {
  const ServeOptions options = options_of({}).value();
  const drivers::GroupOptions groups;
  EXPECT_EQ(options.kafka_max_transaction_timeout, drivers::kDefaultMaxTransactionTimeout);
  EXPECT_EQ(options.kafka_groups.consumers, groups.consumers);
  EXPECT_EQ(options.kafka_groups.limits.least_session, groups.limits.least_session);
  EXPECT_EQ(options.kafka_groups.limits.most_session, groups.limits.most_session);
}

TEST(KafkaTimeoutFlagsTest, UnsetBoundsWidenToIncludeTheValue) {
  const ServeOptions options = options_of({{"kafka-consumer-session-timeout", "90"},
                                           {"kafka-consumer-heartbeat-interval", "0.25"}})
                                   .value();
  const stream::ConsumerLimits expected{{seconds(90), seconds(45), seconds(90)},
                                        {milliseconds(250), milliseconds(250), seconds(15)}};
  EXPECT_EQ(options.kafka_groups.consumers, expected);
}

TEST(KafkaTimeoutFlagsTest, ARefusalNamesTheFlagAndTheRule) {
  struct Case {
    std::string flag;
    std::string value;
    std::string rule;
  };
  const std::vector<Case> cases{
      {"kafka-max-transaction-timeout", "0", "at least 1 ms"},
      {"kafka-max-transaction-timeout", "604801", "at most 604800"},
      {"kafka-max-transaction-timeout", "1y", "number of seconds"},
      {"kafka-max-transaction-timeout", "8d", "at most 604800"},
      {"kafka-classic-min-session-timeout", "1801", "at most --kafka-classic-max-session-timeout"},
      {"kafka-classic-max-session-timeout", "5", "at least --kafka-classic-min-session-timeout"},
      {"kafka-consumer-min-session-timeout", "46", "at most --kafka-consumer-session-timeout"},
      {"kafka-consumer-max-heartbeat-interval", "2", "at least --kafka-consumer-heartbeat"},
      {"kafka-consumer-heartbeat-interval", "45", "less than --kafka-consumer-session-timeout"},
      {"kafka-consumer-session-timeout", "3", "greater than --kafka-consumer-heartbeat-interval"},
  };
  for (const Case& one : cases) {
    const auto options = options_of({{one.flag, one.value}});
    ASSERT_FALSE(options) << one.flag << " " << one.value;
    const std::string& message = options.error().context;
    EXPECT_NE(message.find("--" + one.flag + " " + one.value), std::string::npos) << message;
    EXPECT_NE(message.find(one.rule), std::string::npos) << message;
  }
}

}  // namespace kafka_timeout_flags_test
}  // namespace
}  // namespace app
