#include <fmt/format.h>

#include <limits>

#include "base/cli/tell.h"
#include "streams/cli/kafka/kafka_flags.h"
#include "streams/cli/kafka/places.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/kafka/client/cluster.h"
#include "streams/protocol/kafka/client/configs.h"
#include "streams/protocol/kafka/list_offsets.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kSettingRule = "must be NAME=VALUE such as retention.ms=86400000";

/// What became of the one topic that was asked for.
core::Result<kafka::TopicOutcome> outcome_in(
    const core::Result<std::vector<kafka::TopicOutcome>>& outcomes) {
  if (!outcomes) return std::unexpected<core::Error>(outcomes.error());
  if (outcomes->size() != 1) {
    return core::fail(core::Errc::invalid,
                      "the broker's response does not match the requested topic");
  }
  const kafka::TopicOutcome& one = outcomes->front();
  if (one.error == kafka::ErrorCode::none) return one;
  return std::unexpected<core::Error>(kafka::refusal(one.error, one.message));
}

ports::Task<core::Result<std::string>> create(KafkaClient& client,
                                              kafka::CreateTopicsRequest request) {
  CO_TRY(const std::string body, co_await client.ask_any(kafka::ask_create_topics(request)));
  CO_TRY(const auto made, outcome_in(kafka::hear_create_topics(body)));
  co_return fmt::format("created with {} partition{}", made.partitions,
                        made.partitions == 1 ? "" : "s");
}

core::Result<kafka::Setting> setting_in(const std::string& text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string::npos || equals == 0) {
    return core::fail(core::Errc::invalid, fmt::format("{}: {}", text, kSettingRule));
  }
  return kafka::Setting{text.substr(0, equals), text.substr(equals + 1)};
}

/// Of a flag that repeats: `a=1,b=2,3` is `a=1` and `b=2,3`.
core::Result<std::vector<kafka::Setting>> settings_in(const Flags& flags) {
  std::vector<kafka::Setting> settings;
  // CLOUDULER_CONFIG also holds the path of the container daemon's configuration file.
  const std::string& text = flags.text("config");
  const bool is_setting = text.find('=') < text.find('/');
  if (!flags.is_typed("config") && !is_setting) return settings;
  for (const std::string& word : flags.list("config")) {
    if (!settings.empty() && word.find('=') == std::string::npos) {
      settings.back().second->append("," + word);
      continue;
    }
    auto setting = setting_in(word);
    if (!setting) return flags.refuse("config", kSettingRule);
    settings.push_back(std::move(*setting));
  }
  return settings;
}

core::Result<kafka::CreateTopicsRequest> creation(const Invocation& invocation) {
  kafka::CreateTopicsRequest::Topic topic;
  topic.name = invocation.arguments.front();
  TRY(topic.configs, settings_in(invocation.flags));
  if (invocation.flags.is_set("partitions")) {
    constexpr auto kMost = std::numeric_limits<std::int32_t>::max();
    TRY(const std::uint64_t count, invocation.flags.count("partitions", 1, kMost));
    topic.partitions = static_cast<std::int32_t>(count);
  }
  kafka::CreateTopicsRequest request;
  request.topics.push_back(std::move(topic));
  return request;
}

int topic_create(const Invocation& invocation) {
  const auto request = creation(invocation);
  if (!request) return complain("topic create", request.error());
  if (!invocation.flags.is_typed("config") && !request->topics.front().configs.empty()) {
    tell("using the topic settings in CLOUDULER_CONFIG\n");
  }
  return run_change(
      "topic create", invocation,
      [&request](KafkaClient& client, const std::string&) { return create(client, *request); });
}

/// The first argument is the topic, the others say what to change.
core::Result<kafka::AlterConfigsRequest> configuration(const std::vector<std::string>& arguments) {
  using Change = kafka::AlterConfigsRequest::Change;
  kafka::AlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.kind = static_cast<std::int8_t>(kafka::ConfigKind::topic);
  resource.name = arguments.front();
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    TRY(auto setting, setting_in(arguments[i]));
    const Change change = setting.second->empty() ? Change::unset : Change::set;
    resource.configs.push_back({std::move(setting.first), change, std::move(setting.second)});
  }
  return request;
}

ports::Task<core::Result<std::string>> configure(KafkaClient& client,
                                                 kafka::AlterConfigsRequest request) {
  CO_TRY(const std::string body, co_await client.ask_any(kafka::ask_alter_configs(request)));
  CO_TRY(const auto altered, kafka::hear_altered(body));
  for (const kafka::AlteredResource& one : altered) {
    if (one.error == kafka::ErrorCode::none) continue;
    co_return std::unexpected<core::Error>(kafka::refusal(one.error, one.message));
  }
  co_return "configured";
}

int topic_configure(const Invocation& invocation) {
  const auto request = configuration(invocation.arguments);
  if (!request) return complain("topic configure", request.error());
  return run_change(
      "topic configure", invocation,
      [&request](KafkaClient& client, const std::string&) { return configure(client, *request); });
}

