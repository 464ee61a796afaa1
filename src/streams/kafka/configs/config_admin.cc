#include "streams/kafka/configs/config_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "streams/kafka/configs/broker_configs.h"
#include "streams/kafka/configs/broker_logger.h"
#include "streams/kafka/configs/group_configs.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/model/features.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/topic.h"

// The configuration requests. streams/model/topic_settings.h defines the configurations of topics,
// and this folder has those of the other resources.

namespace drivers {

using kafka::AlterConfigsRequest;
using kafka::ConfigEntry;
using kafka::ConfigKind;
using kafka::ConfigSource;
using kafka::ConfigType;
using kafka::ErrorCode;

namespace {

constexpr std::string_view kMaxMessage = "max.message.bytes";
constexpr int kTries = 5;  // Others may change the same topic meanwhile.
// Limits the group and broker entries of one response, to enough for all configured groups.
constexpr std::size_t kMaxDescribedEntries = 300'000;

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

std::optional<std::int64_t> limit_named(const stream::Retention& retention, std::string_view name) {
  if (name == "retention.ms") return retention.max_age_ms;
  return name == "retention.bytes" ? retention.max_bytes : std::nullopt;
}

bool is_kind(std::int8_t kind, ConfigKind wanted) {
  return kind == static_cast<std::int8_t>(wanted);
}

ResourceError unsupported_kind(std::int8_t kind) {
  return {.message = fmt::format("unsupported resource type {}: only topics (2), brokers (4), "
                                 "broker loggers (8) and groups (32) have configurations",
                                 static_cast<int>(kind))};
}

bool only_deletes(const AlterConfigsRequest::Resource& resource) {
  return std::all_of(resource.configs.begin(), resource.configs.end(), [](const auto& config) {
    return config.change == AlterConfigsRequest::Change::unset;
  });
}

/// The default retention is a cluster setting, which only the admin API changes.
std::optional<ResourceError> refuse_retention(const AlterConfigsRequest::Resource& resource,
                                              const stream::Retention& present) {
  for (const auto& config : resource.configs) {
    const bool is_deletion = config.change == AlterConfigsRequest::Change::unset;
    if (!config.name.starts_with("log.retention.") || (is_deletion && present.empty())) continue;
    return ResourceError{.message = fmt::format("{:.100} is read-only here; use `clouduler admin "
                                                "retention set --topics`",
                                                config.name)};
  }
  return std::nullopt;
}

/// Removes the entries and the synonyms that the client did not request.
void keep_requested(std::vector<ConfigEntry>& entries,
                    const std::optional<std::vector<std::string>>& keys, bool with_synonyms) {
  if (keys && !keys->empty()) {
    std::erase_if(entries, [&keys](const ConfigEntry& entry) {
      return std::find(keys->begin(), keys->end(), entry.name) == keys->end();
    });
  }
  if (with_synonyms) return;
  for (ConfigEntry& entry : entries) entry.synonyms.clear();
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

/// Whether the settings can be kept and have their effect.
core::Result<void> ConfigAdmin::may_keep(const stream::TopicSettings& settings) const {
  const std::uint32_t level = engine_.view()->nodes.cluster.format_level;
  if (!settings.empty()) {
    TRY_VOID(stream::feature::kTopicConfigs.require(level));
  }
  return stream::check_settings(settings, level);
}

core::Result<stream::TopicSettings> ConfigAdmin::initial_settings(
    const std::string& topic, const std::vector<kafka::Setting>& configs) {
  stream::TopicSettings settings;
  core::Result<void> valid;
  for (const auto& [name, value] : configs) {
    if (valid) valid = change(settings, {name, AlterConfigsRequest::Change::set, value});
  }
  if (valid) valid = may_keep(settings);
  if (valid) return settings;
  config_refusals_.log(topic, valid.error());
  return std::unexpected<core::Error>(valid.error());
}

std::vector<ConfigEntry> ConfigAdmin::entries_of(const stream::TopicSettings* settings,
                                                 const stream::Retention& inherited,
                                                 bool with_synonyms) const {
  std::vector<ConfigEntry> entries;
  for (const stream::KnownSetting& known : stream::known_settings()) {
    const bool is_set = settings != nullptr && settings->contains(std::string(known.name));
    if (known.is_internal && !is_set) continue;
    ConfigEntry entry;
    entry.name = known.name;
    entry.type = type_of(known.type);
    entry.value = known.name == kMaxMessage ? std::to_string(options_.max_batch)
                                            : std::string(known.fallback);
    if (with_synonyms && !known.of_server.empty()) {
      entry.synonyms.push_back({std::string(known.of_server), entry.value, entry.source});
    }
    if (const auto limit = limit_named(inherited, known.name)) {
      entry.value = std::to_string(*limit);
      entry.source = ConfigSource::cluster;
      if (with_synonyms) {
        entry.synonyms.insert(entry.synonyms.begin(),
                              {std::string(known.of_server), entry.value, entry.source});
      }
    }
    if (is_set) {
      entry.value = settings->at(entry.name);
      entry.source = ConfigSource::topic;
      if (with_synonyms) {
        entry.synonyms.insert(entry.synonyms.begin(), {entry.name, entry.value, entry.source});
      }
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

/// Each node has its own flags and its own log, so clients send the request to the node itself.
std::optional<ResourceError> ConfigAdmin::check_broker(const std::string& name) const {
  const auto id = core::raw(engine_.life().node);
  if (name == std::to_string(id)) return std::nullopt;
  return ResourceError{.message = fmt::format("unexpected broker ID '{:.100}': this is node {}; "
                                              "send the request to the node that it names",
                                              name, id)};
}

/// Fills in the entries of the resource.
std::optional<ResourceError> ConfigAdmin::describe_resource(
    const stream::View& view, kafka::DescribeConfigsAnswer::Resource& resource,
    bool with_synonyms) const {
  const std::string& name = resource.name;
  switch (static_cast<ConfigKind>(resource.kind)) {
    case ConfigKind::topic: {
      const stream::StreamRow* first = stream::partition_of(view, name, 0).row;
      if (first == nullptr) return ResourceError{ErrorCode::unknown_topic_or_partition, ""};
      resource.entries = entries_of(stream::settings_of(view, name),
                                    stream::retention_of(*first).inherited, with_synonyms);
      return std::nullopt;
    }
    case ConfigKind::broker:
      if (auto error = name.empty() ? std::nullopt : check_broker(name)) return error;
      resource.entries = broker_config_entries(
          engine_, options_, entries_of(nullptr, view.retention_defaults.topics, true));
      // The empty name stands for the cluster-wide settings.
      std::erase_if(resource.entries, [&name](const ConfigEntry& entry) {
        return name.empty() && entry.source != ConfigSource::cluster;
      });
      return std::nullopt;
    case ConfigKind::broker_logger:
      if (auto error = check_broker(name)) return error;
      resource.entries = broker_logger_entries();
      return std::nullopt;
    case ConfigKind::group:
      if (name.empty()) return ResourceError{.message = "the group name must not be empty"};
      resource.entries =
          group_config_entries(view.group_configs.find(name), options_.groups.consumers);
      return std::nullopt;
    case ConfigKind::client_metrics: break;
  }
  return unsupported_kind(resource.kind);
}

ports::Task<kafka::DescribeConfigsAnswer> ConfigAdmin::describe_configs(
    kafka::DescribeConfigsRequest request) {
  kafka::DescribeConfigsAnswer answer;
  const stream::ViewPtr now = engine_.view();
  std::size_t entries = 0;
  for (const auto& resource : request.resources) {
    auto& told = answer.resources.emplace_back();
    told.kind = resource.kind;
    told.name = resource.name;
    const bool is_counted = !is_kind(resource.kind, ConfigKind::topic);
    if (is_counted && entries >= kMaxDescribedEntries) {
      told.error = ErrorCode::invalid_request;
      told.message = "the request describes too many groups or brokers; split it";
      continue;
    }
    if (auto error = describe_resource(*now, told, request.wants_synonyms)) {
      told.error = error->error;
      told.message = std::move(error->message);
    }
    if (is_counted) entries += told.entries.size();
    keep_requested(told.entries, resource.keys, request.wants_synonyms);
  }
  co_return answer;
}

ports::Task<core::Result<void>> ConfigAdmin::alter_topic(AlterConfigsRequest::Resource resource,
                                                         bool replaces, bool validate_only) {
  for (int left = kTries;; --left) {
    const stream::ViewPtr now = engine_.view();
    const stream::Partition first = stream::partition_of(*now, resource.name, 0);
    if (first.row == nullptr)
      co_return core::fail(core::Errc::not_found, "the topic does not exist");
    const stream::TopicSettings had =
        first.row->topic ? *first.row->topic : stream::TopicSettings();
    stream::TopicSettings wanted = replaces ? stream::TopicSettings() : had;
    for (const auto& config : resource.configs) CO_TRY_VOID(change(wanted, config));
    CO_TRY_VOID(may_keep(wanted));
    if (validate_only || wanted == had) co_return core::Result<void>{};
    const auto done = co_await engine_.admin().configure_topic(first.id, had, std::move(wanted));
    if (done) co_return done;
    // Whoever asks again may hear better.
    if (done.error().code != core::Errc::conflict || left == 1) {
      co_return core::fail(core::Errc::unavailable, done.error().context);
    }
  }
}

ports::Task<std::optional<ResourceError>> ConfigAdmin::alter_resource(
    AlterConfigsRequest::Resource resource, bool replaces, bool validate_only) {
  if (is_kind(resource.kind, ConfigKind::topic)) {
    const std::string topic = resource.name;
    const auto done = co_await alter_topic(std::move(resource), replaces, validate_only);
    if (done) co_return std::nullopt;
    config_refusals_.log(topic, done.error());
    co_return ResourceError{config_error(done.error()), done.error().context};
  }
  if (is_kind(resource.kind, ConfigKind::group)) {
    GroupConfigChange group{std::move(resource), replaces, validate_only};
    co_return co_await alter_group_config(engine_, options_.groups.consumers, std::move(group));
  }
  if (is_kind(resource.kind, ConfigKind::broker_logger)) {
    if (replaces) co_return ResourceError{.message = "use IncrementalAlterConfigs for a logger"};
    if (auto error = check_broker(resource.name)) co_return error;
    co_return alter_broker_logger(resource, validate_only);
  }
  if (!is_kind(resource.kind, ConfigKind::broker)) co_return unsupported_kind(resource.kind);
  if (auto error = refuse_retention(resource, engine_.view()->retention_defaults.topics))
    co_return error;
  // No other broker configuration is set dynamically, so deleting one succeeds without an effect.
  // kafka-reassign-partitions deletes the throttles of every broker, and fails on an error.
  if (!replaces && only_deletes(resource)) {
    if (resource.name.empty()) co_return std::nullopt;
    co_return check_broker(resource.name);
  }
  co_return ResourceError{
      .message = "broker configurations are read-only; use the flags of `clouduler serve`"};
}

ports::Task<std::vector<kafka::AlteredResource>> ConfigAdmin::alter_configs(
    AlterConfigsRequest request) {
  std::map<std::pair<std::int8_t, std::string>, std::size_t> counts;
  for (const auto& resource : request.resources) counts[{resource.kind, resource.name}] += 1;
  std::vector<kafka::AlteredResource> altered;
  for (auto& resource : request.resources) {
    auto& told = altered.emplace_back();
    told.kind = resource.kind;
    told.name = resource.name;
    if (!is_kind(told.kind, ConfigKind::topic) && counts[{told.kind, told.name}] > 1) {
      told.error = ErrorCode::invalid_request;
      told.message = "the resource appears more than once in the request";
      continue;
    }
    auto error =
        co_await alter_resource(std::move(resource), request.replaces, request.validate_only);
    if (!error) continue;
    told.error = error->error;
    told.message = std::move(error->message);
  }
  co_return altered;
}

}  // namespace drivers
