#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/kafka/kafka_service.h"

// What can be set of topics, and what is set: streams/model/topic_settings.h says what each means.

namespace drivers {

using kafka::AlterConfigsRequest;
using kafka::ConfigEntry;
using kafka::ConfigSource;
using kafka::ConfigType;
using kafka::ErrorCode;

namespace {

constexpr std::string_view kMaxMessage = "max.message.bytes";
constexpr int kTries = 5;  // Others may change the same topic meanwhile.

ConfigType type_of(stream::SettingType type) {
  switch (type) {
    case stream::SettingType::boolean: return ConfigType::boolean;
    case stream::SettingType::text: return ConfigType::string;
    case stream::SettingType::integer: return ConfigType::int32;
    case stream::SettingType::big_integer: return ConfigType::int64;
    case stream::SettingType::real: return ConfigType::real;
    case stream::SettingType::list: return ConfigType::list;
  }
  return ConfigType::string;
}

bool is_topic(std::int8_t kind) {
  return kind == static_cast<std::int8_t>(kafka::ConfigKind::topic);
}
bool is_broker(std::int8_t kind) {
  return kind == static_cast<std::int8_t>(kafka::ConfigKind::broker);
}

core::Result<void> change(stream::TopicSettings& settings,
                          const AlterConfigsRequest::Config& config) {
  using From = AlterConfigsRequest::Change;
  using To = stream::SettingChange;
  if (config.change == From::unset) {
    return stream::change_setting(settings, config.name, To::unset, "");
  }
  if (!config.value) {
    return core::fail(core::Errc::invalid, fmt::format("{}: a value is missing", config.name));
  }
  switch (config.change) {
    case From::set: return stream::change_setting(settings, config.name, To::set, *config.value);
    case From::append:
      return stream::change_setting(settings, config.name, To::append, *config.value);
    case From::subtract:
      return stream::change_setting(settings, config.name, To::subtract, *config.value);
    default: break;
  }
  return core::fail(core::Errc::invalid,
                    fmt::format("{}: unknown configuration operation", config.name));
}

}  // namespace

ErrorCode config_error(const core::Error& error) {
  switch (error.code) {
    case core::Errc::invalid: return ErrorCode::invalid_config;
    case core::Errc::conflict: return ErrorCode::policy_violation;
    case core::Errc::not_found: return ErrorCode::unknown_topic_or_partition;
    default: return ErrorCode::request_timed_out;
  }
}

/// Whether the settings can be kept and have their effect.
core::Result<void> KafkaService::may_keep(const stream::TopicSettings& settings) const {
  const std::uint32_t level = view()->nodes.cluster.format_level;
  if (!settings.empty() && level < stream::kTopicsFormat) {
    return core::fail(
        core::Errc::conflict,
        fmt::format(
            "topic configurations need format level {}, but this cluster is at level {}. Run "
            "`clouduler admin finalize-upgrade` once no node will return to an older release",
            stream::kTopicsFormat, level));
  }
  const auto most = stream::rules_of(&settings).max_batch;
  if (most && *most > options_.max_batch) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("{}={}: must be at most {}, the server's limit (--max-body-bytes)", kMaxMessage,
                    *most, options_.max_batch));
  }
  return {};
}

core::Result<stream::TopicSettings> KafkaService::settings_in(
    const std::vector<kafka::Setting>& configs) const {
  stream::TopicSettings settings;
  for (const auto& [name, value] : configs) {
    TRY_VOID(change(settings, {name, AlterConfigsRequest::Change::set, value}));
  }
  TRY_VOID(may_keep(settings));
  return settings;
}

