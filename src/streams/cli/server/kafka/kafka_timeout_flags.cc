#include "streams/cli/server/kafka/kafka_timeout_flags.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>

namespace app {
namespace {

using std::chrono::milliseconds;

// Idle producers and empty groups are forgotten after this time.
constexpr std::chrono::seconds kMaxKafkaTimeout = std::chrono::hours(7 * 24);

std::string seconds_text(milliseconds time) {
  return fmt::format("{}", std::chrono::duration<double>(time).count());
}

core::Result<milliseconds> timeout_of(const Flags& flags, const std::string& name) {
  TRY(const core::Time time, flags.seconds(name, milliseconds(1)));
  if (time > kMaxKafkaTimeout) {
    return flags.refuse(name,
                        fmt::format("must be at most {} (seven days)", kMaxKafkaTimeout.count()));
  }
  return std::chrono::duration_cast<milliseconds>(time);
}

/// Reads --kafka-consumer-`what` and its two bounds. A bound without a flag is that of `range`,
/// widened to include the value.
core::Result<stream::TimeRange> range_of(const Flags& flags, const std::string& what,
                                         stream::TimeRange range) {
  const std::string name = "kafka-consumer-" + what;
  const std::string min = "kafka-consumer-min-" + what;
  const std::string max = "kafka-consumer-max-" + what;
  TRY(range.fallback, timeout_of(flags, name));
  range.min = std::min(range.min, range.fallback);
  range.max = std::max(range.max, range.fallback);
  if (flags.is_set(min)) {
    TRY(range.min, timeout_of(flags, min));
  }
  if (flags.is_set(max)) {
    TRY(range.max, timeout_of(flags, max));
  }
  const std::string value = fmt::format("--{}, which is {}", name, seconds_text(range.fallback));
  if (range.min > range.fallback) return flags.refuse(min, "must be at most " + value);
  if (range.max < range.fallback) return flags.refuse(max, "must be at least " + value);
  return range;
}

core::Result<void> parse_classic_sessions(const Flags& flags, stream::GroupLimits& limits) {
  const std::string min = "kafka-classic-min-session-timeout";
  const std::string max = "kafka-classic-max-session-timeout";
  TRY(limits.least_session, timeout_of(flags, min));
  TRY(limits.most_session, timeout_of(flags, max));
  if (limits.least_session <= limits.most_session) return {};
  if (flags.is_set(min)) {
    return flags.refuse(min,
                        fmt::format("must be at most --{}, which is {}", max, flags.text(max)));
  }
  return flags.refuse(max, fmt::format("must be at least --{}, which is {}", min, flags.text(min)));
}

core::Result<void> parse_consumer_times(const Flags& flags, stream::ConsumerLimits& limits) {
  TRY(limits.session, range_of(flags, "session-timeout", limits.session));
  TRY(limits.heartbeat, range_of(flags, "heartbeat-interval", limits.heartbeat));
  if (limits.heartbeat.fallback < limits.session.fallback) return {};
  const std::string session = "kafka-consumer-session-timeout";
  const std::string heartbeat = "kafka-consumer-heartbeat-interval";
  if (flags.is_set(heartbeat)) {
    return flags.refuse(heartbeat, fmt::format("must be less than --{}, which is {}", session,
                                               flags.text(session)));
  }
  return flags.refuse(session, fmt::format("must be greater than --{}, which is {}", heartbeat,
                                           flags.text(heartbeat)));
}

}  // namespace

std::vector<FlagSpec> kafka_timeout_flags() {
  return {
      {"kafka-max-transaction-timeout", "DURATION", "1h",
       "Largest transaction.timeout.ms that a producer may request"},
      {"kafka-classic-min-session-timeout", "DURATION", "6s",
       "Smallest session.timeout.ms that a member of a classic group may request"},
      {"kafka-classic-max-session-timeout", "DURATION", "30m",
       "Largest session.timeout.ms that a member of a classic group may request"},
      {"kafka-consumer-session-timeout", "DURATION", "45s",
       "Time without a heartbeat after which a member with group.protocol=consumer is removed"},
      {"kafka-consumer-min-session-timeout", "DURATION", "",
       "Smallest consumer.session.timeout.ms in a group configuration (default: 45s, or "
       "--kafka-consumer-session-timeout if that is less)"},
      {"kafka-consumer-max-session-timeout", "DURATION", "",
       "Largest consumer.session.timeout.ms in a group configuration (default: 60s, or "
       "--kafka-consumer-session-timeout if that is more)"},
      {"kafka-consumer-heartbeat-interval", "DURATION", "3s",
       "Time between the heartbeats of a member with group.protocol=consumer"},
      {"kafka-consumer-min-heartbeat-interval", "DURATION", "",
       "Smallest consumer.heartbeat.interval.ms in a group configuration (default: 3s, or "
       "--kafka-consumer-heartbeat-interval if that is less)"},
      {"kafka-consumer-max-heartbeat-interval", "DURATION", "",
       "Largest consumer.heartbeat.interval.ms in a group configuration (default: 15s, or "
       "--kafka-consumer-heartbeat-interval if that is more)"},
  };
}

core::Result<void> parse_kafka_timeouts(const Flags& flags, ServeOptions& options) {
  TRY(const bool is_off, flags.on("no-kafka"));
  for (const FlagSpec& flag : kafka_timeout_flags()) {
    if (is_off && flags.is_set(flag.name)) {
      return flags.refuse(flag.name, "cannot be combined with --no-kafka");
    }
  }
  TRY(options.kafka_max_transaction_timeout, timeout_of(flags, "kafka-max-transaction-timeout"));
  TRY_VOID(parse_classic_sessions(flags, options.kafka_groups.limits));
  return parse_consumer_times(flags, options.kafka_groups.consumers);
}

}  // namespace app
