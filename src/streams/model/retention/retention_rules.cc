#include "streams/model/retention/retention_rules.h"

#include <string_view>

#include "streams/model/topic.h"

namespace stream {
namespace {

/// The longest matching prefix wins. A topic has the default of topics in place of that of the
/// empty prefix.
Retention matching_default(const RetentionDefaults& defaults, std::string_view name,
                           bool is_topic) {
  if (is_internal_stream(name)) return {};
  Retention found = is_topic ? defaults.topics : Retention{};
  // In ascending order, each matching prefix is longer than the previous one.
  for (const auto& [prefix, retention] : defaults.prefixes) {
    if (name.starts_with(prefix) && !(is_topic && prefix.empty())) found = retention;
  }
  return found;
}

}  // namespace

bool is_valid(const Retention& retention) {
  const std::int64_t age = retention.max_age_ms.value_or(kUnlimitedRetention);
  const std::int64_t bytes = retention.max_bytes.value_or(kUnlimitedRetention);
  return (age == kUnlimitedRetention || (age >= kMinRetentionMs && age <= kMaxRetentionMs)) &&
         (bytes == kUnlimitedRetention || bytes > 0);
}

StreamRetention retention_of(const StreamRow& row) {
  return row.retention ? *row.retention : StreamRetention{};
}

Retention default_for_new(const View& view, const CreateStream& command) {
  const std::string_view name = command.name;
  // Only Kafka's topics and internal streams are created with `placed`.
  if (command.placed) {
    const Partition first = partition_of(view, name.substr(0, name.find('/')), 0);
    if (first.row != nullptr) return retention_of(*first.row).inherited;
  }
  return matching_default(view.retention_defaults, name, command.placed);
}

bool counts_as_partition(const View& view, const StreamRow& row) {
  return row.config.content_type == "application/octet-stream" && !row.fork &&
         row.name.find('/') != std::string::npos && topic_of(view, row);
}

Retention default_for_existing(const View& view, const StreamRow& row) {
  return matching_default(view.retention_defaults, row.name, counts_as_partition(view, row));
}

const TopicSettings* topic_settings_of(const View& view, const StreamRow& row) {
  if (view.topics.empty()) return nullptr;
  const std::optional<std::string> topic = topic_of(view, row);
  return topic ? settings_of(view, *topic) : nullptr;
}

TopicRules rules_with_retention(const TopicSettings* topic, const StreamRetention& retention) {
  if (retention == StreamRetention{}) return rules_of(topic);
  TopicSettings settings = topic != nullptr ? *topic : TopicSettings();
  const auto add = [&settings](const char* name, std::optional<std::int64_t> own,
                               std::optional<std::int64_t> inherited) {
    if (own) settings[name] = std::to_string(*own);
    if (inherited) settings.try_emplace(name, std::to_string(*inherited));
  };
  add("retention.ms", retention.own.max_age_ms, retention.inherited.max_age_ms);
  add("retention.bytes", retention.own.max_bytes, retention.inherited.max_bytes);
  return rules_of(&settings);
}

Retention effective_retention(const View& view, const StreamRow& row) {
  return effective_retention(view, row, retention_of(row));
}

Retention effective_retention(const View& view, const StreamRow& row,
                              const StreamRetention& retention) {
  const TopicRules rules = rules_with_retention(topic_settings_of(view, row), retention);
  Retention limits{.max_age_ms = rules.keep_ms};
  if (rules.keep_bytes) limits.max_bytes = static_cast<std::int64_t>(*rules.keep_bytes);
  return limits;
}

}  // namespace stream
