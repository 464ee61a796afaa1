#include "streams/kafka/configs/broker_configs.h"

#include <fmt/format.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "streams/kafka/groups/group_shards.h"
#include "streams/model/features.h"
#include "streams/model/groups/consumer_group.h"

namespace drivers {
namespace {

using kafka::ConfigSource;
using kafka::ConfigType;

// The Kafka release whose client APIs are closest to those served here. Kafka UI reads it to decide
// whether it may use IncrementalAlterConfigs, authorized operations and quotas.
constexpr const char* kEquivalentKafka = "3.8";
// Kafka's value for an unlimited rate: Java's Double.MAX_VALUE.
constexpr const char* kUnlimitedRate = "1.7976931348623157E308";

/// Collects read-only entries; the first one of a name wins.
class BrokerEntries {
 public:
  void add(const std::string& name, std::string value, ConfigType type, ConfigSource source) {
    kafka::ConfigEntry entry{name, std::move(value), source, type, true};
    entry.synonyms.push_back({name, entry.value, source});
    entries_.try_emplace(name, std::move(entry));
  }
  /// Adds a value that a flag of `serve` controls.
  void flag(const std::string& name, std::string value, ConfigType type = ConfigType::int32) {
    add(name, std::move(value), type, ConfigSource::server);
  }
  void fixed(const std::string& name, std::string value, ConfigType type = ConfigType::int32) {
    add(name, std::move(value), type, ConfigSource::fallback);
  }

  std::vector<kafka::ConfigEntry> sorted() && {
    std::vector<kafka::ConfigEntry> all;
    all.reserve(entries_.size());
    for (auto& [name, entry] : entries_) all.push_back(std::move(entry));
    return all;
  }

 private:
  std::map<std::string, kafka::ConfigEntry> entries_;
};

std::string millis_text(core::Time time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

void add_node_entries(BrokerEntries& entries, const LocalNode& local, const KafkaOptions& options) {
  const std::string id = std::to_string(core::raw(local.life().node));
  entries.flag("broker.id", id);
  entries.flag("node.id", id);
  entries.fixed("process.roles", "broker,controller", ConfigType::list);
  entries.fixed("inter.broker.protocol.version", kEquivalentKafka, ConfigType::string);
  entries.fixed("fetch.max.bytes", std::to_string(options.max_fetch));
  const auto add_listener = [&](const char* name, const std::string& address) {
    if (address.empty()) return;
    entries.flag(name, fmt::format("{}://{}", options.security_protocol, address),
                 ConfigType::list);
  };
  add_listener("listeners", options.listen_address);
  const stream::ViewPtr view = local.view();
  if (const cluster::NodeRow* row = view->nodes.find(local.life().node)) {
    if (!row->kafka_external.empty()) {
      entries.flag("advertised.listeners",
                   fmt::format("{}://{},EXTERNAL://{}", options.security_protocol, row->kafka,
                               row->kafka_external),
                   ConfigType::list);
    }
    add_listener("advertised.listeners", row->kafka);
  }
}

void add_topic_entries(BrokerEntries& entries, const KafkaOptions& options) {
  entries.flag("auto.create.topics.enable", options.creates_topics ? "true" : "false",
               ConfigType::boolean);
  entries.flag("num.partitions", std::to_string(options.default_partitions));
  entries.flag("message.max.bytes", std::to_string(options.max_batch));
  entries.fixed("delete.topic.enable", "true", ConfigType::boolean);
  // Metadata reports one replica. Debezium creates its schema history topic with this factor.
  entries.fixed("default.replication.factor", "1");
}

void add_cleaner_entries(BrokerEntries& entries, const LocalNode& local) {
  const CleanerOptions& cleaner = local.options().cleaner;
  const bool is_enabled = local.view()->nodes.cluster.supports(stream::feature::kKeyCompaction);
  entries.fixed("log.cleaner.enable", is_enabled ? "true" : "false", ConfigType::boolean);
  entries.fixed("log.cleaner.threads", "1");
  entries.flag("log.cleaner.backoff.ms", millis_text(cleaner.interval), ConfigType::int64);
  entries.flag("log.cleaner.dedupe.buffer.size", std::to_string(cleaner.memory_bytes),
               ConfigType::int64);
  entries.flag("log.cleaner.io.max.bytes.per.second",
               cleaner.bytes_per_s == 0 ? kUnlimitedRate : std::to_string(cleaner.bytes_per_s),
               ConfigType::real);
}

void add_group_entries(BrokerEntries& entries, const GroupOptions& groups) {
  const auto add_range = [&entries](std::string_view name, const stream::TimeRange& range) {
    entries.flag(fmt::format("group.consumer.{}", name), millis_text(range.fallback));
    entries.flag(fmt::format("group.consumer.min.{}", name), millis_text(range.min));
    entries.flag(fmt::format("group.consumer.max.{}", name), millis_text(range.max));
  };
  add_range("session.timeout.ms", groups.consumers.session);
  add_range("heartbeat.interval.ms", groups.consumers.heartbeat);
  entries.flag("group.min.session.timeout.ms", millis_text(groups.limits.least_session));
  entries.flag("group.max.session.timeout.ms", millis_text(groups.limits.most_session));
  entries.fixed("group.initial.rebalance.delay.ms", millis_text(groups.limits.initial_delay));
  entries.fixed("group.coordinator.rebalance.protocols", "classic,consumer", ConfigType::list);
  entries.fixed("group.consumer.assignors",
                fmt::format("{},{}", stream::kEvenAssignor, stream::kRangeAssignor),
                ConfigType::list);
  entries.fixed("group.consumer.max.size", std::to_string(stream::ConsumerGroup::kMaxMembers));
  entries.fixed("group.consumer.migration.policy", "disabled", ConfigType::string);
  const auto retention = std::chrono::duration_cast<std::chrono::minutes>(groups.offsets_kept);
  entries.fixed("offsets.retention.minutes", std::to_string(retention.count()));
  entries.fixed("offsets.topic.num.partitions", std::to_string(kGroupShards));
  entries.fixed("offsets.topic.replication.factor", "1", ConfigType::int16);
}

void add_transaction_entries(BrokerEntries& entries, const LocalNode& local,
                             const KafkaOptions& options) {
  entries.flag("transaction.max.timeout.ms", millis_text(options.max_transaction_timeout));
  entries.fixed("transaction.state.log.min.isr", "1");
  entries.fixed("transaction.state.log.replication.factor", "1", ConfigType::int16);
  entries.fixed("transaction.two.phase.commit.enable", "false", ConfigType::boolean);
  entries.fixed("producer.id.expiration.ms", millis_text(local.options().producer_expiry));
}

}  // namespace

std::vector<kafka::ConfigEntry> broker_config_entries(
    const LocalNode& local, const KafkaOptions& options,
    const std::vector<kafka::ConfigEntry>& topic_defaults) {
  BrokerEntries entries;
  add_node_entries(entries, local, options);
  add_topic_entries(entries, options);
  add_cleaner_entries(entries, local);
  add_group_entries(entries, options.groups);
  add_transaction_entries(entries, local, options);
  for (const kafka::ConfigEntry& topic : topic_defaults) {
    for (const auto& synonym : topic.synonyms) {
      entries.add(synonym.name, synonym.value, topic.type, synonym.source);
    }
  }
  return std::move(entries).sorted();
}

}  // namespace drivers