ports::Task<core::Result<std::string>> remove(KafkaClient& client, std::string name) {
  const std::vector<std::string> names(1, std::move(name));
  CO_TRY(const std::string body, co_await client.ask_any(kafka::ask_delete_topics(names)));
  CO_TRY(const auto gone, outcome_in(kafka::hear_delete_topics(body)));
  co_return "deleted";
}

int topic_delete(const Invocation& invocation) {
  return run_change("topic delete", invocation, remove);
}

ports::Task<core::Result<Json>> list(KafkaClient& client, std::string) {
  CO_TRY(const kafka::MetadataAnswer metadata, co_await client.metadata());
  Json topics = Json::array();
  for (const auto& topic : metadata.topics) {
    if (topic.is_internal) continue;
    Json row{{"topic", topic.name.value_or("")}, {"partitions", topic.partitions.size()}};
    topics.push_back(std::move(row));
  }
  co_return topics;
}

int topic_ls(const Invocation& invocation) {
  return run_look("topic ls", invocation, list);
}

/// Those that are not the default.
core::Result<Json> configs_in(std::string_view body) {
  TRY(const auto answer, kafka::hear_describe_configs(body));
  Json configs = Json::object();
  for (const auto& resource : answer.resources) {
    if (resource.error != kafka::ErrorCode::none) {
      return std::unexpected<core::Error>(kafka::refusal(resource.error, resource.message));
    }
    for (const kafka::ConfigEntry& entry : resource.entries) {
      const bool is_set = entry.source == kafka::ConfigSource::topic ||
                          entry.source == kafka::ConfigSource::cluster;
      if (is_set) configs[entry.name] = entry.value;
    }
  }
  return configs;
}

ports::Task<core::Result<Json>> describe_topic(KafkaClient& client, std::string name) {
  CO_TRY(const kafka::MetadataAnswer metadata, co_await client.topic(name));
  CO_TRY(const auto starts, co_await offsets_at(client, name, kafka::kEarliest));
  CO_TRY(const auto ends, co_await offsets_at(client, name, kafka::kLatest));
  CO_TRY(const std::string body, co_await client.ask_any(kafka::ask_topic_configs(name)));
  CO_TRY(const Json configs, configs_in(body));
  Json partitions = Json::array();
  for (const auto& partition : metadata.topics.front().partitions) {
    const auto index = static_cast<std::size_t>(partition.index);
    if (index >= starts.size() || index >= ends.size()) continue;  // Made this very moment.
    Json row{{"partition", index},
             {"leader", partition.leader},
             {"epoch", partition.leader_epoch},
             {"start", starts[index]},
             {"end", ends[index]}};
    partitions.push_back(std::move(row));
  }
  Json answer{{"topic", name}};
  answer["configs"] = configs;
  answer["partitions"] = std::move(partitions);
  co_return answer;
}

int topic_describe(const Invocation& invocation) {
  return run_look("topic describe", invocation, describe_topic);
}

}  // namespace

std::vector<CommandSpec> topic_commands() {
  return {
      CommandSpec{
          .path = "topic create",
          .summary = "Create a Kafka topic",
          .arguments = {"NAME"},
          .flags = with_kafka({
              {"partitions", "N", "",
               "Number of partitions (default: the node's --kafka-partitions)"},
              {"config", "NAME=VALUE", "",
               "Kafka topic setting, such as retention.ms=86400000 (repeatable); a file path in "
               "the variable is ignored",
               true},
          }),
          .examples = "  # Create a topic with six partitions\n"
                      "  clouduler topic create orders --partitions 6\n"
                      "  # Create a topic that keeps records for one day\n"
                      "  clouduler topic create clicks --config retention.ms=86400000\n",
          .run = topic_create,
          .details =
              "Over HTTP, the partitions of a topic are the streams NAME/0, NAME/1 and so on."},
      CommandSpec{.path = "topic ls",
                  .summary = "List Kafka topics",
                  .arguments = {},
                  .flags = with_kafka({json_flag()}),
                  .examples = "  # List all topics with their partition counts\n"
                              "  clouduler topic ls\n",
                  .run = topic_ls},
      CommandSpec{.path = "topic describe",
                  .summary = "Show a topic's settings, partition leaders and offsets",
                  .arguments = {"NAME"},
                  .flags = with_kafka({json_flag()}),
                  .examples = "  # Show the partitions and non-default settings of orders\n"
                              "  clouduler topic describe orders\n",
                  .run = topic_describe},
      CommandSpec{
          .path = "topic configure",
          .summary = "Change a topic's settings",
          .arguments = {"NAME", "SETTING..."},
          .flags = with_kafka({}),
          .examples = "  # Keep records for one day\n"
                      "  clouduler topic configure clicks retention.ms=86400000\n"
                      "  # Restore the default, which admin retention may have limited\n"
                      "  clouduler topic configure clicks retention.ms=\n",
          .run = topic_configure,
          .details = "Each SETTING has the form KEY=VALUE. An empty value restores the default."},
      topic_compact_command(),
      CommandSpec{.path = "topic delete",
                  .summary = "Delete a topic and its records",
                  .arguments = {"NAME"},
                  .flags = with_kafka({}),
                  .examples = "  # Delete the topic orders\n"
                              "  clouduler topic delete orders\n",
                  .run = topic_delete},
  };
}

}  // namespace app