std::vector<ConfigEntry> KafkaService::entries_of(const stream::TopicSettings* settings,
                                                  bool with_synonyms) const {
  std::vector<ConfigEntry> entries;
  for (const stream::KnownSetting& known : stream::known_settings()) {
    ConfigEntry entry;
    entry.name = known.name;
    entry.type = type_of(known.type);
    entry.value = known.name == kMaxMessage ? std::to_string(options_.max_batch)
                                            : std::string(known.fallback);
    if (with_synonyms && !known.of_server.empty()) {
      entry.synonyms.push_back({std::string(known.of_server), entry.value, entry.source});
    }
    const auto set =
        settings == nullptr ? stream::TopicSettings::const_iterator() : settings->find(entry.name);
    if (settings != nullptr && set != settings->end()) {
      entry.value = set->second;
      entry.source = ConfigSource::topic;
      if (with_synonyms) {
        entry.synonyms.insert(entry.synonyms.begin(), {entry.name, entry.value, entry.source});
      }
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

/// Of this node: flags say them, and no request changes them.
std::vector<ConfigEntry> KafkaService::own_entries() const {
  const std::string most = std::to_string(options_.max_batch);
  const std::string partitions = std::to_string(options_.default_partitions);
  constexpr ConfigSource kServer = ConfigSource::server;
  return {{"auto.create.topics.enable", options_.creates_topics ? "true" : "false", kServer,
           ConfigType::boolean, true},
          {"log.retention.ms", "-1", ConfigSource::fallback, ConfigType::int64, true},
          {"message.max.bytes", most, kServer, ConfigType::int32, true},
          {"num.partitions", partitions, kServer, ConfigType::int32, true}};
}

ports::Task<kafka::DescribeConfigsAnswer> KafkaService::describe_configs(
    kafka::DescribeConfigsRequest request) {
  kafka::DescribeConfigsAnswer answer;
  const stream::ViewPtr now = view();
  for (const auto& resource : request.resources) {
    auto& told = answer.resources.emplace_back();
    told.kind = resource.kind;
    told.name = resource.name;
    if (!is_topic(resource.kind) && !is_broker(resource.kind)) {
      told.error = ErrorCode::invalid_request;
      told.message =
          "unsupported resource type: only topics (2) and brokers (4) have configurations";
      continue;
    }
    if (is_topic(resource.kind) && stream::partition_of(*now, resource.name, 0).row == nullptr) {
      told.error = ErrorCode::unknown_topic_or_partition;
      continue;
    }
    told.entries = is_broker(resource.kind) ? own_entries()
                                            : entries_of(stream::settings_of(*now, resource.name),
                                                         request.wants_synonyms);
    if (!resource.keys) continue;
    const std::vector<std::string>& keys = *resource.keys;
    std::erase_if(told.entries, [&keys](const ConfigEntry& entry) {
      return std::find(keys.begin(), keys.end(), entry.name) == keys.end();
    });
  }
  co_return answer;
}

ports::Task<core::Result<void>> KafkaService::alter_topic(AlterConfigsRequest::Resource resource,
                                                          bool replaces, bool validate_only) {
  for (int left = kTries;; --left) {
    const stream::ViewPtr now = view();
    const stream::Partition first = stream::partition_of(*now, resource.name, 0);
    if (first.row == nullptr)
      co_return core::fail(core::Errc::not_found, "the topic does not exist");
    const stream::TopicSettings had =
        first.row->topic ? *first.row->topic : stream::TopicSettings();
    stream::TopicSettings wanted = replaces ? stream::TopicSettings() : had;
    for (const auto& config : resource.configs) CO_TRY_VOID(change(wanted, config));
    CO_TRY_VOID(may_keep(wanted));
    if (validate_only || wanted == had) co_return core::Result<void>{};
    const auto done = co_await engine_.configure_topic(first.id, had, std::move(wanted));
    if (done) co_return done;
    // Whoever asks again may hear better.
    if (done.error().code != core::Errc::conflict || left == 1) {
      co_return core::fail(core::Errc::unavailable, done.error().context);
    }
  }
}

ports::Task<std::vector<kafka::AlteredResource>> KafkaService::alter_configs(
    AlterConfigsRequest request) {
  std::vector<kafka::AlteredResource> altered;
  for (auto& resource : request.resources) {
    kafka::AlteredResource told;
    told.kind = resource.kind;
    told.name = resource.name;
    if (is_topic(resource.kind)) {
      const auto done =
          co_await alter_topic(std::move(resource), request.replaces, request.validate_only);
      if (!done) told.error = config_error(done.error());
      if (!done) told.message = done.error().context;
    } else {
      told.error = ErrorCode::invalid_request;
      told.message =
          "only topics (resource type 2) can be configured; configure a broker with the flags of "
          "`clouduler serve`";
    }
    altered.push_back(std::move(told));
  }
  co_return altered;
}

}  // namespace drivers
